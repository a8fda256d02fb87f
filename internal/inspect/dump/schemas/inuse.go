package schemas

import "sync"

// maxCacheBytes is about how much memory the compiled schemas of a registry may take. A compiled
// schema is many times larger than its text, and has its own copy of all that it refers to.
const maxCacheBytes = 128 << 20

// compiled is the result of compiling a schema.
type compiled struct {
	codec codec
	err   error
	size  int // an estimate of its memory
}

// compiledCache holds the compiled schemas, oldest first.
type compiledCache struct {
	mutex   sync.Mutex
	schemas []*stored
	size    int
}

// codecOf returns a compiled schema from the cache, or compiles it and evicts the oldest ones to make room.
// Only one schema is compiled at a time, since that takes far more memory than the result.
func (r *Registry) codecOf(s *stored) (codec, error) {
	if c := s.compiled.Load(); c != nil {
		return c.codec, c.err
	}
	u := &r.compiledCache
	u.mutex.Lock()
	defer u.mutex.Unlock()
	c := s.compiled.Load()
	if c == nil {
		c = r.compile(s)
		u.size += c.size
		for u.size > maxCacheBytes && len(u.schemas) > 0 {
			u.size -= u.schemas[0].compiled.Swap(nil).size
			u.schemas = u.schemas[1:]
		}
		s.compiled.Store(c)
		u.schemas = append(u.schemas, s)
	}
	return c.codec, c.err
}
