package evidence

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafkaversion"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// When a repair gives up a range of lost offsets, it writes a placeholder: a batch at the last offset of that
// range. The log thus keeps its end, and no offset is used twice. A placeholder normally has no records, like
// the batches that the log cleaner leaves for the same purpose.
//
// That doesn't work in __transaction_state. Before Kafka 4, the transaction coordinator advances
// its offset only when it reads a record (TransactionStateManager.loadTransactionMetadata). A read
// never crosses the end of a segment, so the coordinator reads an empty batch at the end of any
// segment again and again. Followers roll their segments independently, so no position in that log
// is safe. The placeholder there has one record that changes nothing: a tombstone for the empty
// transactional id, which Kafka refuses to every producer.

// Placeholder returns the placeholder for a partition directory with this name.
func Placeholder(directory string, offset int64, epoch int32) []byte {
	b := recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: epoch, BaseTimestamp: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
	if !needsRecordInPlaceholder(directory) {
		return recordbatch.AppendBatch(nil, &b, nil)
	}
	b.Count = 1
	emptyID := []byte{0, 0, 0, 0} // TransactionLogKey: version 0, and a string of length 0
	tombstone := recordbatch.Record{Offset: offset, Timestamp: -1, Key: emptyID, HasKey: true}
	return recordbatch.AppendBatch(nil, &b, recordbatch.AppendRecord(nil, &b, &tombstone))
}

func needsRecordInPlaceholder(directory string) bool {
	return topics.ForDirectory(directory) == topics.TransactionState
}

// tombstonePlaceholder is the header of a placeholder with a record. The checksum covers neither the
// offset nor the leader epoch, so all of these placeholders have the same checksum, which identifies them.
var tombstonePlaceholder = func() (b recordbatch.Batch) {
	recordbatch.ParseHeader(&b, Placeholder(topics.TransactionState.String()+"-0", 0, 0), 0)
	return b
}()

// IsPlaceholder reports whether a batch is a placeholder of either form. It needs only the header.
func IsPlaceholder(b *recordbatch.Batch) bool {
	if b.MaxTimestamp != -1 { // the empty batches of the cleaner keep their timestamp
		return false
	}
	hasTombstone := b.CRC == tombstonePlaceholder.CRC && b.Size == tombstonePlaceholder.Size
	return isEmptyPlaceholder(b) || hasTombstone
}

func isEmptyPlaceholder(b *recordbatch.Batch) bool {
	return b.Count == 0 && b.LastOffsetDelta == 0 && b.ProducerID == -1 && b.MaxTimestamp == -1 && b.Attributes == 0
}

// IsUnsafePlaceholder reports whether a batch is an empty placeholder in a log that must have none. Earlier
// versions of kafsck wrote those, so code that copies one must write a Placeholder in its place.
func IsUnsafePlaceholder(directory string, b *recordbatch.Batch) bool {
	return isEmptyPlaceholder(b) && needsRecordInPlaceholder(directory)
}

// mayHangOnEmptyBatch reports whether a broker may run a release before Kafka 4. named is the release
// that the user gave, and metadataLevel the cluster's metadata.version; each is zero if unknown.
func mayHangOnEmptyBatch(named kafkaversion.Version, metadataLevel int16) bool {
	if named != (kafkaversion.Version{}) {
		return named.Before(4)
	}
	// No broker can be older than the metadata.version, so only a level newer than 3.9 rules such releases
	// out.
	return metadataLevel <= kafkaversion.Version{3, 9}.MetadataLevel()
}

// reportCoordinatorHangs adds a finding for each segment of the partition at whose end the transaction coordinator
// hangs.
func (a *stateBuilder) reportCoordinatorHangs() {
	var metadataLevel int16
	if c := a.logDir.Cluster; c != nil {
		metadataLevel = c.Features[kafkaversion.MetadataVersion]
	}
	// No coordinator reads a -delete or -stray directory.
	loaded := !a.partition.ParsedName.Marker.IsDeleteOrStray() && needsRecordInPlaceholder(a.partition.ParsedName.String())
	if !loaded || !mayHangOnEmptyBatch(a.logDir.setup.Version, metadataLevel) {
		return
	}
	for _, log := range a.partition.Logs() {
		end := a.SegmentEnds[log.ParsedName.BaseOffset]
		if !end.emptyPlaceholder {
			continue
		}
		f := finding.At(finding.CoordinatorHangs, log.Path)
		f.Position, f.EndPosition = end.Position-recordbatch.HeaderSize, end.Position
		f.Message = fmt.Sprintf("the segment ends with an empty batch at offset %d, which an earlier repair wrote", end.NextOffset-1)
		f.Broker = "before Kafka 4, the transaction coordinator never finishes loading this partition, and its transactional producers time out"
		a.Findings = append(a.Findings, f)
	}
}
