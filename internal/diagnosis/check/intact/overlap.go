package intact

import (
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// A follower may append batches whose offsets it already has. It fetches a whole series again if its append has failed (see
// superseded.go). And before Kafka had leader epochs, the batch of a new leader could begin below the follower's log end
// (KAFKA-3919). The log then continues from the later series, so that is the one to keep:
//
//	2-3  4-5  6-7  8-9  4-19  20-29
//	     superseded
//
// A damaged base offset goes back too, but the next batch doesn't continue from it. This file decides between two series
// of one log, and findoverlaps.go reads the log for that.

// overlap is a range of a log whose batches are superseded by the series that begins at its end.
type overlap struct {
	position, endPosition int64
	// resumesAt is the first offset of that series.
	resumesAt int64
}

// storedBatch is what the rule needs to know of an intact batch.
type storedBatch struct {
	offsets.Span
	position  int64
	crc       uint32
	epoch     int32
	compacted bool
}

// isVersionOf reports whether two batches are the same, apart from what compaction has removed.
func (b storedBatch) isVersionOf(other storedBatch) bool {
	hasSameContent := b.crc == other.crc && b.epoch == other.epoch
	return b.Span == other.Span && (hasSameContent || b.compacted || other.compacted)
}

// series is consecutive batches, which neither a gap nor damage interrupts.
type series []storedBatch

func (s series) first() int64 { return s[0].First }
func (s series) end() int64   { return s[len(s)-1].Last + 1 }

// indexOf returns the index of the batch with an offset that the series has.
func (s series) indexOf(offset int64) int {
	return sort.Search(len(s), func(i int) bool { return s[i].Last >= offset })
}

// Limits of an overlapFinder's memory.
const (
	// longestSeries is far more batches than one fetch or one large batch can replace.
	longestSeries = 1 << 17
	mostOverlaps  = 1 << 14
)

const unknownOffset = -1

// overlapFinder gets the intact batches of a log in the order of the file.
type overlapFinder struct {
	log *Log
	// earlier ends at the end of the log so far. later begins inside it, and is empty unless it awaits a decision.
	earlier, later series
	found          []overlap
}

func (f *overlapFinder) add(b storedBatch, afterDamage bool) {
	if len(f.later) > 0 {
		if !afterDamage && b.First == f.later.end() && len(f.later) < longestSeries {
			f.later = append(f.later, b)
			return
		}
		f.decide(b.First)
	}
	switch {
	case len(f.earlier) == 0 || afterDamage: // a batch after damage may only be the value of a damaged record
		f.earlier = series{b}
	case b.First == f.earlier.end():
		f.earlier = append(f.earlier[max(0, len(f.earlier)-longestSeries):], b)
	case b.First >= f.earlier.first() && b.First < f.earlier.end() && f.earlierIsConfirmed():
		f.later = append(f.later, b)
	default:
		f.earlier = series{b}
	}
}

// earlierIsConfirmed reports whether the earlier series is more than one batch whose base offset may be too high.
func (f *overlapFinder) earlierIsConfirmed() bool {
	return len(f.earlier) > 1 || f.earlier.first() == f.log.BaseOffset
}

// finish returns the overlaps in the order of the file.
func (f *overlapFinder) finish() []overlap {
	if len(f.later) > 0 {
		f.decide(f.log.NextBaseOffset)
	}
	return f.found
}

// decide chooses between the two series. next is the offset with which the log goes on after both, if that is known.
func (f *overlapFinder) decide(next int64) {
	if !f.continuesFromLater(next) || !f.supersede() {
		if f.later.end() > f.earlier.end() {
			f.earlier = slices.Clone(f.later)
		}
	}
	f.later = f.later[:0]
}

// continuesFromLater reports whether the offsets of the later series are right, and the log goes on from its end.
func (f *overlapFinder) continuesFromLater(next int64) bool {
	oldEnd, newEnd := f.earlier.end(), f.later.end()
	endOfBoth := oldEnd + newEnd - f.later.first()
	switch {
	case next == newEnd:
		return true
	case newEnd < oldEnd, next == oldEnd:
		return false
	// If the log has room for both, the base offsets of the later series are damaged.
	case next >= endOfBoth, next == unknownOffset && logcheck.BatchEndsAt(f.log.partition, endOfBoth):
		return false
	}
	// A checkpoint or snapshot at the old end says nothing about the later series.
	isRecorded := next == unknownOffset && newEnd > oldEnd && logcheck.BatchEndsAt(f.log.partition, newEnd)
	return len(f.later) > 1 || isRecorded
}

// supersede notes the overlap, and joins the two series. It returns false if the later one has nothing better.
func (f *overlapFinder) supersede() bool {
	oldEnd := f.earlier.end()
	differs := func(b storedBatch) bool {
		return b.First >= oldEnd || !b.isVersionOf(f.earlier[f.earlier.indexOf(b.First)])
	}
	from := slices.IndexFunc(f.later, differs)
	if from < 0 || f.later[from].First >= oldEnd { // it only repeats batches
		return false
	}
	kept := f.later[from:]
	cut := f.earlier.indexOf(kept.first())
	dropped := f.earlier[cut]
	// A batch can only go as a whole. If 0-99 is followed by 98-101 and 102-103, dropping 98-101 costs fewer records.
	lostBefore := kept.first() - dropped.First
	lostOtherwise := kept[kept.indexOf(min(oldEnd, kept.end())-1)].Last + 1 - kept.first()
	isOfFormerLeader := kept[0].epoch < dropped.epoch
	if lostBefore > lostOtherwise || isOfFormerLeader || len(f.found) == mostOverlaps {
		return false
	}
	for len(f.found) > 0 && f.found[len(f.found)-1].position >= dropped.position {
		f.found = f.found[:len(f.found)-1]
	}
	f.found = append(f.found, overlap{position: dropped.position, endPosition: kept[0].position, resumesAt: kept.first()})
	if lostBefore > 0 {
		cut = 0 // the gap ends the earlier series
	}
	f.earlier = append(f.earlier[:cut], kept...)
	return true
}
