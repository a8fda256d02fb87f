package facts

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// replicaWith returns the checked replica of a crashed broker.
func replicaWith(t *testing.T, segments ...*batchtest.Segment) *Replica {
	t.Helper()
	return replicaOn(t, 0, segments...)
}

func replicaOn(t *testing.T, node int, segments ...*batchtest.Segment) *Replica {
	t.Helper()
	path := t.TempDir()
	dir := batchtest.LogDir{NodeID: node, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9}, Partitions: []*batchtest.Partition{{Topic: "t", Segments: segments}}}
	if err := dir.Write(path); err != nil {
		t.Fatal(err)
	}
	report, err := Read(t.Context(), storetest.Open(t, path), Options{Depth: Quick})
	if err != nil {
		t.Fatal(err)
	}
	return report.Dirs[0].Replicas[0]
}

func TestHowFarASearchReadsBack(t *testing.T) {
	// Each of the 100 batches has 10 kB, and its offset as its timestamp.
	logWith := func(attributes int16) *Replica {
		segment := batchtest.NewSegment(1)
		for offset := int64(1); offset <= 100; offset++ {
			batch := batchtest.NewBatch(offset, offset, batchtest.KV("k", strings.Repeat("v", 10_000)))
			segment.Add(batch.WithProducer(1, 0, int32(offset)).WithAttributes(attributes))
		}
		segment.Add(batchtest.NewBatch(101, 101, batchtest.KV("k", "v")))
		return replicaWith(t, segment)
	}
	plain, transactional := logWith(0), logWith(batchtest.AttrTransactional)
	for name, c := range map[string]struct {
		replica    *Replica
		logs       int
		since      int64
		begins     offsets.Span
		isTooShort bool
	}{
		"the first tail suffices":        {transactional, 1, 99, offsets.Span{First: 90, Last: 98}, false},
		"the second one does":            {transactional, 1, 80, offsets.Span{First: 40, Last: 60}, false},
		"the whole log doesn't":          {transactional, 1, 0, offsets.Span{First: 1, Last: 1}, false},
		"many logs share the limit":      {transactional, 4096, 0, offsets.Span{First: 70, Last: 80}, true},
		"one log without transactions":   {plain, 1, 0, offsets.Span{First: 1, Last: 1}, false},
		"many logs without transactions": {plain, 4096, 0, offsets.Span{First: 90, Last: 98}, false},
	} {
		tail := tailSearch{logs: c.logs, suffices: reachesBack(c.since)}.read(t.Context(), c.replica)
		if !c.begins.Has(tail.firstTime) || tail.isTooShort != c.isTooShort {
			t.Errorf("%s: it begins at %d, and is too short: %t", name, tail.firstTime, tail.isTooShort)
		}
	}
}

func TestDamageMayHideAMarkerFromATail(t *testing.T) {
	record := batchtest.KV("k", "v")
	for following := range int64(2) {
		segment := batchtest.NewSegment(0,
			batchtest.NewBatch(0, 1, record).WithProducer(1, 0, 0).WithAttributes(batchtest.AttrTransactional),
			batchtest.NewBatch(1, 1, record))
		segment.Data[len(segment.Data)-2] ^= 1
		for i := range following {
			segment.Add(batchtest.NewBatch(2+i, 1, record))
		}
		if tail := (tailSearch{logs: 1}).read(t.Context(), replicaWith(t, segment)); len(tail.open) > 0 {
			t.Errorf("with %d batches after the damage, the transaction is open", following)
		}
	}
}
