package recordbatch_test

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Whatever bit of a batch is flipped, the short cut accepts only what the long way does.
func TestSingleAgreesWithNext(t *testing.T) {
	segment := batchtest.NewSegment(7)
	segment.Add(batchtest.NewBatch(7, 1000, batchtest.KV("key", "value")))
	var short, long recordbatch.Decoder
	accepted := 0
	for bit := range 8 * len(segment.Data) {
		data := bytes.Clone(segment.Data)
		data[bit/8] ^= 1 << (bit % 8)
		var b recordbatch.Batch
		recordbatch.ParseHeader(&b, data, 0)
		b.Data = data
		r := short.Single(&b)
		if r == nil {
			continue
		}
		accepted++
		if long.Reset(&b); !long.Next() || !reflect.DeepEqual(r, long.Record()) || long.Next() || long.Err() != nil {
			t.Errorf("bit %d: %+v, but %+v, %v", bit, r, long.Record(), long.Err())
		}
	}
	if accepted == 0 {
		t.Error("the short cut is never taken")
	}
}
