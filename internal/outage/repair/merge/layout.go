package merge

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
)

// A Target lists the pieces of the repaired log of one replica, t.Copy. A piece is a range of offsets from one segment
// of one copy, which is a replica or a backup. A piece without a Source is a hole: no copy has its offsets. This file
// assigns the pieces to segment files. The result is t.Writes, the segments to write, and t.Removes, the base offsets
// of the segments to delete.

// Segment is a .log to write.
type Segment struct {
	Base   int64
	Pieces []Piece
	// Truncated means that the segment is expected to be the beginning of the file that it replaces.
	Truncated bool
}

// End returns the offset after the last piece.
func (s *Segment) End() int64 {
	if n := len(s.Pieces); n > 0 {
		return s.Pieces[n-1].Last + 1
	}
	return s.Base
}

// layOut divides the pieces into segments. The replica's segments keep their base offsets, so that each new file has
// all records of the old file that it replaces. Pieces that follow an intact segment go into new segments:
//
//	the replica has   0.log (0-9, intact)   nothing for 10-19   20.log (20-29, damaged)
//	the repair        keeps it              adds 10.log         writes it again
func (t *Target) layOut() {
	own := t.removeMisfits()
	// No segment may begin below t.lowestBase. It is the repaired log's first offset if that is above the log start
	// offset, because a lower file name would make the offsets in between look lost. Otherwise it is 0.
	if len(own) == 0 {
		t.add(t.lowestBase, math.MaxInt64)
		// A log whose records are all deleted or lost keeps one empty segment, whose name says where it continues.
		if hasHadRecords := t.EndOfLoss() > 0; hasHadRecords && len(t.Pieces) == 0 {
			t.Writes = []Segment{{Base: t.End}}
		}
		return
	}
	t.add(t.lowestBase, own[0].Base)
	for i := range own {
		s := &own[i]
		next := int64(math.MaxInt64)
		if i+1 < len(own) {
			next = own[i+1].Base
		}
		switch {
		case t.isUnusedFirstSegment(s):
			t.Removes = append(t.Removes, s.Base)
			t.add(s.Base, next)
		case t.keeps(s) && !t.getsLoss(s, next):
			t.add(s.End, next)
		case i == len(own)-1 && t.onlyLosesTail(s):
			t.Writes = append(t.Writes, Segment{Base: s.Base, Pieces: t.Between(s.Base, s.End), Truncated: true})
			t.add(s.End, next)
		default:
			t.Writes = append(t.Writes, t.split(s.Base, t.Between(s.Base, next))...) // next is exclusive
		}
	}
}

// removeMisfits removes the replica's segments whose base offsets can't stay, and returns the others.
func (t *Target) removeMisfits() []inventory.Segment {
	own := t.Copy.Segments
	// The replica's own batches are dropped from t.DropFrom on, for example because they have diverged. Remove segments
	// from the end while they begin past that offset, or past the end of the repaired log. Such a segment may begin in
	// the middle of a batch that replaces its records: 25.log can't stay if the new batch is 20-29.
	mustGo := func(s *inventory.Segment) bool { return s.Base > min(t.DropFrom, t.End) || t.isSpannedByPiece(s) }
	for n := len(own); n > 0 && mustGo(&own[n-1]); n-- {
		t.Removes = append(t.Removes, own[n-1].Base)
		own = own[:n-1]
	}
	// One copy supplies the whole compacted part of the log, because mixing differently compacted copies can bring back
	// deleted keys. If it is another copy, its segment boundaries are used too, so remove the replica's segments that
	// begin in the compacted part of either copy. For example, if these parts end at 50 and 80, every segment that
	// begins below 80 goes.
	compactedSource := t.BaseCopy
	compactedEnd := max(compactedSource.CleanedEnd(), t.Copy.CleanedEnd())
	beginsTooEarly := func(s *inventory.Segment) bool {
		return s.Base < t.lowestBase || compactedSource != t.Copy && s.Base < compactedEnd
	}
	for len(own) > 0 && beginsTooEarly(&own[0]) {
		t.Removes = append(t.Removes, own[0].Base)
		own = own[1:]
	}
	return own
}

// isSpannedByPiece reports whether s has no batches, and a piece from another copy spans its base offset.
// s can't stay then, because it might begin in the middle of a batch.
func (t *Target) isSpannedByPiece(s *inventory.Segment) bool {
	around := t.Between(s.Base-1, s.Base+1)
	foreign := func(p Piece) bool { return p.Source != nil && p.Source != t.Copy }
	// One piece has both offsets, s.Base−1 and s.Base.
	onePieceSpansBase := len(around) == 1 && around[0].Count() == 2
	noIntactBatch := len(s.Runs) == 0
	return noIntactBatch && onePieceSpansBase && foreign(around[0])
}

// isUnusedFirstSegment reports whether s is the empty segment that a broker creates in an empty partition
// directory, and the repaired log begins at a later offset.
func (t *Target) isUnusedFirstSegment(s *inventory.Segment) bool {
	ofEmptyLog := s.Size == 0 && t.Copy.PresentOffsets() == nil // the replica has no intact batch
	return ofEmptyLog && len(t.Pieces) > 0 && s.Base < t.Pieces[0].base(0)
}

// getsLoss reports whether s is an empty segment whose offsets, up to next, have a loss to be written. That goes into s,
// because an empty segment would stay without a timestamp.
func (t *Target) getsLoss(s *inventory.Segment, next int64) bool {
	pieces := t.Between(s.Base, next)
	return s.Size == 0 && len(pieces) > 0 && pieces[0].Source == nil && t.isLoss(pieces[0])
}

