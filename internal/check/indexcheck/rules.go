package indexcheck

// The rules for single entries. The checks of whole indexes and the Probe both use them.

// mayBeIndexedAs reports whether an .index of any Kafka release may have offset in an entry that points
// at this batch.
func (b *Batch) mayBeIndexedAs(offset int64) bool {
	return offset == b.First || b.endsAppend(offset)
}

// endsAppend reports whether an .index may have offset in an entry that points at an earlier
// batch. Kafka 2.0 to 4.0.0 index an append of several batches with its first position and its
// last offset. The cleaner takes the offset of the last record that it kept.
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
