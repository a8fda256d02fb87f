package logdir

import (
	"sync"
	"sync/atomic"
)

// memo caches one value per path, and computes it only once even if several goroutines ask for it.
type memo[T any] struct {
	used   atomic.Bool // whether get was ever called; it can be read without the mutex
	mutex  sync.Mutex
	values map[string]func() T
}

func (m *memo[T]) get(path string, build func() T) T {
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

func (m *memo[T]) find(path string) (found T, ok bool) {
	m.mutex.Lock()
	value, ok := m.values[path]
	m.mutex.Unlock()
	if ok {
		found = value()
	}
	return found, ok
}

func (m *memo[T]) clear() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	clear(m.values)
}
