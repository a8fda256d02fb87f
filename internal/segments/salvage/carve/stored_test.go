package carve

import (
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// archive returns the batches of a topic that stores segments.
func (d *disk) archive(size int) (log [][]byte) {
	inner := int64(0)
	for offset, total := int64(0), 0; total < size; offset += 3 {
		var stored []byte
		for len(stored) < 3000 {
			stored = batchtest.NewBatch(inner, 1_700_000_000_000, batchtest.KV("k", string(batchtest.Noise(d.rng.Uint64(), 300)))).Append(stored)
			inner++
		}
		b := batchtest.NewBatch(offset, 1_700_000_000_000+offset, batchtest.KV("a", "b"), batchtest.KV("segment", string(stored)), batchtest.KV("a", "c")).Encode()
		log = append(log, b)
		total += len(b)
	}
	return log
}

// Batches inside records are not reported as partitions, even if the file
// system stored the batch around them in two pieces.
func TestFindNoStoredSegments(t *testing.T) {
	for seed := range uint64(25) {
		d := &disk{rng: rand.New(rand.NewPCG(11, seed))}
		d.logs = append(d.logs, d.archive(300_000), d.archive(200_000))
		d.write(0, false)
		own := make(map[string]bool)
		for _, log := range d.logs {
			for _, b := range log {
				own[string(b)] = true
			}
		}
		found := find(t, d.image)
		for _, p := range found {
			for _, b := range d.found(t, &p) {
				if !own[string(b)] {
					t.Fatalf("seed %d: a batch of %d bytes is from a record", seed, len(b))
				}
			}
		}
		if len(found) != len(d.logs) {
			t.Errorf("seed %d: %d partitions", seed, len(found))
		}
	}
}
