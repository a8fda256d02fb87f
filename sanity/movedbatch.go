package sanity

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
)

// No checksum covers the base offset of a batch, and in a compacted log its neighbours don't confirm it either. Suppose
// that the log has the batches 10-14, 22-24 and 30-34, and that the index entry for the second one says 20. Then either
// the entry is wrong, or the batch belongs at 18-20. The finding names both, because a rebuild of the index would remove
// the only sign of a wrong batch.

// nameMovedBatches adds the batch that may be wrong instead to the findings about single entries of the segment's
// indexes.
func (s *segmentCheck) nameMovedBatches(findings []finding.Finding) {
	var doubtful []*finding.Finding
	for i := range findings {
		if f := &findings[i]; isAboutOneOffset(f) {
			doubtful = append(doubtful, f)
		}
	}
	if len(doubtful) == 0 || s.walk == nil {
		return
	}
	for batch := range s.walk.Movables() {
		for _, f := range doubtful {
			if f.Detail.BatchPosition == nil && wouldFitIfMoved(&batch, f) {
				f.Detail.BatchPosition = new(batch.Position)
				f.Message += fmt.Sprintf("; the log has gaps, so the batch at position %d may have wrong offsets instead", batch.Position)
			}
		}
	}
}

// isAboutOneOffset reports whether a finding says that the offset of a single index entry doesn't fit the log.
func isAboutOneOffset(f *finding.Finding) bool {
	switch f.Code {
	case finding.IndexOffsetMismatch, finding.IndexOffsetOutOfRange,
		finding.TimeIndexMismatch, finding.TimeIndexOffsetOutOfRange, finding.TimeIndexNotIncreasing:
		return f.Count() == 1 && f.Detail.EntryOffset != nil
	case finding.TxnIndexMismatch:
		return f.Count() == 1 && f.Detail.ProducerID != nil
	}
	return false
}

// wouldFitIfMoved reports whether an index entry may be right for a batch in another place between its neighbours.
func wouldFitIfMoved(batch *logcheck.Movable, f *finding.Finding) bool {
	entry := &f.Detail
	if f.Code == finding.TxnIndexMismatch { // the finding reaches from the transaction's first offset to its marker
		isNear := batch.Room.Has(f.Offset) || batch.Room.Has(f.LastOffset)
		return isNear && batch.ProducerID == *entry.ProducerID
	}
	offset := *entry.EntryOffset
	if entry.EntryTimestamp != nil { // such an entry may have any offset of its batch
		return *entry.EntryTimestamp == batch.MaxTimestamp && batch.Room.Has(offset) && !batch.Has(offset)
	}
	// An entry has the first offset of the batch at its position, or the last offset of that batch or of a later one.
	position := int64(*entry.EntryPosition)
	mayBeFirst := position == batch.Position && batch.MayBeginAt(offset)
	mayBeLast := position <= batch.Position && batch.MayEndAt(offset)
	return mayBeFirst || mayBeLast
}
