package compare

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// inRandomBatches writes a replica that has a record at each offset that compaction hasn't removed.
func inRandomBatches(t *testing.T, dice *rand.Rand, removed []bool) string {
	t.Helper()
	var batches []batchtest.Entry
	for base := 0; base < len(removed); {
		size := min(1+dice.IntN(5), len(removed)-base)
		b := values(int64(base), slices.Repeat([]string{"v"}, size)...)
		b.Records = slices.DeleteFunc(b.Records, func(r batchtest.Record) bool { return removed[base+int(r.OffsetDelta)] })
		batches = append(batches, b)
		base += size
	}
	return write(t, 0, nil, batches...)
}

func TestBatchBoundariesNeverMakeRecordsDiffer(t *testing.T) {
	for seed := range uint64(100) {
		dice := rand.New(rand.NewPCG(seed, 0))
		removed := make([]bool, 20)
		for offset := range removed {
			removed[offset] = dice.IntN(3) == 0
		}
		summary, ranges := compareDirs(t, inRandomBatches(t, dice, removed), inRandomBatches(t, dice, removed))
		if summary.FirstDifference >= 0 {
			t.Errorf("seed %d: %s", seed, rangesText(ranges))
		}
	}
}
