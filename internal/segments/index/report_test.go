package index

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// fileOf marks a missing index with a question mark.
func fileOf(r *Report) string {
	if r.IsMissing() {
		return r.Path + "?"
	}
	return r.Path
}

func (d *logDir) reports(names string) (reports []*Report) {
	for r, err := range Reports(d.Context(), d.open(names)) {
		d.must(err)
		reports = append(reports, r)
	}
	return reports
}

func TestWhichIndexesAPathMeans(t *testing.T) {
	const all = "0.index 0.timeindex 0.txnindex 4.index 4.timeindex"
	const allMissing = "0.index? 0.timeindex? 0.txnindex? 4.index? 4.timeindex? "
	for _, c := range []struct{ name, paths, removed, want string }{
		{"an index", "0.timeindex", "", "0.timeindex"},
		{"a log", "4.log", "", "4.index 4.timeindex"},
		{"a log with its other files", "4.index 4.log 4.snapshot", "", "4.index 4.timeindex"},
		{"a partition", "t-0", "", all},
		{"a log dir", ".", "", all + " " + all},
		{"a snapshot", "4.snapshot 0.index", "", "error 0.index"},
		{"a log without its .index", "4.log", "4.index", "4.index? 4.timeindex"},
		{"an index beside a missing one", "4.timeindex", "4.index", "4.timeindex"},
		{"a log without indexes", "4.log", "4.*index", "error"},
		{"the same with its snapshot", "4.log 4.snapshot", "4.*index", "error"},
		{"a partition without indexes", "t-0 t-1", "t-0/*index", "error " + all},
		{"the same inside a log dir", ".", "t-0/*index", allMissing + all},
		{"a log dir without indexes", ".", "t-?/*index", allMissing + allMissing + "error"},
	} {
		d := newLogDir(t)
		d.remove(c.removed)
		if got := outline(Reports(t.Context(), d.open(c.paths)), fileOf); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAnIdlePartitionIsNoErrorBesideABusyOne(t *testing.T) {
	d := newLogDir(t)
	d.filter.ModifiedSince = time.Now().Add(time.Hour)
	tomorrow := time.Now().Add(24 * time.Hour)
	d.must(os.Chtimes(d.path("4.log"), tomorrow, tomorrow))
	for _, paths := range []string{".", "t-0 t-1"} {
		if got := outline(Reports(t.Context(), d.open(paths)), fileOf); got != "4.index 4.timeindex" {
			t.Errorf("%s: got %q", paths, got)
		}
	}
}

func TestPathThatCannotBeOpenedIsNotReportedAgain(t *testing.T) {
	if got := outline(Reports(t.Context(), store.Of(t.Context(), nil, store.Options{})), fileOf); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestEachKindOfIndexIsCheckedAgainstTheLog(t *testing.T) {
	for i, r := range newLogDir(t).reports("0.log") {
		want := []int{3, 3, 1}[i]
		if r.Count.Right != want || r.Layout.FileBytes != int64(want*r.Kind.EntrySize()) || len(r.Findings) > 0 {
			t.Errorf("%s: got %+v", r.File.Name, r)
		}
	}
}

func TestEachFindingIsInOneReport(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*logDir)
		want   []int
	}{
		{"a wrong entry", func(d *logDir) { d.flip("4.index", 7) }, []int{1, 0}},
		{"a wrong size", func(d *logDir) { d.must(os.Truncate(d.path("4.index"), 33)) }, []int{1, 0}},
		{"damage in the log", func(d *logDir) { d.must(os.Truncate(d.path("4.log"), 5*batchBytes+20)) }, []int{0, 1}},
		{"a preallocated index after a crash", func(d *logDir) {
			d.remove(".kafka_cleanshutdown")
			d.must(os.Truncate(d.path("4.index"), 800))
		}, []int{0, 0}},
	} {
		d := newLogDir(t)
		c.change(d)
		for i, r := range d.reports("4.log") {
			if len(r.Findings) != c.want[i] {
				t.Errorf("%s: %s has %v", c.name, r.File.Name, r.Findings)
			}
		}
	}
}

func TestIndexThatDisappearsIsReported(t *testing.T) {
	for _, name := range []string{"0.index", "0.timeindex", "0.txnindex"} {
		d := newLogDir(t)
		s := d.open(name)
		d.remove(name)
		problems, reports := 0, 0
		for r, err := range Reports(t.Context(), s) {
			if err != nil {
				problems++
			} else {
				problems += len(r.Findings)
				reports++
			}
		}
		if problems != 1 || reports != 1 {
			t.Errorf("%s: %d problems in %d reports", name, problems, reports)
		}
	}
}

func TestEntriesComeWithTheirSuccessors(t *testing.T) {
	for entries, want := range []string{"", "0:5", "0:5>6 1:6", "0:5>6 1:6>7 2:7"} {
		d := newLogDir(t)
		d.must(os.Truncate(d.path("4.index"), int64(entries*indexfile.OffsetEntrySize)))
		var got []string
		d.must(d.reports("4.index")[0].Entries(Visitor{Offset: func(slot int, e indexfile.OffsetEntry, next *indexfile.OffsetEntry) {
			text := fmt.Sprintf("%d:%d", slot, e.Offset)
			if next != nil {
				text += fmt.Sprintf(">%d", next.Offset)
			}
			got = append(got, text)
		}}))
		if strings.Join(got, " ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStatisticsNeedValidEntries(t *testing.T) {
	ignore := Visitor{
		Offset: func(int, indexfile.OffsetEntry, *indexfile.OffsetEntry) {},
		Time:   func(int, indexfile.TimeEntry, *indexfile.TimeEntry) {},
	}
	for name, distance := range map[string]int64{"4.index": batchBytes, "4.timeindex": 10} {
		d := newLogDir(t)
		valid := d.reports(name)[0]
		d.must(valid.Entries(ignore))
		if valid.Distances.Median != distance {
			t.Errorf("%s: got %+v", name, valid.Distances)
		}
		d.flip(name, 7)
		wrong := d.reports(name)[0]
		d.must(wrong.Entries(ignore))
		if _, hasInterval := wrong.Interval(); hasInterval || wrong.Distances.Count > 0 {
			t.Errorf("%s with a wrong entry: got %+v", name, wrong)
		}
	}
}
