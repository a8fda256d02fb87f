package logcheck

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestCompacted(t *testing.T) {
	full := batchtest.NewBatch(10, 1000, batchtest.KV("a", "1"), batchtest.KV("b", "2"))
	header := func(data []byte) *recordbatch.Batch {
		b := new(recordbatch.Batch)
		recordbatch.ParseHeader(b, data, 0)
		return b
	}
	for name, c := range map[string]struct {
		batch                   *recordbatch.Batch
		compacted, lacksRecords bool
	}{
		"all records":           {header(full.Encode()), false, false},
		"a delete horizon":      {header(full.WithDeleteHorizon(5000).Encode()), true, false},
		"one of two records":    {&recordbatch.Batch{Magic: 2, LastOffsetDelta: 1, Count: 1}, true, true},
		"emptied":               {&recordbatch.Batch{Magic: 2, MaxTimestamp: 1000, ProducerID: 7}, true, true},
		"an empty placeholder":  {header(EmptyPlaceholder(10, 0, 1000)), false, false},
		"a tombstone in a gap":  {header(TombstonePlaceholder(10, 0, 1000)), false, false},
		"a message of format 1": {&recordbatch.Batch{Magic: 1, Count: -1}, false, false},
	} {
		if Compacted(c.batch) != c.compacted || LacksRecords(c.batch) != c.lacksRecords {
			t.Errorf("%s: compacted %t, lacks records %t", name, Compacted(c.batch), LacksRecords(c.batch))
		}
	}
}
