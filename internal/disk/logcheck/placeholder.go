package logcheck

import "github.com/kafsck/kafsck/recordbatch"

// NoTimestamp is the timestamp of a batch that has none.
const NoTimestamp = -1

// EmptyPlaceholder returns a placeholder without records, which is like the batches that the log cleaner leaves to
// keep the end of a log. timestamp is that of the batch before it, or NoTimestamp.
func EmptyPlaceholder(offset int64, epoch int32, timestamp int64) []byte {
	return recordbatch.AppendBatch(nil, placeholderHeader(offset, epoch, timestamp), nil)
}

// TombstonePlaceholder returns a placeholder for __transaction_state. It has one record that changes nothing: a
// tombstone for the empty transactional id, which Kafka refuses to every producer.
func TombstonePlaceholder(offset int64, epoch int32, timestamp int64) []byte {
	b := placeholderHeader(offset, epoch, timestamp)
	b.Count = 1
	emptyID := []byte{0, 0, 0, 0} // TransactionLogKey: version 0, and a string of length 0
	tombstone := recordbatch.Record{Offset: offset, Timestamp: b.MaxTimestamp, Key: emptyID, HasKey: true}
	return recordbatch.AppendBatch(nil, b, recordbatch.AppendRecord(nil, b, &tombstone))
}

func placeholderHeader(offset int64, epoch int32, timestamp int64) *recordbatch.Batch {
	b := &recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: epoch, BaseTimestamp: NoTimestamp, MaxTimestamp: NoTimestamp,
		ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
	if timestamp > 0 {
		b.BaseTimestamp = timestamp - int64(InPlaceOfLoss)
		b.MaxTimestamp = timestamp
	}
	return b
}

// A Label is the number of milliseconds by which the base timestamp of a batch is before its largest one, which is how kafsck
// marks the batches that it makes. In a broker's batch of one record the two are equal, except with LogAppendTime. In a batch
// that the log cleaner has emptied, the base timestamp is −1.
type Label int64

// The labels.
const (
	// InPlaceOfLoss is for a batch that takes an offset which the repair has given up.
	InPlaceOfLoss Label = 1
	// Appended is for a marker after the end of a log that isn't known to have lost any offset.
	Appended Label = 2
)

func hasLabel(b *recordbatch.Batch, label Label) bool {
	return b.BaseTimestamp >= 0 && b.BaseTimestamp == b.MaxTimestamp-int64(label) && b.TimestampType() == recordbatch.CreateTime
}

// IsPlaceholder reports whether a batch is a placeholder of either form. It needs only the header.
func IsPlaceholder(b *recordbatch.Batch) bool {
	return b.ProducerID == -1 && hasPlaceholderFields(b) // short enough to be inlined, because it runs for every batch
}

func hasPlaceholderFields(b *recordbatch.Batch) bool {
	if b.MaxTimestamp != NoTimestamp && !hasLabel(b, InPlaceOfLoss) {
		return false
	}
	if b.LastOffsetDelta != 0 || b.Attributes != 0 || b.IsLegacy() {
		return false
	}
	return b.Count == 0 || hasPlaceholderTombstone(b)
}

// tombstoneSize is the size of a TombstonePlaceholder.
var tombstoneSize = int64(len(TombstonePlaceholder(0, 0, NoTimestamp)))

// hasPlaceholderTombstone identifies the record by the checksum, which covers neither the offset nor the leader epoch.
func hasPlaceholderTombstone(b *recordbatch.Batch) bool {
	if b.Size != tombstoneSize {
		return false
	}
	var placeholder recordbatch.Batch
	recordbatch.ParseHeader(&placeholder, TombstonePlaceholder(0, 0, b.MaxTimestamp), 0)
	return b.CRC == placeholder.CRC
}

// IsEmptyPlaceholder reports whether a batch is an EmptyPlaceholder.
func IsEmptyPlaceholder(b *recordbatch.Batch) bool { return b.Count == 0 && IsPlaceholder(b) }

// MarkerSize is the size of a batch with a commit or abort marker.
const MarkerSize = 78

// SubstitutesLostData reports whether a repair wrote a batch at the end of a lost range. It is then either a placeholder,
// or a transaction marker that replaces a lost one. It needs only the header.
func SubstitutesLostData(b *recordbatch.Batch) bool {
	if b.IsControl() {
		return b.Size == MarkerSize && hasLabel(b, InPlaceOfLoss) || IsAppendedMarker(b)
	}
	return IsPlaceholder(b)
}

// IsAppendedMarker reports whether a repair wrote a marker without giving up any offset. It SubstitutesLostData too, because a
// backup may yet show that the log was longer, but it is no sign of a loss.
func IsAppendedMarker(b *recordbatch.Batch) bool {
	return b.IsControl() && b.Size == MarkerSize && hasLabel(b, Appended)
}
