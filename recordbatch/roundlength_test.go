package recordbatch_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The search after damage skips runs of zeros, which must not include the low bytes of a length.
func TestSearchFindsABatchWhoseLengthEndsInZeros(t *testing.T) {
	withValue := func(size int) []byte {
		segment := batchtest.NewSegment(0)
		segment.Add(batchtest.NewBatch(0, 1, batchtest.Record{Value: make([]byte, size)}))
		return segment.Data
	}
	garbage := bytes.Repeat([]byte{0xff}, 100)
	for _, length := range []int{1 << 8, 1 << 16, 1 << 24} {
		excess := len(withValue(length)) - recordbatch.LogOverhead - length
		log := slices.Concat(garbage, withValue(length-excess))
		var sizes []int64
		for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
			if err == nil {
				sizes = append(sizes, b.Size)
			}
		}
		if want := []int64{int64(length) + recordbatch.LogOverhead}; !slices.Equal(sizes, want) {
			t.Errorf("found batches of %v bytes, want %v", sizes, want)
		}
	}
}
