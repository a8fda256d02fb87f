package rebuild

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichBatchesAreAbortMarkers(t *testing.T) {
	marker := func(producer int64, commit bool) batchtest.Batch {
		return batchtest.Marker(0, 1000, producer, 0, commit, 0)
	}
	const keyOfAnAbort = "\x00\x00\x00\x00"
	lookalike := batchtest.NewBatch(0, 1000, batchtest.KV(keyOfAnAbort, "\x00\x00\x00\x00\x00\x00"))
	emptied := batchtest.EmptyBatch(0, 0, 1000).WithAttributes(batchtest.AttrTransactional | batchtest.AttrControl)
	for _, c := range []struct {
		name  string
		batch batchtest.Batch
		want  bool
	}{
		{"an abort of the first producer", marker(0, false), true},
		{"a commit", marker(1, true), false},
		{"an abort without a producer", marker(-1, false), false},
		{"a marker that compaction has emptied", emptied.WithProducer(1, 0, -1), false},
		{"a record with the key of an abort", lookalike.WithProducer(1, 0, 0), false},
	} {
		log := c.batch.Encode()
		for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
			if err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			if got := isAbortMarker(b, new(recordbatch.Decoder)); got != c.want {
				t.Errorf("%s: got %t", c.name, got)
			}
		}
	}
}
