package merge

import (
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
)

// A repair assembles a replica's log from the copies of the partition: the replica itself, the
// other replicas, and backups. This file has the resulting plan. The compacted part normally comes
// from a single copy, the base, because mixing differently compacted copies can bring back deleted
// keys.

// Target describes the log that one replica, Copy, must have after a repair, and the segments that
// have to change.
type Target struct {
	Copy *verdict.Copy
	// BaseCopy is the copy that supplies the compacted part from BaseFrom on. BaseFrom is normally 0, and Head nil. But
	// if BaseCopy has a hole at 400 to 499, all offsets below 500 may come from Head, a copy that is compacted further.
	// BaseFrom is then 500.
	BaseCopy, Head *verdict.Copy
	BaseFrom       int64
	// Pieces are the whole repaired log, in order. End is the offset after the last piece.
	Pieces []Piece
	End    int64
	// DropFrom is the offset from which the replica's own batches are dropped, or math.MaxInt64 if none are. It is
	// normally Copy.DivergesAt, where that copy leaves the partition's leader epoch history.
	DropFrom int64
	// Writes are the segments to write, and Removes the base offsets of the segments to remove
	// first.
	Writes  []Segment
	Removes []int64
	// Omitted is the lost beginning of the log, for which there are neither pieces nor segments.
	Omitted offsets.Spans
	// OmittedEnd is the same for a lost end. It begins at End.
	OmittedEnd offsets.Spans
	// lowestBase is the lowest base offset that a segment of the repaired log may have.
	lowestBase int64

	// Restored are the offsets that the replica gets back, Dropped are its diverged records that are
	// removed, and Lost are the offsets that are given up.
	Restored, Dropped, Lost offsets.Spans
	// OnlyInOtherCompactedParts are offsets that the repaired log lacks, because other copies have them only in their compacted parts,
	// which aren't mixed with the base's. The merge then tries another base, fills them anyway if the operator
	// chose the base, or moves them to Lost.
	OnlyInOtherCompactedParts offsets.Spans
	// Unconfirmed are offsets that come from UnconfirmedCopy, although a later leader may have
	// replaced their records.
	Unconfirmed     offsets.Spans
	UnconfirmedCopy *verdict.Copy
}

// Piece is a range of offsets whose batches come from one segment of one copy.
type Piece struct {
	offsets.Span
	// Source is nil for a hole: no copy has these offsets.
	Source  *verdict.Copy
	Segment *inventory.Segment
	Healed  bool // the batches are damaged, but can be corrected
}

// Changes reports whether a log of the replica has to change.
func (t *Target) Changes() bool {
	return len(t.Writes)+len(t.Removes)+len(t.Omitted)+len(t.OmittedEnd) > 0
}

// EndOfLoss returns the offset after the last piece, or after the lost end that the log omits.
func (t *Target) EndOfLoss() int64 { return max(t.End, t.OmittedEnd.End()) }

// Start returns the base offset of the first segment after the repair.
func (t *Target) Start() int64 {
	start := t.End
	for _, s := range t.remainingOwnSegments() {
		start = min(start, s.Base)
	}
	for _, s := range t.Writes {
		start = min(start, s.Base)
	}
	return start
}

// KeepsTail reports whether the replica keeps diverged records, which the broker truncates later if the next leader
// doesn't have them.
func (t *Target) KeepsTail() bool { return t.DropFrom > t.Copy.DivergesAt }

// CleanerOffset returns the offset for cleaner-offset-checkpoint. It must not be too high, because
// below it the cleaner drops tombstones without removing the records that they delete.
func (t *Target) CleanerOffset() int64 {
	offset, lowered := t.cleanedThroughout()
	if lowered {
		// Subtracting 1 moves the offset off a segment boundary, where the cleaner always stops. That tells a
		// later run of kafsck that the offset was lowered, and that parts of the log are compacted further.
		return max(0, offset-1)
	}
	return offset
}

// cleanedThroughout returns the offset below which every piece is compacted, and whether pieces of other copies
// have lowered it. For example, if the base is compacted up to 900, but offsets 400 to 499 come from a copy that
// is only compacted up to 300, the result is 400.
func (t *Target) cleanedThroughout() (offset int64, lowered bool) {
	ofBase := min(t.BaseCopy.CleanerOffset, t.BaseCopy.DivergesAt, t.End)
	offset = ofBase
	for _, p := range t.Between(0, ofBase) {
		if p.Source != nil && p.Source != t.BaseCopy {
			offset = min(offset, max(p.First, p.Source.CleanerOffset))
		}
	}
	return offset, offset < ofBase
}

// SourceOf returns the copy whose batch or gap the target has at an offset.
func (t *Target) SourceOf(offset int64) *verdict.Copy {
	if offset < t.BaseFrom {
		return t.Head
	}
	pieces := t.Between(offset, offset+1)
	if len(pieces) == 0 || pieces[0].Source == nil {
		return t.BaseCopy
	}
	return pieces[0].Source
}

// Between returns the pieces from one offset up to, but not including, another.
func (t *Target) Between(from, to int64) (pieces []Piece) {
	i := sort.Search(len(t.Pieces), func(i int) bool { return t.Pieces[i].Last >= from })
	for ; i < len(t.Pieces) && t.Pieces[i].First < to && from < to; i++ {
		p := t.Pieces[i]
		p.First = max(p.First, from)
		p.Last = min(p.Last, to-1)
		pieces = append(pieces, p)
	}
	return pieces
}
