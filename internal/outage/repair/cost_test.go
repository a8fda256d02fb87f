package repair_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// generatedBrokers writes the log dirs of brokers that all have the same partitions.
func generatedBrokers(tb testing.TB, brokers, partitions, segments, batches int) (dirs []string) {
	tb.Helper()
	profile := batchtest.Plain()
	profile.Batches, profile.BaseOffset, profile.Huge = batches, 0, 0
	template := batchtest.GeneratePartition(1, profile, segments)
	d := batchtest.LogDir{ClusterID: "c", Clean: true}
	for number := range partitions {
		p := *template
		p.Topic, p.Number = "t", number
		d.Partitions = append(d.Partitions, &p)
	}
	for node := range brokers {
		d.Files = map[string][]byte{"meta.properties": fmt.Appendf(nil, "version=0\nbroker.id=%d\n", node)}
		if dirs = append(dirs, tb.TempDir()); d.Write(dirs[node]) != nil {
			tb.Fatal("can't write", dirs[node])
		}
	}
	return dirs
}

func checkEverything(tb testing.TB, s *store.Store) {
	if _, err := sanity.In(s).Check(tb.Context(), sanity.Options{}, func(*finding.Finding) error { return nil }); err != nil {
		tb.Fatal(err)
	}
}

func planNothing(tb testing.TB, s *store.Store) {
	if plan, err := repair.Read(tb.Context(), s, repair.Options{}); err != nil || len(plan.Steps) > 0 {
		tb.Fatal(plan, err)
	}
}

func TestPlanReadsLittleMoreThanACheck(t *testing.T) {
	dirs := generatedBrokers(t, 2, 5, 3, 100)
	checked, planned := storetest.Open(t, dirs...), storetest.Open(t, dirs...)
	checkEverything(t, checked)
	planNothing(t, planned)
	if check, plan := checked.FS().Counts(), planned.FS().Counts(); plan.Bytes > check.Bytes*13/10 || plan.Opens > check.Opens*13/10 {
		t.Errorf("the plan costs %+v, a check %+v", plan, check)
	}
}

// A quick repair reads in full the partition with the alarm, in all replicas, and no other.
func TestQuickPlanReadsOnlyPartitionsWithAnAlarm(t *testing.T) {
	dirs := generatedBrokers(t, 2, 3, 3, 100)
	spoil := func(dir, partition, pattern string, change func([]byte) []byte) {
		files, _ := filepath.Glob(filepath.Join(dir, partition, pattern))
		content, _ := os.ReadFile(files[0])
		if err := os.WriteFile(files[0], change(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	flip := func(b []byte) []byte { b[len(b)/3] ^= 1; return b } // which only a full read finds
	spoil(dirs[0], "t-1", "*.index", func(b []byte) []byte { return b[:len(b)-1] })
	spoil(dirs[1], "t-1", "*.log", flip)
	spoil(dirs[1], "t-2", "*.log", flip)
	plan, err := repair.Read(t.Context(), storetest.Open(t, dirs...), repair.Options{Quick: true})
	if err != nil {
		t.Fatal(err)
	}
	var paths []string
	for _, step := range plan.Steps {
		paths = append(paths, step.Path)
	}
	if want := []string{filepath.Join(dirs[1], "t-1"), filepath.Join(dirs[0], "t-1")}; !slices.Equal(paths, want) {
		t.Errorf("steps in %q, want %q", paths, want)
	}
	if inFull, all := plan.Coverage(); inFull != 1 || all != 3 {
		t.Errorf("read %d of %d partitions in full", inFull, all)
	}
}

// One bad segment in a partition of 100 is staged, kept and put into place, and no other.
func TestOneBadSegmentCopiesOneSegment(t *testing.T) {
	dirs, keep := generatedBrokers(t, 2, 1, 100, 20), t.TempDir()
	logs, _ := filepath.Glob(filepath.Join(dirs[0], "t-0", "*.log"))
	sound, _ := os.ReadFile(logs[50])
	if err := os.WriteFile(logs[50], slices.Concat(sound[:100], make([]byte, 200), sound[300:]), 0o644); err != nil {
		t.Fatal(err)
	}
	var staged, placed int64
	_, err := repair.Apply(t.Context(), storetest.Open(t, dirs...), repair.Options{}, keep, journal.Options{Progress: func(_, total int64) {
		if placed == 0 {
			tree, _ := place.Scan(filepath.Join(keep, "staged"))
			staged, placed = tree.Size(), total
		}
	}})
	if now, _ := os.ReadFile(logs[50]); err != nil || !bytes.Equal(now, sound) {
		t.Fatal("the segment isn't restored:", err)
	}
	// placed counts the old and the new file, which are only links on one file system.
	if size := int64(len(sound)); staged > size*11/10 || placed > 2*size {
		t.Errorf("%d bytes were staged and %d placed for a segment of %d", staged, placed, size)
	}
}

// BenchmarkPlan compares a plan with a check of the same healthy log dirs.
func BenchmarkPlan(b *testing.B) {
	for _, shape := range []struct{ partitions, batches int }{{4000, 10}, {20, 5000}} {
		dirs := generatedBrokers(b, 2, shape.partitions, 2, shape.batches)
		run := func(name string, work func(testing.TB, *store.Store)) {
			b.Run(fmt.Sprintf("partitions=%d/%s", shape.partitions, name), func(b *testing.B) {
				for b.Loop() {
					work(b, storetest.Open(b, dirs...))
				}
				var memory runtime.MemStats
				runtime.ReadMemStats(&memory)
				b.ReportMetric(float64(memory.Sys>>20), "peak-MiB")
			})
		}
		run("check", checkEverything)
		run("plan", planNothing)
	}
}
