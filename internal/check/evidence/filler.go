package evidence

import "github.com/kafsck/kafsck/recordbatch"

// Filler returns the batch that takes the last offset of an accepted loss, so that the
// log keeps its end and no offset is used twice. It has no records, like the batches
// that the log cleaner leaves for the same purpose.
func Filler(offset int64, epoch int32) []byte {
	return recordbatch.AppendBatch(nil, &recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: epoch, BaseTimestamp: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}, nil)
}

// IsFiller reports whether Filler made a batch. Those of the cleaner keep their timestamp.
func IsFiller(b *recordbatch.Batch) bool {
	return b.Count == 0 && b.LastOffsetDelta == 0 && b.ProducerID == -1 && b.MaxTimestamp == -1 && b.Attributes == 0
}
