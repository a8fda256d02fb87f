package merge

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// Holes returns the offsets of those pieces that no copy supplies.
func Holes(pieces []Piece) (spans []offsets.Span) {
	for _, piece := range pieces {
		if piece.Source == nil {
			spans = append(spans, piece.Span)
		}
	}
	return spans
}

// trailingHoles returns the pieces after the segment's last batch.
func (s *Segment) trailingHoles() []Piece {
	first := len(s.Pieces)
	for first > 0 && s.Pieces[first-1].Source == nil {
		first--
	}
	return s.Pieces[first:]
}

func (s Segment) hasBatches() bool { return len(s.trailingHoles()) < len(s.Pieces) }

// endOfBatches returns the offset at which the trailing holes begin, or the base offset if the segment has nothing else.
func (s *Segment) endOfBatches() int64 {
	if !s.hasBatches() {
		return s.Base
	}
	return s.trailingHoles()[0].First
}

// omitLostBeginning writes no segments for the holes before the replica's first file, so that the log begins where
// it would after a plain restart. It doesn't begin any later, because a consumer whose offset is below the log start
// is reset, and may then skip intact records. If all files are gone, the log gets an empty segment, whose name keeps the
// offsets from being reused.
func (t *Target) omitLostBeginning() {
	all := t.segments()
	start := t.End
	if i := slices.IndexFunc(all, Segment.hasBatches); i >= 0 {
		start = all[i].Base
	}
	for _, s := range t.remainingOwnSegments() {
		if hasOnlyPlaceholders := len(s.Runs) == 0 && s.End > s.Base; !hasOnlyPlaceholders {
			start = min(start, s.Base)
		}
	}
	if len(t.Writes) == 0 || t.Writes[0].Base >= start {
		return
	}
	t.drop(func(base int64) bool { return base < start })
	if all[len(all)-1].Base < start {
		t.Writes = []Segment{{Base: start}}
	}
	t.Omitted = offsets.Union(Holes(t.Between(0, start))...)
	t.Pieces = t.Between(start, math.MaxInt64)
}

// omitLostEnd lets the log end after its last batch, as it does after a plain restart. A log without any batch stays at its
// first offset.
func (t *Target) omitLostEnd() {
	whole := Segment{Pieces: t.Pieces}
	holes := whole.trailingHoles()
	if len(holes) == 0 {
		return
	}
	t.Pieces = t.Pieces[:len(t.Pieces)-len(holes)]
	t.OmittedEnd = offsets.Between(holes[0].First, t.End)
	t.End = holes[0].First
}
