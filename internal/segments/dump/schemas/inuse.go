package schemas

import (
	"sync"

	"github.com/kafsck/kafsck/internal/base/stream/interruptible"
)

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

// codecOf returns the decoder for s, one version of a schema in a Schema Registry. If it isn't in the cache, codecOf
// compiles the schema and evicts the oldest ones to make room. Only one schema is compiled at a time, since that takes
// far more memory than the result.
func (r *Registry) codecOf(s *stored) (codec, error) {
	if c := s.compiled.Load(); c != nil {
		return c.codec, c.err
	}
	cache := &r.compiledCache
	cache.mutex.Lock()
	defer cache.mutex.Unlock()
	c := s.compiled.Load()
	if c == nil {
		var err error
		if c, err = interruptible.Call(r.ctx, func() (*compiled, error) { return r.compile(s), nil }); err != nil {
			return nil, err
		}
		cache.size += c.size
		for cache.size > maxCacheBytes && len(cache.schemas) > 0 {
			cache.size -= cache.schemas[0].compiled.Swap(nil).size
			cache.schemas = cache.schemas[1:]
		}
		s.compiled.Store(c)
		cache.schemas = append(cache.schemas, s)
	}
	return c.codec, c.err
}
