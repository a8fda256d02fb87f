package indexcheck

// This file decides whether a single index entry fits a batch of the log. Both the check of a whole index and the
// Probe, which tests only a few entries, use these rules.

// mayBeIndexedAs reports whether an .index of any Kafka release may have offset in an entry that points
// at this batch. A compacted batch allows any offset, because the cleaner indexes the last record that it kept.
func (b *Batch) mayBeIndexedAs(offset int64) bool {
	return offset == b.FirstOffset || b.endsAppend(offset)
}

// endsAppend reports whether offset can be the last offset of an append that ends with this batch. An entry with
// such an offset may point at this batch or at an earlier one, because Kafka 2.0 to 4.0.0 index an append of several
// batches with its first position and its last offset. For example, if the batches 10-14 and 15-19 are appended
// together, the entry has offset 19 and the position of the batch 10-14.
func (b *Batch) endsAppend(offset int64) bool {
	if offset == b.LastOffset {
		return true
	}
	return b.AllowsAnyOffset && b.FirstOffset <= offset && offset < b.LastOffset
}

// confirmsTime reports whether an entry of a .timeindex is right, given that this is the first
// batch that doesn't end before its offset. largestBefore is the largest timestamp of the
// earlier batches. The entry must have this batch's largest timestamp, and no earlier batch may reach that.
func (b *Batch) confirmsTime(offset, timestamp, largestBefore int64) bool {
	if b.Magic < 2 {
		// In the formats v0 and v1, an earlier message may have the same timestamp, because a leader may index a
		// later message of an append.
		return timestamp == b.MaxTimestamp && timestamp >= largestBefore
	}
	return offset >= b.FirstOffset && timestamp == b.MaxTimestamp && timestamp > largestBefore
}
