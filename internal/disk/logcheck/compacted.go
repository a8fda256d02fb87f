package logcheck

import "github.com/kafsck/kafsck/recordbatch"

// Compacted reports whether the header of a batch proves that the log cleaner has rewritten it: it lacks records, or
// has a delete horizon. A batch that the cleaner has copied unchanged shows nothing, and neither does the header of
// a v0 or v1 message.
func Compacted(b *recordbatch.Batch) bool {
	_, hasHorizon := b.DeleteHorizonMs()
	return hasHorizon || LacksRecords(b)
}

// IsComplete reports whether a header has the format v2, a record for each of its offsets, and no delete horizon.
func IsComplete(b *recordbatch.Batch) bool {
	return !b.IsLegacy() && b.Count > 0 && b.Count-1 == b.LastOffsetDelta && !b.Attributes.HasDeleteHorizon()
}

// LacksRecords reports whether the log cleaner has removed records from a batch, which then has fewer records than
// offsets. A placeholder never had a record.
func LacksRecords(b *recordbatch.Batch) bool {
	return !b.IsLegacy() && b.Count <= b.LastOffsetDelta && !IsPlaceholder(b)
}

// RecordsFrom counts the records of a batch from an offset inside it on. It only decodes a batch whose header doesn't
// show that. If the records aren't available, each offset counts as one.
func RecordsFrom(b *recordbatch.Batch, offset int64, decoder *recordbatch.Decoder) (records int64) {
	offsets := b.LastOffset() + 1 - offset
	if IsComplete(b) {
		return offsets
	}
	if b.Data == nil { // only its header was read, or it is too large to be in memory
		return offsets
	}
	for decoder.Reset(b); decoder.Next(); {
		if decoder.Record().Offset >= offset {
			records++
		}
	}
	if decoder.Err() != nil {
		return offsets
	}
	return records
}
