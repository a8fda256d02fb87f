package compare

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// entry is a record of a compacted topic.
type entry struct {
	offset int64
	key    string
	value  string // "" for a tombstone
}

// cleaned returns what a cleaner leaves of a log that it has cleaned up to an
// offset.
func cleaned(log []entry, to int64, tombstones bool) []entry {
	newest := map[string]int64{}
	for _, e := range log {
		if e.offset < to {
			newest[e.key] = e.offset
		}
	}
	return slices.DeleteFunc(slices.Clone(log), func(e entry) bool {
		return e.offset < to && (newest[e.key] > e.offset || tombstones && e.value == "")
	})
}

// writeLog writes a log dir with one compacted partition that was cleaned up to an
// offset.
func writeLog(t *testing.T, log []entry, to int64) string {
	t.Helper()
	dir := t.TempDir()
	s := batchtest.NewSegment(0)
	for _, e := range log {
		r := batchtest.Record{Key: []byte(e.key)}
		if e.value != "" {
			r.Value = []byte(e.value)
		}
		s.Data = batchtest.NewBatch(e.offset, 1000, r).Append(s.Data)
	}
	for name, data := range map[string][]byte{
		"t-0/00000000000000000000.log": s.Data, "meta.properties": batchtest.MetaProperties(1, "c", [16]byte{1}),
		"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Partition: 0, Offset: to}),
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// Replicas may be cleaned up to different offsets, and may lag: nothing is
// reported. If one of them lacks a record that every cleaner leaves, that replica
// is reported.
func TestSurvivors(t *testing.T) {
	found := 0
	for seed := range uint64(80) {
		r := rand.New(rand.NewPCG(seed, 9))
		var log []entry
		for i := range 40 + r.Int64N(60) {
			e := entry{offset: i, key: fmt.Sprint("k", r.IntN(20)), value: fmt.Sprint("v", i)}
			if r.IntN(5) == 0 {
				e.value = ""
			}
			log = append(log, e)
		}
		var sets []string
		var logs [3][]entry
		var reached [3]int64
		for i := range logs {
			end := len(log) - r.IntN(10)
			reached[i] = r.Int64N(int64(end))
			logs[i] = cleaned(log[:end], reached[i], r.IntN(2) == 0)
			sets = append(sets, writeLog(t, logs[i], reached[i]))
		}
		if p := only(t, sets); p.Verdict != Compacted && p.Verdict != Equal {
			t.Fatalf("seed %d, cleaned to %v: %+v", seed, reached, p)
		}
		// Every copy must have the newest records below all cleaned offsets.
		to := slices.Max(reached[:])
		all := cleaned(log[:min(len(log), int(to))], to, true)
		if len(all) == 0 {
			continue
		}
		gone, odd := all[r.IntN(len(all))], r.IntN(3)
		i := slices.Index(logs[odd], gone)
		if i < 0 || i == len(logs[odd])-1 {
			continue // after its end
		}
		sets[odd] = writeLog(t, slices.Delete(slices.Clone(logs[odd]), i, i+1), reached[odd])
		p := only(t, sets)
		if p.Verdict == Compacted {
			continue // no other log reaches far enough to prove it
		}
		if found++; !p.Verdict.Alarm() || int64(p.FirstOffset) > gone.offset || int64(p.LastOffset) < gone.offset || !slices.Contains(p.Odd, filepath.Join(sets[odd], "t-0")) {
			t.Errorf("seed %d: without %+v: %+v", seed, gone, p)
		}
	}
	if found < 40 {
		t.Errorf("only %d of the missing records were found", found)
	}
}

func only(t *testing.T, sets []string) (only *Partition) {
	t.Helper()
	_, err := Sets(t.Context(), storetest.Open(t, sets...), SetOptions{ReportIfError: func(err error) { t.Fatal(err) }, Tell: func(p *Partition) error { only = p; return nil }})
	if err != nil {
		t.Fatal(err)
	}
	return only
}
