package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestContentOfASingleRecord(t *testing.T) {
	change := func(f func(*batchtest.Batch)) step { return altered(0, f) }
	long := change(func(b *batchtest.Batch) { b.Records[0].Value = []byte("long enough for the fast path") })
	expect(t, "unknown attributes", "p", "batch-unknown-attributes", long, change(func(b *batchtest.Batch) { b.Attributes = 0x100 }))
	expect(t, "a wrong timestamp", "p", "batch-max-timestamp-mismatch", long, change(func(b *batchtest.Batch) { b.MaxTimestamp++ }))
	expect(t, "after the last offset", "p", "batch-last-offset-mismatch", long, change(func(b *batchtest.Batch) { b.Records[0].OffsetDelta = 1 }))
	expect(t, "before the base offset", "p", "record-offset-not-increasing", long, change(func(b *batchtest.Batch) { b.Records[0].OffsetDelta = -1 }))
	expect(t, "a negative last offset delta", "p", "batch-last-offset-mismatch", long, lastOffsetDelta(0, -1))
	expect(t, "a negative timestamp", "p", noAlarm, exchanged(0, batchtest.NewBatch(0, -5, batchtest.Record{})), change(func(b *batchtest.Batch) { b.MaxTimestamp = -5 }))
	expect(t, "stored as no timestamp", "p", noAlarm, exchanged(0, batchtest.NewBatch(0, -5, batchtest.Record{})), change(func(b *batchtest.Batch) { b.MaxTimestamp = -1 }))
	expect(t, "no record", "p", noAlarm, exchanged(0, batchtest.EmptyBatch(0, 0, zoo.At)))
}

func TestContentByDepth(t *testing.T) {
	tooMany := altered(0, func(b *batchtest.Batch) { b.Count = new(int32(2)) })
	expect(t, "a wrong count is reported once", "p", "there are 1|!covers only", tooMany)
	expect(t, "the header shows a wrong count", "p", "covers only|!there are 1", tooMany, atDepth(Checksums))
	expect(t, "the header shows a wrong last offset", "p", "batch-last-offset-mismatch", lastOffsetDelta(0, -1), atDepth(Checksums))
	expect(t, "markers are always decoded", "A-", noAlarm, atDepth(Checksums))
	expect(t, "zstd", "p", noAlarm, exchanged(0, zoo.KV(0).WithCodec(batchtest.Zstd, batchtest.Compression{Stored: true})), atDepth(Checksums))
	expect(t, "codec 5", "p", "batch-bad-codec", atDepth(Checksums), altered(0, func(b *batchtest.Batch) {
		b.Attributes = 5
		b.Payload = []byte{0}
	}))
}

func TestContentOfAWrapper(t *testing.T) {
	broken := batchtest.V1(0, zoo.At, nil, nil)
	broken.CRC = new(uint32(1))
	late := func(messages ...batchtest.Message) step {
		w := gzipWrapper(1, messages...)
		w.Inner = messages
		w.Timestamp = zoo.At + 9
		return exchanged(0, w)
	}
	expect(t, "intact", "p", noAlarm, asV1, exchanged(0, gzipWrapper(1, batchtest.V1(0, zoo.At, nil, nil))))
	expect(t, "two faults", "p", "batch-crc-mismatch|batch-max-timestamp-mismatch", asV1, late(broken))
	expect(t, "a v0 message has no timestamp", "p", "!timestamp-mismatch", asV1, late(batchtest.V0(0, nil, nil), batchtest.V1(1, zoo.At, nil, nil)))
}

func TestControlRecords(t *testing.T) {
	control := func(kind int16, value ...byte) step {
		return exchanged(0, batchtest.ControlBatch(0, zoo.At, batchtest.ControlRecord(kind, value)))
	}
	expect(t, "an incomplete leader change", "p", "control-malformed", control(batchtest.ControlLeaderChange, 0, 0))
	expect(t, "the index may know what a malformed marker was", "A-p", "control-malformed|!txnindex-",
		exchanged(1, batchtest.ControlBatch(1, zoo.At, batchtest.ControlRecord(0, []byte{0}))))
	expect(t, "incomplete voters", "p", "control-malformed", control(batchtest.ControlKRaftVoters, 0, 0))
	expect(t, "an unknown version", "p", noAlarm, control(batchtest.ControlSnapshotFooter, 0, 99, 0))
	expect(t, "an unknown type", "p", noAlarm, control(99, 0, 0))
	expect(t, "voters before 3.8", "p", "control-malformed", control(batchtest.ControlKRaftVoters, batchtest.KRaftVoters()...), readBy("3.7"))
	expect(t, "kraft.version before 3.8", "p", "control-malformed", readBy("3.7"), exchanged(0, batchtest.ControlBatch(0, zoo.At,
		batchtest.ControlRecord(batchtest.ControlKRaftVersion, batchtest.KRaftVersion(1)), batchtest.ControlRecord(99, nil))))
}
