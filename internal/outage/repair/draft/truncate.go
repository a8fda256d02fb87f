package draft

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/outage/repair/merge"
)

// truncate shortens a log of the draft without writing it, if the new segment is exactly the beginning of the old file.
// The draft keeps its link to that file, and whoever reads the draft sees only the new size.
func (d *draft) truncate(ctx context.Context, name string, s merge.Segment) (done bool, err error) {
	old := d.r.Seen.Logs[s.Base]
	if old == nil || old.Name != name { // the batches come from another file, such as a .swap
		return false, nil
	}
	f, size, err := old.Open()
	if err != nil {
		return false, err
	}
	defer f.Close()
	var prefix prefixCheck
	// If the batches before the last one are known to be intact and consecutive, only that one needs to be compared.
	keepsAll := s.Pieces[0].First == s.Base && s.End() == d.r.Seen.IntactEnd()
	if position, known := d.r.Seen.IntactTo()[old.Path]; known && keepsAll && old.IsRegular() {
		prefix.size = position
		s.Pieces = d.r.Log.Target.Between(s.End()-1, s.End())
	}
	prefix.old = bufio.NewReaderSize(io.NewSectionReader(f, prefix.size, size-prefix.size), 256<<10)
	_, err = d.r.Log.WriteSegment(ctx, &prefix, s)
	switch {
	case errors.Is(err, errNoPrefix):
		return false, nil
	case err != nil || prefix.size == size:
		return false, err
	}
	d.truncated[d.dir.Path(name)] = prefix.size
	return true, nil
}

var errNoPrefix = errors.New("the new log isn't the beginning of the old one")

// prefixCheck is a writer that fails unless it gets the next bytes of an old file.
type prefixCheck struct {
	old  *bufio.Reader
	size int64 // of what has matched
}

func (c *prefixCheck) Write(p []byte) (written int, err error) {
	for written < len(p) {
		next, err := c.old.Peek(min(len(p)-written, c.old.Size()))
		if err != nil || !bytes.HasPrefix(p[written:], next) {
			return written, errNoPrefix
		}
		_, _ = c.old.Discard(len(next)) // it can't fail after Peek
		written += len(next)
	}
	c.size += int64(written)
	return written, nil
}
