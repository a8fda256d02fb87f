package place

import (
	"crypto/sha256"
	"errors"
	"hash"
	"sync"
)

const (
	// chunkBytes is how much is written and hashed at a time.
	chunkBytes = 1 << 20
	// flushBytes is how much is written before the kernel is asked to start writing
	// it to disk, which leaves less for the final sync to wait for.
	flushBytes = 32 << 20
)

// stream appends to a file. It also computes the SHA-256 that callers report, so that the file needn't be read again.
// One buffer is written and hashed in the background while the caller fills the other.
type stream struct {
	to       Handle
	size     int64
	sum      hash.Hash
	chunk    []byte // the buffer that append is filling
	inFlight []byte // the buffer that is being written and hashed
	writing  sync.WaitGroup
	writeErr error
	flushed  int64 // size at the last request to write to disk
}

// chunks are buffers of streams that ended.
var chunks = sync.Pool{New: func() any { return new([chunkBytes]byte) }}

func newStream(to Handle) *stream { return &stream{to: to, sum: sha256.New()} }

func (s *stream) append(p []byte) error {
	for len(p) > 0 {
		if s.chunk == nil {
			s.chunk = chunks.Get().(*[chunkBytes]byte)[:0]
		}
		n := min(len(p), chunkBytes-len(s.chunk))
		s.chunk, p = append(s.chunk, p[:n]...), p[n:]
		s.size += int64(n)
		if len(s.chunk) == chunkBytes {
			if err := s.writeInBackground(); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeInBackground waits for the previous chunk, and then starts to write and hash the full one.
func (s *stream) writeInBackground() error {
	s.writing.Wait()
	if s.writeErr != nil {
		return s.writeErr
	}
	chunk := s.chunk
	// from and size are the range that the kernel hasn't yet been asked to write to disk.
	from := s.flushed
	size := s.size - s.flushed
	s.chunk, s.inFlight = s.inFlight[:0], chunk
	if size >= flushBytes {
		s.flushed = s.size
	}
	s.writing.Go(func() {
		if _, s.writeErr = s.to.Write(chunk); s.writeErr == nil && size >= flushBytes {
			s.to.Flush(from, size)
		}
	})
	s.writing.Go(func() { s.sum.Write(chunk) })
	return nil
}

// flush waits for the background write, and then writes the partly filled chunk. It doesn't sync the file.
func (s *stream) flush() error {
	s.writing.Wait()
	if s.writeErr == nil && len(s.chunk) > 0 {
		_, s.writeErr = s.to.Write(s.chunk)
		s.sum.Write(s.chunk)
		s.chunk = s.chunk[:0]
	}
	return s.writeErr
}

// release ends the writing, and frees the memory.
func (s *stream) release() {
	s.writing.Wait()
	for _, chunk := range [][]byte{s.chunk, s.inFlight} {
		if chunk != nil {
			chunks.Put((*[chunkBytes]byte)(chunk[:chunkBytes]))
		}
	}
	s.chunk, s.inFlight = nil, nil
}

// close syncs and closes the file. The caller has already called flush.
func (s *stream) close() error { return errors.Join(s.to.Sync(), s.to.Close()) }
