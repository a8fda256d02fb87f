package cluster

import (
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file encodes KRaft metadata records for kafsck rebuild-metadata, which replaces a lost metadata log.

// batchSize is the size at which a batch is complete. Controllers accept batches of
// up to 8 MiB (KafkaRaftClient.MAX_BATCH_SIZE_BYTES).
const batchSize = 1 << 20

// AppendRecords appends batches with these records, as a controller writes them to
// its log. The first record gets offset; the result includes the offset after
// the last.
func AppendRecords(dst []byte, offset int64, epoch int32, timestamp int64, records []Record) ([]byte, int64) {
	for len(records) > 0 {
		b := newBatch(offset, epoch, timestamp)
		var content, value []byte
		for len(records) > 0 && len(content) < batchSize {
			value = topics.AppendFramed(value[:0], &records[0])
			content = recordbatch.AppendRecord(content, &b, &recordbatch.Record{Offset: offset, Timestamp: timestamp, Value: value, HasValue: true})
			records = records[1:]
			offset++
		}
		b.Count = int32(offset - b.Offset)
		b.LastOffsetDelta = b.Count - 1
		dst = recordbatch.AppendBatch(dst, &b, content)
	}
	return dst, offset
}

func newBatch(offset int64, epoch int32, timestamp int64) recordbatch.Batch {
	return recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: epoch, BaseTimestamp: timestamp, MaxTimestamp: timestamp,
		ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
}

// AppendCheckpoint appends a KRaft checkpoint with these records: a batch with a
// SnapshotHeader, the records, a batch with a SnapshotFooter. epoch is the one in
// the checkpoint's name. A bootstrap.checkpoint has the same format.
func AppendCheckpoint(dst []byte, epoch int32, timestamp int64, records []Record) []byte {
	header := message.Named(message.Common(), "SnapshotHeaderRecord").New(0)
	header.Get("lastContainedLogTimestamp").Int = timestamp
	footer := message.Named(message.Common(), "SnapshotFooterRecord").New(0)
	dst = appendControl(dst, 0, epoch, timestamp, recordbatch.ControlSnapshotHeader, &header)
	dst, end := AppendRecords(dst, 1, epoch, timestamp, records)
	return appendControl(dst, end, epoch, timestamp, recordbatch.ControlSnapshotFooter, &footer)
}

// appendControl appends a batch with one control record.
func appendControl(dst []byte, offset int64, epoch int32, timestamp int64, kind recordbatch.ControlType, m *message.Message) []byte {
	b := newBatch(offset, epoch, timestamp)
	b.Attributes, b.Count = recordbatch.ControlBatch, 1
	key := binary.BigEndian.AppendUint16([]byte{0, 0}, uint16(kind)) // the key's version (0), then the type
	return recordbatch.AppendBatch(dst, &b, recordbatch.AppendRecord(nil, &b, &recordbatch.Record{
		Offset: offset, Timestamp: timestamp, Key: key, HasKey: true, Value: m.Append(nil), HasValue: true,
	}))
}
