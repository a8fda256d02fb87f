package merge

import (
	"math"
	"slices"
)

// This file moves segment boundaries back, so that offsets without records end up inside the following segment. Here 0
// is a record, a dot is an offset without one, and | is a boundary:
//
//	00|..|00|0   becomes   00|..00|0
//
// There are two reasons for that. A later check would mistake a gap between two files for a lost segment. And a broker
// searches only the first segment whose timestamp reaches the requested time, so a lookup finds nothing if that segment
// has no record. Any segment can become the first one.

// boundaries collects the segments of a target from the first to the last.
type boundaries struct {
	done    []Segment
	written map[int64]bool // by base offset
}

// enclose moves the holes that can't end a segment, and the gaps that compaction doesn't explain.
func (f *draft) enclose() {
	b := boundaries{written: make(map[int64]bool)}
	for _, w := range f.Writes {
		b.written[w.Base] = true
	}
	all := f.segments()
	firstWithBatches := slices.IndexFunc(all, Segment.hasBatches)
	lastWithBatches := len(all) - 1
	for lastWithBatches >= 0 && !all[lastWithBatches].hasBatches() {
		lastWithBatches--
	}
	gapsExplainedTo := f.gapsExplainedTo()
	for i, s := range all {
		if i > 0 && len(s.Pieces) > 0 && s.Base > gapsExplainedTo {
			s = b.extendBack(s, b.endOfPieces())
		}
		followsBatch := 0 <= firstWithBatches && firstWithBatches < i
		if previous := b.lastIfWritten(); previous != nil && !f.mayKeepHoles(previous, followsBatch) {
			// Without a placeholder, only the name of the newest segment keeps the lost offsets from being reused.
			keepsName := i > lastWithBatches && previous.End() <= f.m.PlaceholdersFrom
			if keepsName {
				s = b.moveInto(s, previous.endOfBatches(), s.Base)
			} else {
				s = b.extendBack(s, previous.endOfBatches())
			}
		}
		b.done = append(b.done, s)
	}
	remaining := make(map[int64]bool)
	for _, s := range b.done {
		remaining[s.Base] = true
	}
	f.drop(func(base int64) bool { return !remaining[base] })
	f.Writes = slices.DeleteFunc(b.done, func(s Segment) bool { return !b.written[s.Base] })
}

// gapsExplainedTo returns the offset up to which gaps may stay between files. A piece from a less compacted copy lowers
// the cleaner offset, for example from 900 to 400, and the base's gaps between those offsets then look like losses.
func (f *draft) gapsExplainedTo() int64 {
	if _, lowered := f.cleanedThroughout(); lowered || f.joined {
		return f.CleanerOffset()
	}
	return math.MaxInt64
}

// mayKeepHoles reports whether a closed segment can end as it does. A hole there needs a placeholder, which takes its
// timestamp from an earlier batch.
func (f *draft) mayKeepHoles(s *Segment, followsBatch bool) bool {
	if len(s.trailingHoles()) == 0 {
		return true
	}
	getsPlaceholder := s.End() > f.m.PlaceholdersFrom
	// In a tiered log, the upload of a segment that begins earlier could hide the remote records of the hole.
	staysApart := f.m.MayBeTiered && followsBatch
	return getsPlaceholder && (s.hasBatches() || staysApart)
}

func (b *boundaries) lastIfWritten() *Segment {
	if n := len(b.done); n > 0 && b.written[b.done[n-1].Base] {
		return &b.done[n-1]
	}
	return nil
}

// endOfPieces returns the offset after the last piece so far, or else the first base offset.
func (b *boundaries) endOfPieces() int64 {
	for _, s := range slices.Backward(b.done) {
		if len(s.Pieces) > 0 {
			return s.End()
		}
	}
	return b.done[0].Base
}

// extendBack lets the next segment begin at a lower offset, unless its indexes then couldn't store its offsets.
func (b *boundaries) extendBack(s Segment, base int64) Segment {
	if base >= s.Base || s.End()-base > math.MaxInt32 {
		return s
	}
	return b.moveInto(s, base, base)
}

// moveInto gives the next segment a base offset, and all that the earlier ones have from an offset on.
func (b *boundaries) moveInto(s Segment, from, base int64) Segment {
	pieces := s.Pieces
	for len(b.done) > 0 {
		last := &b.done[len(b.done)-1]
		if last.Base >= from {
			pieces = slices.Concat(last.Pieces, pieces)
			b.done = b.done[:len(b.done)-1]
			continue
		}
		if i := slices.IndexFunc(last.Pieces, func(p Piece) bool { return p.First >= from }); i >= 0 {
			pieces = slices.Concat(last.Pieces[i:], pieces)
			last.Pieces = last.Pieces[:i]
		}
		break
	}
	b.written[base] = true
	return Segment{Base: base, Pieces: pieces}
}
