package logcheck

import "github.com/kafsck/kafsck/recordbatch"

// EmptyPlaceholder returns a placeholder without records, which is like the batches that the log cleaner leaves to
// keep the end of a log.
func EmptyPlaceholder(offset int64, epoch int32) []byte {
	return recordbatch.AppendBatch(nil, placeholderHeader(offset, epoch), nil)
}

// TombstonePlaceholder returns a placeholder for __transaction_state. It has one record that changes nothing: a
// tombstone for the empty transactional id, which Kafka refuses to every producer.
func TombstonePlaceholder(offset int64, epoch int32) []byte {
	b := placeholderHeader(offset, epoch)
	b.Count = 1
	emptyID := []byte{0, 0, 0, 0} // TransactionLogKey: version 0, and a string of length 0
	tombstone := recordbatch.Record{Offset: offset, Timestamp: -1, Key: emptyID, HasKey: true}
	return recordbatch.AppendBatch(nil, b, recordbatch.AppendRecord(nil, b, &tombstone))
}

func placeholderHeader(offset int64, epoch int32) *recordbatch.Batch {
	return &recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: epoch, BaseTimestamp: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
}

// tombstoneHeader is the header of a TombstonePlaceholder. The checksum covers neither the offset nor the leader
// epoch, so all of these placeholders have the same checksum, which identifies them.
var tombstoneHeader = func() (b recordbatch.Batch) {
	recordbatch.ParseHeader(&b, TombstonePlaceholder(0, 0), 0)
	return b
}()

// IsPlaceholder reports whether a batch is a placeholder of either form. It needs only the header.
func IsPlaceholder(b *recordbatch.Batch) bool {
	if b.MaxTimestamp != -1 { // the empty batches of the cleaner keep their timestamp
		return false
	}
	hasTombstone := b.CRC == tombstoneHeader.CRC && b.Size == tombstoneHeader.Size
	return IsEmptyPlaceholder(b) || hasTombstone
}

// IsEmptyPlaceholder reports whether a batch is an EmptyPlaceholder.
func IsEmptyPlaceholder(b *recordbatch.Batch) bool {
	return b.Count == 0 && b.LastOffsetDelta == 0 && b.ProducerID == -1 && b.MaxTimestamp == -1 && b.Attributes == 0
}

// MarkerSize is the size of a batch with a commit or abort marker.
const MarkerSize = 78

// SubstitutesLostData reports whether a repair wrote a batch at the end of a lost range. It is then either a placeholder,
// or a transaction marker that replaces a lost one. It needs only the header.
//
// kafsck's markers are recognised by a record timestamp one millisecond after the batch's base timestamp. In a
// broker's marker the two are equal, except with LogAppendTime.
func SubstitutesLostData(b *recordbatch.Batch) bool {
	if b.IsControl() {
		stampedOnAppend := b.TimestampType() == recordbatch.LogAppendTime
		return b.Size == MarkerSize && b.BaseTimestamp == b.MaxTimestamp-1 && !stampedOnAppend
	}
	return IsPlaceholder(b)
}
