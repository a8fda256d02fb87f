package merge

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/offsets"
)

// This file places the holes of a repaired log so that no closed segment is left without a timestamp. A broker
// searches only the first segment whose timestamp reaches the requested time, and its retention stops at the first
// segment that hasn't expired. If a segment has no timestamp, the broker uses the modification time of the file, so
// that both would stop there.
//
// A hole normally ends with a placeholder that has the timestamp of the batch before it. That doesn't work at the
// beginning of a log, or in the formats v0 and v1, which have no placeholders.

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
	var earlier []int64
	for _, s := range all {
		if s.Base < start {
			earlier = append(earlier, s.Base)
		}
	}
	t.drop(earlier)
	if len(earlier) == len(all) {
		t.Writes = []Segment{{Base: start}}
	}
	t.Omitted = offsets.Union(Holes(t.Between(0, start))...)
	t.Pieces = t.Between(start, math.MaxInt64)
}

// encloseHoles moves the holes at the end of a written segment into the next segment, unless they get a placeholder
// with a timestamp. Without a placeholder, that is also the only sign that the loss was accepted, because a gap between
// two files looks like a lost segment. Here 0 is a record, a dot is a lost offset, and | is a segment boundary:
//
//	00.|..|00|0   becomes   00|...00|0
func (t *Target) encloseHoles(placeholdersFrom int64) {
	written := make(map[int64]bool)
	for _, w := range t.Writes {
		written[w.Base] = true
	}
	var writes []Segment
	var dropped []int64 // a segment gets a lower base offset by being dropped, and written again under the new name
	followsBatch := false
	all := t.segments()
	lastWithBatches := len(all) - 1
	for lastWithBatches >= 0 && !all[lastWithBatches].hasBatches() {
		lastWithBatches--
	}
	for i, s := range all {
		followsBatch = followsBatch || s.hasBatches()
		if !written[s.Base] {
			continue
		}
		holes := s.trailingHoles()
		getsTimestamp := followsBatch && s.End() > placeholdersFrom
		if len(holes) == 0 || getsTimestamp || i == len(all)-1 {
			writes = append(writes, s)
			continue
		}
		next := &all[i+1]
		enclosing := Segment{Base: s.Base, Pieces: slices.Concat(holes, next.Pieces)}
		switch {
		case i >= lastWithBatches && s.End() <= placeholdersFrom:
			enclosing.Base = next.Base // only the name of the newest segment keeps the lost offsets from being reused
		case s.hasBatches():
			enclosing.Base = holes[0].First
		}
		if enclosing.End()-enclosing.Base > math.MaxInt32 { // an index stores offsets relative to the base offset
			writes = append(writes, s)
			continue
		}
		if s.hasBatches() {
			writes = append(writes, Segment{Base: s.Base, Pieces: s.Pieces[:len(s.Pieces)-len(holes)]})
		}
		if !s.hasBatches() && enclosing.Base != s.Base {
			dropped = append(dropped, s.Base)
		}
		if enclosing.Base != next.Base {
			dropped = append(dropped, next.Base)
		}
		written[enclosing.Base] = true
		*next = enclosing
	}
	t.drop(dropped)
	t.Writes = writes
}
