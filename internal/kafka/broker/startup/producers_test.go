package startup_test

import (
	"path/filepath"
	"runtime"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A broker writes a snapshot of all producers for each segment that it
// recovers. The memory of a plan must not grow with segments times producers.
func TestManySegmentsWithManyProducers(t *testing.T) {
	const segments, producers = 300, 10_000
	p := &batchtest.Partition{Topic: "t", Files: map[string][]byte{}}
	for i := range int64(segments) {
		p.Segments = append(p.Segments, batchtest.NewSegment(1+i, batchtest.NewBatch(1+i, 1000, batchtest.Record{}).WithProducer(i, 0, 0)))
		p.Files[batchtest.FileName(1+i, ".snapshot")] = nil
	}
	entries := make([]batchtest.ProducerEntry, producers)
	for i := range entries {
		entries[i] = batchtest.ProducerEntry{ProducerID: int64(i), LastOffset: 0, CurrentTxnFirstOffset: -1}
	}
	p.Files[batchtest.FileName(1, ".snapshot")] = batchtest.Snapshot(entries...)
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	plan := planFor(t, dir, defaults())
	runtime.ReadMemStats(&after)
	if n := plan.Producers.Len(); n != producers {
		t.Errorf("%d producers", n)
	}
	if got := (after.TotalAlloc - before.TotalAlloc) >> 20; got > 60 { // 88 bytes for each producer and segment would be 250 MB
		t.Errorf("%d MB", got)
	}
}

// After a clean shutdown without snapshots a broker knows no producers, and the
// plan reports the forgotten ones. With a snapshot, or after an unclean shutdown,
// the broker replays the log.
func TestForgotten(t *testing.T) {
	plain := batchtest.NewBatch(0, 1000, batchtest.Record{})
	idempotent := batchtest.NewBatch(1, 1000, batchtest.Record{}).WithProducer(7, 0, 0)
	open := batchtest.NewBatch(2, 1000, batchtest.Record{}, batchtest.Record{OffsetDelta: 1}).WithProducer(8, 3, 0).WithAttributes(batchtest.AttrTransactional)
	for _, c := range []struct {
		name           string
		entries        []batchtest.Entry
		clean, kept    bool
		not            bool
		producers      int64
		stable, logEnd int64
	}{
		{name: "missing after a clean stop", entries: []batchtest.Entry{plain, idempotent, open}, clean: true, not: true, producers: 2, stable: 4, logEnd: 4},
		{name: "there after a clean stop", entries: []batchtest.Entry{plain, idempotent, open}, clean: true, kept: true, stable: 2, logEnd: 4},
		{name: "missing after an unclean stop", entries: []batchtest.Entry{plain, idempotent, open}, stable: 2, logEnd: 4},
		{name: "no producers", entries: []batchtest.Entry{plain}, clean: true, not: true, stable: 1, logEnd: 1},
		{name: "no records", clean: true},
	} {
		dir, p := small(t, c.entries...)
		if !c.kept {
			remove(t, filepath.Join(dir, batchtest.FileName(p.NextOffset(), ".snapshot")))
		}
		o := defaults()
		o.Clean = c.clean
		plan := planFor(t, dir, o)
		f := plan.Forgotten
		if f.NotReplayed != c.not || f.Producers != c.producers || plan.LastStable != c.stable || plan.LogEnd != c.logEnd {
			t.Errorf("%s: %+v, last stable offset %d of %d", c.name, f, plan.LastStable, plan.LogEnd)
		}
		if n := len(f.Transactions); (n == 1) != (c.producers > 0) || n == 1 && (f.Transactions[0].CurrentTxnFirstOffset != 2 || f.Transactions[0].ProducerEpoch != 3) {
			t.Errorf("%s: transactions %+v", c.name, f.Transactions)
		}
	}
}
