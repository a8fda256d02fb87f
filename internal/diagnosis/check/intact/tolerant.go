package intact

import (
	"errors"
	"io"
	"sort"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

const sector = readonly.Sector

// tolerant continues after failed disk reads: bytes that can't be read become
// zeros and are recorded. So the batches around a bad sector are still found.
type tolerant struct {
	r     io.ReaderAt
	bad   []extent // sorted, not adjacent
	first error    // the first error of the disk
}

// Tolerant returns a reader that reads bad sectors as zeros.
func Tolerant(r io.ReaderAt) io.ReaderAt { return &tolerant{r: r} }

type extent struct{ from, to int64 }

// ReadAt fails only at the end of the file, and when the context of the underlying reader is done.
func (t *tolerant) ReadAt(p []byte, position int64) (int, error) {
	n, err := t.r.ReadAt(p, position)
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return n, err
	}
	if readonly.IsInterruption(err) {
		return n, err
	}
	if t.first == nil {
		t.first = err
	}
	for n = 0; n < len(p); {
		// Retry one sector at a time, so that the same bytes count as unreadable
		// whatever the size of the original read.
		step := min(len(p)-n, sector-int((position+int64(n))%sector))
		part := p[n : n+step]
		m, err := t.r.ReadAt(part, position+int64(n))
		if m < step {
			if errors.Is(err, io.EOF) {
				return n + m, io.EOF
			}
			if readonly.IsInterruption(err) {
				return n + m, err
			}
			clear(part[m:])
			t.note(extent{position + int64(n+m), position + int64(n+step)})
		}
		n += step
	}
	return n, nil
}

// NextData returns the first position, from the given one on, that isn't in a hole of a sparse file. If the disk
// fails to answer, it returns position, so that the caller reads the bytes.
func (t *tolerant) NextData(position int64) (int64, error) {
	next, err := readonly.NextData(t.r, position)
	if err != nil && !readonly.IsInterruption(err) {
		return position, nil
	}
	return next, err
}

// note records an unreadable extent. It merges overlapping extents, because the same bytes may be read
// more than once.
func (t *tolerant) note(e extent) {
	i := sort.Search(len(t.bad), func(i int) bool { return t.bad[i].to >= e.from })
	j := i
	for ; j < len(t.bad) && t.bad[j].from <= e.to; j++ {
		e.from, e.to = min(e.from, t.bad[j].from), max(e.to, t.bad[j].to)
	}
	t.bad = append(t.bad[:i], append([]extent{e}, t.bad[j:]...)...)
}

// unreadable returns the number of bytes within a range that could not be read.
func (t *tolerant) unreadable(from, to int64) (n int64) {
	i := sort.Search(len(t.bad), func(i int) bool { return t.bad[i].to > from })
	for ; i < len(t.bad) && t.bad[i].from < to; i++ {
		n += min(to, t.bad[i].to) - max(from, t.bad[i].from)
	}
	return n
}