// isLoss reports whether a piece has offsets that are known to be lost, and not just a gap.
func (t *Target) isLoss(p Piece) bool {
	return t.Lost.Touches(p.Span) || t.Copy.Missing.Touches(p.Span)
}

// add creates new segments for the pieces in a range that no existing segment covers. The range includes from, but not
// to. It creates none if the range is only a gap that isn't known to be a loss.
func (t *Target) add(from, to int64) {
	pieces := t.Between(from, to)
	matters := func(p Piece) bool {
		// A piece needs a segment if it has batches, if it extends the replica's log, or if it is a known loss. Even a
		// hole has something to write, because it normally becomes an empty batch.
		return p.Source != nil || p.Last >= t.Copy.IntactEnd() || t.isLoss(p)
	}
	if slices.ContainsFunc(pieces, matters) {
		t.Writes = append(t.Writes, t.split(pieces[0].base(from), pieces)...)
	}
}

// base returns the base offset for a segment that begins with the piece. For a hole that is its first offset.
// Otherwise it is the base offset of the segment that the piece comes from, but at least lowest.
func (p *Piece) base(lowest int64) int64 {
	if p.Source == nil {
		return p.First
	}
	return max(lowest, p.Segment.Base)
}

// keeps reports whether a segment of the replica stays as it is.
func (t *Target) keeps(s *inventory.Segment) bool {
	// Count the offsets of the segment's intact batches (Runs), and subtract the ones that the repaired log keeps.
	var droppedOffsets int64
	for _, run := range s.Runs {
		droppedOffsets += run.Last - run.First + 1
	}
	for _, p := range t.Between(s.Base, s.End) {
		switch p.Source {
		case nil: // no copy has these offsets
		case t.Copy:
			droppedOffsets -= p.Last - p.First + 1
		default: // the segment gains batches from another copy
			return false
		}
	}
	return !s.Damaged && droppedOffsets == 0
}

// split divides pieces into segments, of which the first has this base offset. It starts a new segment wherever
// the copy that supplies a piece did.
func (t *Target) split(base int64, pieces []Piece) []Segment {
	// If the replica keeps its own compacted part, everything up to its last own piece stays in the first segment,
	// so that the new file has all records of the file that it replaces.
	keepsOwnCompactedPart := t.BaseCopy == t.Copy
	keepTogetherUpTo := 0
	for i, p := range pieces {
		if p.Source == t.Copy && keepsOwnCompactedPart {
			keepTogetherUpTo = i
		}
	}
	segments := []Segment{{Base: base}}
	for i, p := range pieces {
		// The source's base offset can only be used if it is above all offsets that are already placed. For example,
		// after the piece 0-14, a piece 15-19 from another copy's 10.log can't begin a new 10.log.
		switch {
		case i <= keepTogetherUpTo:
		case p.Source != nil && p.Segment.Base > pieces[i-1].Last:
			segments = append(segments, Segment{Base: p.Segment.Base})
		case p.Source == nil && pieces[i-1].endsUpload():
			segments = append(segments, Segment{Base: p.First})
		}
		last := &segments[len(segments)-1]
		last.Pieces = append(last.Pieces, p)
	}
	beginsAtEnd := func(s inventory.Segment) bool { return s.Base == t.End }
	n := len(pieces)
	endsWithUpload := n > 0 && pieces[n-1].endsUpload() && pieces[n-1].Last+1 == t.End
	if endsWithUpload && !slices.ContainsFunc(t.Copy.Segments, beginsAtEnd) {
		segments = append(segments, Segment{Base: t.End})
	}
	return segments
}

// endsUpload reports whether the piece ends a segment that was downloaded from remote storage. Nothing may be appended to
// that segment. The broker would upload it again, and its rebuilt .txnindex would replace the one that knows where the
// transactions of earlier segments began.
func (p *Piece) endsUpload() bool {
	return p.Source != nil && p.Source.Downloaded && p.Last+1 == p.Segment.End
}

// drop takes some segments out of the result.
func (t *Target) drop(isDropped func(base int64) bool) {
	t.Writes = slices.DeleteFunc(t.Writes, func(w Segment) bool { return isDropped(w.Base) })
	for _, s := range t.remainingOwnSegments() {
		if isDropped(s.Base) {
			t.Removes = append(t.Removes, s.Base)
		}
	}
}

// segments returns the written and the unchanged segments, in order.
func (t *Target) segments() []Segment {
	all := slices.Clone(t.Writes)
	written := make(map[int64]bool)
	for _, w := range t.Writes {
		written[w.Base] = true
	}
	for _, s := range t.remainingOwnSegments() {
		if !written[s.Base] {
			all = append(all, Segment{Base: s.Base, Pieces: t.Between(s.Base, s.End)})
		}
	}
	slices.SortFunc(all, byBase)
	return all
}

// logEnd returns the log end offset that the segments give a broker.
func (t *Target) logEnd() (end int64) {
	for _, s := range t.segments() {
		end = max(end, s.End())
	}
	return end
}

// remainingOwnSegments returns the replica's segments that aren't removed.
func (t *Target) remainingOwnSegments() []inventory.Segment {
	removed := setOf(t.Removes)
	return slices.DeleteFunc(slices.Clone(t.Copy.Segments), func(s inventory.Segment) bool { return removed[s.Base] })
}

func setOf(bases []int64) map[int64]bool {
	set := make(map[int64]bool, len(bases))
	for _, base := range bases {
		set[base] = true
	}
	return set
}

func byBase(a, b Segment) int { return cmp.Compare(a.Base, b.Base) }
