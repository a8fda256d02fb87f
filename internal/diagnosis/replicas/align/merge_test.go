package align

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOnlyAReplicaWithTheLastBatchShowsWhereTheLogEnds(t *testing.T) {
	logOf := func(lastValue string, after ...batchtest.Entry) string {
		s := batchtest.NewSegment(0, batchtest.NewBatch(0, 0, batchtest.KV("k", "a")), batchtest.NewBatch(1, 0, batchtest.KV("k", lastValue)))
		s.Add(after...)
		return writeReplica(t, []*batchtest.Segment{s}, 0)
	}
	garbage := batchtest.Raw("these bytes may have been more batches")
	for name, c := range map[string]struct {
		third string
		want  bool
	}{
		"the intact replica has that batch": {logOf("b"), false},
		"it is outvoted":                    {logOf("x"), true},
	} {
		s := storetest.Open(t, logOf("b", garbage), logOf("b", garbage), c.third)
		var p Partition
		for _, target := range s.Targets() {
			p.Replicas = append(p.Replicas, Replica{Path: target.Path, Logs: intact.Logs(target.Partition.Logs(), target.Partition), Listing: target.Partition})
		}
		if err := p.Trace(t.Context()); err != nil {
			t.Fatal(err)
		}
		m := p.Merge(t.Context(), intact.Options{}, nil)
		for {
			e, err := m.Next()
			if err != nil {
				t.Fatal(err)
			}
			if e == nil {
				break
			}
		}
		if got := m.TailDamaged(); got != c.want {
			t.Errorf("%s: the end counts as damaged: %v", name, got)
		}
		m.Close()
	}
}
