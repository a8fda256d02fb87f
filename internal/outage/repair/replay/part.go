package replay

import (
	"io"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// part is the range of a copy that is compared. A scan may begin some batches earlier, and ends one batch later.
type part struct {
	offsets.Span
	// firstBatch is where the batch at First is. If its position is 0, the copy's index has to show that.
	firstBatch place
}

func (p *part) beginAt(b *batch) {
	p.First = b.first
	p.firstBatch = b.place
}

// endsEarly reports whether untouched segments follow the part. A nil part is the whole copy.
func (p *part) endsEarly() bool { return p != nil && p.Last != offsets.All.Last }

// endsBefore reports whether an offset comes after the part, which may be nil.
func (p *part) endsBefore(offset int64) bool { return p.endsEarly() && offset > p.Last }

// beginsAfter reports whether an offset comes before the part, which may be nil.
func (p *part) beginsAfter(offset int64) bool { return p != nil && offset < p.First }

// positionIn returns from where to scan the open log of a segment. p may be nil.
func (p *part) positionIn(s logdir.Segment, log io.ReaderAt, size int64) int64 {
	switch {
	case !p.beginsAfter(s.BaseOffset):
		return 0
	case p.firstBatch.position > 0 && p.firstBatch.base == s.BaseOffset:
		return p.firstBatch.position
	}
	// After a crash, the last entries of the index may point at batches that are gone.
	for back := int64(0); back < min(p.First-s.BaseOffset, math.MaxInt32); back = 4*back + 1 {
		if position := s.Position(log, size, p.First-back); position > 0 {
			return position
		}
	}
	return 0
}

// readsFrom returns the first offset of the copy that is compared.
func (c *Copy) readsFrom() int64 {
	if c.part == nil {
		return offsets.All.First
	}
	return c.part.First
}

// segments returns the segments from the beginning of the copy's part on.
func (c *Copy) segments() []logdir.Segment {
	inside, _ := window.Split(c.Segments, window.From(c.readsFrom()))
	return inside
}
