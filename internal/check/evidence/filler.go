package evidence

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafkaversion"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// A filler is the batch that takes the last offset of an accepted loss, so that the log keeps
// its end and no offset is used twice. It normally has no records, like the batches that the log
// cleaner leaves for the same purpose.
//
// That doesn't work in __transaction_state. Before Kafka 4, the transaction coordinator advances
// its offset only when it reads a record (TransactionStateManager.loadTransactionMetadata). A read
// never crosses the end of a segment, so the coordinator reads an empty batch at the end of any
// segment again and again. Followers roll their segments independently, so no position in that log
// is safe. The filler there has one record that changes nothing: a tombstone for the empty
// transactional id, which Kafka refuses to every producer.

// Filler returns the filler for a partition directory with this name.
func Filler(directory string, offset int64, epoch int32) []byte {
	b := recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: epoch, BaseTimestamp: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
	if !needsRecordInFiller(directory) {
		return recordbatch.AppendBatch(nil, &b, nil)
	}
	b.Count = 1
	emptyID := []byte{0, 0, 0, 0} // TransactionLogKey: version 0, and a string of length 0
	tombstone := recordbatch.Record{Offset: offset, Timestamp: -1, Key: emptyID, HasKey: true}
	return recordbatch.AppendBatch(nil, &b, recordbatch.AppendRecord(nil, &b, &tombstone))
}

func needsRecordInFiller(directory string) bool {
	return topics.ForDirectory(directory) == topics.TransactionState
}

// tombstoneFiller is the header of a filler with a record. The checksum covers neither the
// offset nor the leader epoch, so all of these fillers have the same one.
var tombstoneFiller = func() (b recordbatch.Batch) {
	recordbatch.ParseHeader(&b, Filler(topics.TransactionState.String()+"-0", 0, 0), 0)
	return b
}()

// IsFiller reports whether a batch is a filler of either form. It needs only the header.
func IsFiller(b *recordbatch.Batch) bool {
	if b.MaxTimestamp != -1 { // the empty batches of the cleaner keep their timestamp
		return false
	}
	return isEmptyFiller(b) || b.CRC == tombstoneFiller.CRC && b.Size == tombstoneFiller.Size
}

func isEmptyFiller(b *recordbatch.Batch) bool {
	return b.Count == 0 && b.LastOffsetDelta == 0 && b.ProducerID == -1 && b.MaxTimestamp == -1 && b.Attributes == 0
}

// IsUnsafeFiller reports whether a batch is an empty filler in a log that must have none. Earlier
// versions of kafsck wrote those, so code that copies one must write a Filler in its place.
func IsUnsafeFiller(directory string, b *recordbatch.Batch) bool {
	return isEmptyFiller(b) && needsRecordInFiller(directory)
}

// mayHangOnEmptyBatch reports whether a broker may run a release before Kafka 4. named is the release
// that the user gave, and metadataLevel the cluster's metadata.version; each is zero if unknown.
func mayHangOnEmptyBatch(named kafkaversion.Version, metadataLevel int16) bool {
	if named != (kafkaversion.Version{}) {
		return named.Before(4)
	}
	return metadataLevel <= kafkaversion.Version{3, 9}.MetadataLevel()
}

// unsafeFillers reports the segments at whose end the transaction coordinator hangs.
func (a *stateBuilder) unsafeFillers() {
	var metadataLevel int16
	if c := a.dir.Cluster; c != nil {
		metadataLevel = c.Features[kafkaversion.MetadataVersion]
	}
	loaded := !a.p.Dir.Marker.SetAside() && needsRecordInFiller(a.p.Dir.String())
	if !loaded || !mayHangOnEmptyBatch(a.dir.setup.Version, metadataLevel) {
		return
	}
	for _, log := range a.p.Logs() {
		end := a.Ends[log.File.BaseOffset]
		if !end.emptyFiller {
			continue
		}
		f := finding.At(finding.CoordinatorHangs, log.Path)
		f.Position, f.EndPosition = end.Position-recordbatch.HeaderSize, end.Position
		f.Message = fmt.Sprintf("the segment ends with an empty batch at offset %d, which an earlier repair wrote", end.Next-1)
		f.Broker = "before Kafka 4, the transaction coordinator never finishes loading this partition, and its transactional producers time out"
		a.Findings = append(a.Findings, f)
	}
}
