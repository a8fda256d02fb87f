// Package ratelimit limits the rate of reading, for a disk that a broker is using.
package ratelimit

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// Limiter delays reads so that all readers together, in any number of goroutines,
// stay below a number of bytes per second. A nil Limiter has no limit.
type Limiter struct {
	rate float64 // bytes per second

	mu   sync.Mutex
	next time.Time // when the next read may begin
}

// New returns a limiter to so many bytes per second, or nil if that is 0 or less.
func New(bytesPerSecond int64) *Limiter {
	if bytesPerSecond <= 0 {
		return nil
	}
	return &Limiter{rate: float64(bytesPerSecond)}
}

// Wait returns when n more bytes may be read, or with the error of ctx when that
// ends. It waits until the previous bytes have had their time; idle time isn't
// saved up.
func (l *Limiter) Wait(ctx context.Context, n int) error {
	if l == nil || n <= 0 {
		return ctx.Err()
	}
	l.mu.Lock()
	now := time.Now()
	begin := l.next
	if begin.Before(now) {
		begin = now
	}
	l.next = begin.Add(l.duration(n))
	l.mu.Unlock()
	if begin.After(now) {
		timer := time.NewTimer(begin.Sub(now))
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// duration returns the time that n bytes take; at most a day, so that times don't
// overflow.
func (l *Limiter) duration(n int) time.Duration {
	return time.Duration(min(float64(n)/l.rate, 86400) * float64(time.Second))
}

// ReaderAt returns a reader for r that the limiter slows down. A large read is
// split into pieces of a twentieth of a second, to avoid bursts and to end soon
// after ctx does. With a nil limiter it is Until.
func (l *Limiter) ReaderAt(ctx context.Context, r io.ReaderAt) io.ReaderAt {
	if l == nil {
		return Until(ctx, r)
	}
	return &reader{ctx: ctx, l: l, r: r, piece: int(min(max(l.rate/20, minPiece), maxPiece))}
}

// The bounds of a piece: a page of the page cache, and the size of a scanner's
// reads.
const (
	minPiece = 4 << 10
	maxPiece = 1 << 20
)

type reader struct {
	ctx   context.Context
	l     *Limiter
	r     io.ReaderAt
	piece int
}

// ReadAt implements io.ReaderAt.
func (r *reader) ReadAt(p []byte, position int64) (n int, err error) {
	if len(p) == 0 {
		return r.r.ReadAt(p, position)
	}
	for n < len(p) {
		piece := p[n:min(len(p), n+r.piece)]
		if err := r.l.Wait(r.ctx, len(piece)); err != nil {
			return n, err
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
