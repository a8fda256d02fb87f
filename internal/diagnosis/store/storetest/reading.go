package storetest

import (
	"io"
	"sync"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
)

// AtFirstRead returns a wrapper for the files that a command reads. It calls change once, just before the first
// read from any of them. Tests use it to change files, as a running broker would, after kafsck has opened them.
func AtFirstRead(change func()) ratelimit.Reading {
	once := sync.OnceFunc(change)
	return func(r io.ReaderAt) io.ReaderAt { return hooked{r, once} }
}

type hooked struct {
	io.ReaderAt
	before func()
}

func (h hooked) ReadAt(p []byte, position int64) (int, error) {
	h.before()
	return h.ReaderAt.ReadAt(p, position)
}
