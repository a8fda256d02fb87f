package sanity

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// TestReadersHideNoDamage checks the laws of --kafka-version with every damage
// of the tables. All findings without it are also there with it, at the same
// positions, except a missing time index that the release doesn't need.
// Additional findings are what the release can't read. A severity rises only if
// the release does not start.
func TestReadersHideNoDamage(t *testing.T) {
	versions := []string{"0.8.0", "0.8.2", "0.9", "0.10.2", "0.11", "2.2.2", "3.0", "4.3", "4.4"}
	more := map[finding.Code]bool{finding.BatchBadMagic: true, finding.BatchBadCodec: true, finding.BatchUnknownAttributes: true}
	type place struct {
		code           finding.Code
		file           string
		position, slot int64
	}
	placeOf := func(f *finding.Finding) place { return place{f.Code, f.File, f.Position, f.Slot} }
	changed := 0
	for _, table := range zoo.DamageTables(0) {
		files := table.Partition.Build()
		m := newMemory(t, table.Partition.Dir(), files)
		for _, d := range table.Damages {
			segment, name := zoo.Hits(table.Partition, d)
			data, _ := d.Apply(files[name], &segment.Layout)
			damaged := map[string][]byte{name: data}
			plain, _ := m.check(Options{Depth: Checksums}, damaged)
			for _, text := range versions {
				v := mustParse(t, text)
				found := map[place]*finding.Finding{}
				read, _ := m.check(Options{Depth: Checksums, KafkaVersion: v}, damaged)
				for _, f := range read {
					found[placeOf(f)] = f
				}
				for _, f := range plain {
					g := found[placeOf(f)]
					delete(found, placeOf(f))
					switch {
					case g == nil && (f.Code != finding.TimeIndexMissing || !v.Before(0, 10, 1)):
						t.Errorf("%s/%s, read by %s: not found: %s", d.File, d.Name, text, f.AppendJSON(nil))
					case g == nil:
					case g.Severity > f.Severity && f.Code != finding.IndexPreallocated && f.Code != finding.TimeIndexPreallocated && f.Code != finding.IndexMissing:
						t.Errorf("%s/%s, read by %s: worse: %s", d.File, d.Name, text, g.AppendJSON(nil))
					case g.Severity != f.Severity || g.Broker != f.Broker:
						changed++
					}
				}
				refusesPreallocation := text == "0.8.0" && d.File == ".index" && strings.HasPrefix(d.Name, "preallocated")
				for at, f := range found {
					if explained := more[at.code] || at.code == finding.LoadFails && refusesPreallocation; !explained {
						t.Errorf("%s/%s, read by %s: found besides: %s", d.File, d.Name, text, f.AppendJSON(nil))
					}
				}
			}
		}
	}
	if changed < 50 {
		t.Errorf("a release changed only %d findings", changed)
	}
}

// A log with nothing but batches that the reader can't read causes one finding,
// and uses no memory for each batch. Without a reader there is no finding.
func TestRefusedBatchesCostNothing(t *testing.T) {
	c := newChecker(store.Of(t.Context(), nil, store.Options{Version: mustParse(t, "0.10.2")}), Options{})
	p := newPartitionCheck(t.Context(), c, newMemory(t, "small-0", nil).listing, situation.Facts{})
	s := newSegmentCheck(p, "x.log", 0, -1)
	data := zoo.KV(0).Encode()
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, data, 0)
	var none batchcheck.Result
	step := func() {
		c.release.checkBatch(s, &b, &none)
		b.Position += b.Size
	}
	step()
	if n := testing.AllocsPerRun(1000, step); n > 0 {
		t.Errorf("%v allocations a batch", n)
	}
	if len(p.report.findings) != 1 || p.report.findings[0].Count() < 1000 {
		t.Errorf("%d findings", len(p.report.findings))
	}
	// Alternating good and bad batches: the findings are limited as well.
	for range 10 * finding.MostOfCode {
		b.Position += 1000
		step()
	}
	if n := len(p.report.findings); n != finding.MostOfCode {
		t.Errorf("%d findings", n)
	}
	if newRelease(mustParse(t, "4.4")).batches != nil {
		t.Error("4.4 is asked about batches, all of which it reads")
	}
}

// For combined findings, the message contains the number.
func TestRefusedBatchesAreOneFinding(t *testing.T) {
	zstd := func(base int64) batchtest.Batch {
		return zoo.KV(base).WithCodec(batchtest.Zstd, batchtest.Compression{})
	}
	x := zoo.Exhibit{Tree: logOf(zstd(0), zstd(1), zoo.KV(2), zstd(3))}
	r := check(t, Options{KafkaVersion: mustParse(t, "1.0")}, x.Paths(x.Write(t))...)
	var got []string
	for _, f := range r.loud() {
		got = append(got, fmt.Sprintf("%s %d-%d %d", f.Code, f.Offset, f.LastOffset, f.Count()))
	}
	if want := "[batch-bad-codec 0-1 2 batch-bad-codec 3-3 1]"; fmt.Sprint(got) != want {
		t.Errorf("%v, want %s\n%s", got, want, r)
	}
}
