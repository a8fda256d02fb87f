package logdir

import (
	"sync"
	"sync/atomic"
)

// memo caches one value per path, and computes it only once even if several goroutines ask for it.
// It holds directory listings, parsed checkpoints and the real paths of unpacked archives, for example.
//
// It has functions instead of methods, because Go would compile the methods again for each T, in every package that uses
// an FS or an Entry.
type memo[T any] struct {
	// used means that remember was ever called. It is atomic so that callers can skip an unused memo without locking, as
	// FS.UnpackedPath does for every path if no archive was unpacked.
	used   atomic.Bool
	mutex  sync.Mutex
	values map[string]func() T
}

// remember returns the value for path, and builds it on first use. build runs outside the mutex, so that it only blocks
// the callers that want the same path.
func remember[T any](m *memo[T], path string, build func() T) T {
	m.mutex.Lock()
	if !m.used.Swap(true) {
		m.values = make(map[string]func() T)
	}
	value := m.values[path]
	if value == nil {
		value = sync.OnceValue(build)
		m.values[path] = value
	}
	m.mutex.Unlock()
	return value()
}

// recall is like remember, but adds no path. If the value is still being built, it waits for it.
func recall[T any](m *memo[T], path string) (found T, ok bool) {
	m.mutex.Lock()
	value, ok := m.values[path]
	m.mutex.Unlock()
	if ok {
		found = value()
	}
	return found, ok
}

func forget[T any](m *memo[T]) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	clear(m.values)
}
