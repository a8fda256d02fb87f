package verdict

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// This file finds lost segments in compacted replicas whose records can't be compared directly. It uses survivors,
// which are sampled offsets of records that are the latest value of their key. Compaction can't remove these, so a gap
// that contains another copy's survivor is a loss.
//
// For example, copy A has no segment for the offsets 100 to 199. If copy B has the latest value of a key at offset
// 150, A has lost a segment.

// Gaps returns the offsets between segments that look like the result of compaction.
func (c *Copy) Gaps() (gaps offsets.Spans) {
	for i := 1; i < len(c.Segments); i++ {
		// Compaction can only have removed records below CleanedTo.
		gaps = append(gaps, offsets.Between(c.Segments[i-1].End, min(c.Segments[i].Base, c.CleanedTo))...)
	}
	return offsets.Union(gaps...).Minus(c.Missing)
}

// GapsWithHead is Gaps for a log to which no retention applies, so that its oldest segments should still exist. The
// offsets before the first segment are then a gap too, except in a backup.
func (c *Copy) GapsWithHead() offsets.Spans {
	if c.Backup || len(c.Epochs) == 0 || len(c.Segments) == 0 {
		return c.Gaps()
	}
	// The first leader epoch shows where the log once began.
	head := offsets.Between(c.Epochs[0].StartOffset, c.Segments[0].Base)
	return c.Gaps().Plus(head.Minus(c.Missing))
}

// MarkLost adds a gap to its copy's Missing if another copy has a survivor in it, and reports whether it added any.
// Decide, which compares the copies, must already have set their DivergesAt.
func MarkLost(copies []*Copy, gaps map[*Copy]offsets.Spans) (some bool) {
	// A record can look like a survivor just because its own copy has lost the key's next value. So the first
	// round only finds suspects, and the second confirms them without trusting any copy in its suspected gaps.
	suspected := lostGaps(copies, gaps, nil)
	for c, lost := range lostGaps(copies, suspected, suspected) {
		c.Missing = c.Missing.Plus(lost)
		some = true
	}
	return some
}

// lostGaps returns those gaps of each copy in which a survivor proves a loss. distrusted has the offsets that each
// copy may itself have lost, and may be nil.
func lostGaps(copies []*Copy, gaps, distrusted map[*Copy]offsets.Spans) map[*Copy]offsets.Spans {
	lost := make(map[*Copy]offsets.Spans)
	if len(gaps) == 0 {
		return lost
	}
	var witnesses []witness
	for _, o := range copies {
		if len(o.Survivors) > 0 {
			witnesses = append(witnesses, witness{o.Survivors, o.PresentOrCompacted().Minus(distrusted[o])})
		}
	}
	for _, c := range copies {
		if len(gaps[c]) == 0 {
			continue
		}
		reach := c.cleanerReach(copies)
		for _, gap := range gaps[c] {
			if slices.ContainsFunc(witnesses, func(w witness) bool { return w.provesLost(gap, reach) }) {
				lost[c] = append(lost[c], gap)
			}
		}
	}
	return lost
}

// witness has the survivors of a copy, and the offsets that the copy has certainly not lost.
type witness struct {
	survivors []int64
	known     offsets.Spans
}

// provesLost reports whether the witness has a survivor in a gap. reach is the offset up to which a cleaner may have
// read. For example, with a survivor at 150 and a reach of 300, the witness must be complete from 150 to 299.
// Otherwise it may lack a newer value of that key, for which the cleaner rightly removed the record.
func (w witness) provesLost(gap offsets.Span, reach int64) bool {
	i, _ := slices.BinarySearch(w.survivors, gap.Last+1)
	if i == 0 || w.survivors[i-1] < gap.First {
		return false
	}
	return w.known.Covers(offsets.Span{First: w.survivors[i-1], Last: max(gap.Last, reach-1)})
}

// cleanerReach returns the offset up to which a cleaner may have read when it removed records of c.
// It considers the cleaners of all copies, because c may have fetched from a compacted log.
func (c *Copy) cleanerReach(copies []*Copy) (offset int64) {
	// CleanedByGaps is the part of CleanedTo that was only inferred from a few gaps in the log. If there is such a
	// part, no checkpoint says how far the cleaner went, so assume that it read everything below the active segment.
	if c.CleanedByGaps > 0 {
		offset = c.Segments[len(c.Segments)-1].Base
	}
	for _, o := range copies {
		offset = max(offset, o.CleanedTo)
	}
	return min(offset, c.DivergesAt)
}
