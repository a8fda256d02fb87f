package zoo

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// loadExhibits returns partitions that Kafka refuses although every checksum is
// right (TestFailureNamesItsCause compares with the model, whose parity tests
// compare with the real loader).
func loadExhibits() []Exhibit {
	fails := func(name string, entries ...batchtest.Entry) Exhibit {
		position := int64(0)
		for _, e := range entries[:len(entries)-1] {
			position += int64(len(e.(batchtest.Batch).Encode()))
		}
		return Exhibit{Code: finding.LoadFails, Name: name, Tree: Built(Of(entries...), nil), File: Seg0 + ".log",
			Position: position, Slot: -1, Severity: finding.Error, Quiet: true}
	}
	open := KV(0).WithProducer(5, 0, 0).WithAttributes(batchtest.AttrTransactional)
	return []Exhibit{
		fails("plain batch in a transaction", open, KV(1).WithProducer(5, 0, 1)),
		fails("plain batch in a transaction, later", open, KV(1), KV(2).WithProducer(5, 0, 1)),
		fails("marker of an unknown type", KV(0), batchtest.ControlBatch(1, At, batchtest.ControlRecord(77, make([]byte, 6))).WithProducer(9, 0, -1)),
	}
}
