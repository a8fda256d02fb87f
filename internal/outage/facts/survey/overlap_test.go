package survey

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhenALogRepeatsABatchOfTheNextSegment(t *testing.T) {
	x, y, z := batchtest.KV("x", "1"), batchtest.KV("y", "1"), batchtest.KV("z", "1")
	compacted := func(offset int64) batchtest.Batch {
		b := batchtest.NewBatch(offset, 1, x)
		b.LastOffsetDelta = 1
		return b
	}
	next := string(batchtest.NewBatch(2, 1, x, y).Encode()) + string(batchtest.NewBatch(4, 1, x, y).Encode())
	for name, c := range map[string]struct {
		batch batchtest.Batch
		want  bool
	}{
		"its first batch":        {batchtest.NewBatch(2, 1, x, y), true},
		"a later one, compacted": {compacted(4), true},
		"other records":          {batchtest.NewBatch(2, 1, x, z), false},
		"another first offset":   {compacted(3), false},
		"another last offset":    {batchtest.NewBatch(2, 1, x), false},
		"past its end":           {compacted(6), false},
		"a batch of its own":     {compacted(0), false},
	} {
		r := newSite(t, "ab|c", write(logAt(0, 0), string(c.batch.Encode())), write(logAt(0, 2), next)).partition().OnBroker(0)
		s := inventoryBuilder{Replica: r}
		if got := s.repeatsNext(r.Logs[0], 0); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
		if s.repeatsNext(r.Logs[2], 0) {
			t.Errorf("%s: the newest segment repeats itself", name)
		}
	}
}
