package indexcheck

// This file decides whether a single index entry fits a batch of the log. Both the check of a whole index and the
// Probe, which tests only a few entries, use these rules. A batch's First and Last are its offsets.

// mayBeIndexedAs reports whether an .index of any Kafka release may have offset in an entry that points
// at this batch.
func (b *Batch) mayBeIndexedAs(offset int64) bool {
	return offset == b.First || b.endsAppend(offset)
}

// endsAppend reports whether an .index may have offset in an entry that points at an earlier
// batch. Kafka 2.0 to 4.0.0 index an append of several batches with its first position and its
// last offset. The cleaner takes the offset of the last record that it kept. AllowsAnyOffset means
// that this may be any offset of the batch, or that it is a v0 or v1 wrapper that wasn't decoded.
func (b *Batch) endsAppend(offset int64) bool {
	return offset == b.Last || b.AllowsAnyOffset && b.First <= offset && offset < b.Last
}

// confirmsTime reports whether an entry of a .timeindex is right, given that this is the first
// batch that doesn't end before its offset. largestBefore is the largest timestamp of the
// earlier batches.
func (b *Batch) confirmsTime(offset, timestamp, largestBefore int64) bool {
	if b.Magic < 2 {
		// A leader may index a later message of an append with the same timestamp.
		return timestamp == b.MaxTimestamp && timestamp >= largestBefore
	}
	return offset >= b.First && timestamp == b.MaxTimestamp && timestamp > largestBefore
}
