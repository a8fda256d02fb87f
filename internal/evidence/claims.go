package evidence

import (
	"fmt"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// indexed returns the evidence from a segment's indexes for offsets after the
// end of its log.
//
// Only the last entry of a trimmed file is used. A file of full size still has
// the entries that a follower truncated (AbstractIndex.truncateToEntries).
func (a *account) indexed(s *logdir.Segment, end End) []finding.Claim {
	var claims []finding.Claim
	claim := func(e *logdir.Entry, offset int64) {
		claims = append(claims, finding.Claim{File: e.Path, Says: fmt.Sprintf("an entry for offset %d", offset), LastOffset: offset})
	}
	if offset, ok := a.lastOffset(s, end); ok {
		claim(s.Index, offset)
	}
	// A time entry has no position. If the log has batches, a wrong entry looks
	// the same as one whose batch is missing.
	if end.Next > s.BaseOffset {
		return claims
	}
	a.open(s.TimeIndex, func(r io.ReaderAt, size int64) {
		times := indexfile.NewTimeReader(r, size, s.BaseOffset)
		if e, err := times.Entry(times.Slots() - 1); err == nil && e.Timestamp != 0 && e.RelativeOffset >= 0 {
			claim(s.TimeIndex, e.Offset)
		}
	})
	return claims
}

// lastOffset returns the offset of the last entry of an .index, if its batch is
// past the end of the log.
func (a *account) lastOffset(s *logdir.Segment, end End) (offset int64, ok bool) {
	a.open(s.Index, func(r io.ReaderAt, size int64) {
		index := indexfile.NewOffsetReader(r, size, s.BaseOffset)
		last, err := index.Entry(index.Slots() - 1)
		if err != nil || last.RelativeOffset <= 0 || last.Offset < end.Next || int64(last.Position) < end.Position {
			return
		}
		ok = index.Slots() == 1
		if !ok {
			before, err := index.Entry(index.Slots() - 2)
			ok = err == nil && before.Offset < last.Offset && before.Position < last.Position && a.fits(s, index, end)
		}
		offset = last.Offset
	})
	return offset, ok
}

// fits reports whether the index belongs to this log: whether its first entry
// points to a batch, if the log reaches that far.
func (a *account) fits(s *logdir.Segment, index *indexfile.OffsetReader, end End) bool {
	first, err := index.Entry(0)
	if err != nil || int64(first.Position) >= end.Position || s.Log == nil {
		return err == nil
	}
	fits := false
	a.open(s.Log, func(r io.ReaderAt, size int64) { fits = pointsAt(r, size, first) })
	return fits
}

// open calls read with a listed file. It ignores files that can't be opened.
func (a *account) open(e *logdir.Entry, read func(io.ReaderAt, int64)) {
	if e == nil || e.Size == 0 {
		return
	}
	r, size, err := e.Open()
	if err != nil {
		return
	}
	defer r.Close()
	read(r, size)
}
