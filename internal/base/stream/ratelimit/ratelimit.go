// Package ratelimit limits the rate of reading, for a disk that a broker is using.
package ratelimit

import (
	"context"
	"io"

	"golang.org/x/time/rate"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// Limiter delays reads so that all readers together, in any number of goroutines,
// stay below a number of bytes per second. A nil Limiter has no limit.
type Limiter struct{ bytes *rate.Limiter }

// New returns a limiter to so many bytes per second, or nil if that is 0 or less.
func New(bytesPerSecond int64) *Limiter {
	if bytesPerSecond <= 0 {
		return nil
	}
	piece := min(max(bytesPerSecond/20, minPiece), maxPiece) // all that idle time can save up
	return &Limiter{rate.NewLimiter(rate.Limit(bytesPerSecond), int(piece))}
}

// ReaderAt returns a reader for r that the limiter slows down. A large read is
// split into pieces of a twentieth of a second, to avoid bursts and to end soon
// after ctx does. With a nil limiter it is Until.
func (l *Limiter) ReaderAt(ctx context.Context, r io.ReaderAt) io.ReaderAt {
	if l == nil {
		return Until(ctx, r)
	}
	return &reader{ctx: ctx, bytes: l.bytes, r: r}
}

// The bounds of a piece: a page of the page cache, and the size of a scanner's
// reads.
const (
	minPiece = 4 << 10
	maxPiece = 1 << 20
)

type reader struct {
	ctx   context.Context
	bytes *rate.Limiter
	r     io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (r *reader) ReadAt(p []byte, position int64) (n int, err error) {
	if len(p) == 0 {
		return r.r.ReadAt(p, position)
	}
	for n < len(p) {
		piece := p[n:min(len(p), n+r.bytes.Burst())]
		if err := r.bytes.WaitN(r.ctx, len(piece)); err != nil {
			<-r.ctx.Done() // WaitN gives up before a deadline that it would miss, which would look like a read error
			return n, r.ctx.Err()
		}
		m, err := r.r.ReadAt(piece, position+int64(n))
		n += m
		// A ReaderAt may return io.EOF together with a full piece. Pass that on only for the last piece.
		if err != nil && (m < len(piece) || n == len(p)) {
			return n, err
		}
		if m < len(piece) {
			return n, io.ErrNoProgress
		}
	}
	return n, nil
}

// Reading wraps each file that a command reads. nil leaves it as it is.
type Reading func(io.ReaderAt) io.ReaderAt

// Of returns the reader to use for r.
func (f Reading) Of(r io.ReaderAt) io.ReaderAt {
	if f == nil {
		return r
	}
	return f(r)
}

// Until returns a reader for r that fails once ctx ends. A scanner may read
// gigabytes of zeros between two batches, and its caller can't stop it meanwhile.
func Until(ctx context.Context, r io.ReaderAt) io.ReaderAt { return cancellableReader{ctx, r} }

type cancellableReader struct {
	ctx context.Context
	r   io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (e cancellableReader) ReadAt(p []byte, position int64) (int, error) {
	if err := e.ctx.Err(); err != nil {
		return 0, err
	}
	return e.r.ReadAt(p, position)
}

// NextData skips holes, as readonly.File does. It reads nothing.
func (e cancellableReader) NextData(position int64) (int64, error) {
	if err := e.ctx.Err(); err != nil {
		return position, err
	}
	return readonly.NextData(e.r, position)
}

// NextData skips holes without waiting.
func (r *reader) NextData(position int64) (int64, error) {
	return cancellableReader{r.ctx, r.r}.NextData(position)
}
