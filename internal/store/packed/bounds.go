package packed

import (
	"context"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/stream/budget"
)

// counted counts the bytes read, and stops when the run ends.
type counted struct {
	ctx context.Context
	r   io.Reader
	n   int64
}

func (c *counted) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// cheap is how many zeros count as one byte: brokers fill 10 MiB of each open index
// with them. They cost no space, only time to decompress.
const cheap = 4

var limits = budget.Default

var errTooMuch = errors.New("it unfolds to far more than any real data: unpack it yourself if you trust it")

// bounded ends when the content is out of proportion to the compressed input.
type bounded struct {
	r  io.Reader
	in *counted
	n  int64 // in quarters of a byte
}

func (b *bounded) Read(p []byte) (int, error) {
	if err := b.in.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := b.r.Read(p)
	for part := p[:n]; len(part) > 0; {
		size := min(len(part), 4096)
		if place.IsZero(part[:size]) {
			b.n += int64(size)
		} else {
			b.n += cheap * int64(size)
		}
		part = part[size:]
	}
	if b.n/cheap > limits.Spare+limits.Ratio*b.in.n {
		return 0, errTooMuch
	}
	return n, err
}
