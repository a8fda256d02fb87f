package index

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestOnlyAnIntactLogCanSeemTooShortForItsIndex(t *testing.T) {
	pastLog := []finding.Finding{{Code: finding.IndexBeyondLog}}
	log := new(logdir.Entry)
	for _, c := range []struct {
		name    string
		checked checks.Indexes
		want    bool
	}{
		{"an entry past the log", checks.Indexes{Log: log, Findings: pastLog}, true},
		{"another fault", checks.Indexes{Log: log, Findings: []finding.Finding{{Code: finding.IndexSize}}}, false},
		{"a damaged log", checks.Indexes{Log: log, Findings: pastLog, Damage: make([]finding.Finding, 1)}, false},
		{"no log", checks.Indexes{Findings: pastLog}, false},
	} {
		if got := suggestsLongerLog(&c.checked); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAReportOnlyHasNotesAboutEntries(t *testing.T) {
	file := &logdir.Entry{Path: "0.index"}
	for _, c := range []struct {
		name      string
		code      finding.Code
		slot      int64
		hasOffset bool
		shown     bool
	}{
		{"about the first entry", finding.IndexPositionOutOfRange, 0, true, true},
		{"about too few entries", finding.IndexSparse, -1, false, true},
		{"about zeros", finding.IndexPreallocated, 3, false, false},
		{"about no slot", finding.IndexPreallocated, -1, true, false},
	} {
		note := finding.Finding{File: file.Path, Code: c.code, Severity: finding.Info, Slot: c.slot}
		if c.hasOffset {
			note.Detail.EntryOffset = new(int64)
		}
		if shown := len(newReport(file, &checks.Indexes{Findings: []finding.Finding{note}}).Findings) > 0; shown != c.shown {
			t.Errorf("a note %s: shown is %v", c.name, shown)
		}
	}
}

func TestAReportIsNamedIfItsFileOrLogIs(t *testing.T) {
	d := newLogDir(t)
	for name, want := range map[string]bool{"4.index": true, "4.log": true, "t-0": false} {
		if got := d.reports(name)[0].Named; got != want {
			t.Errorf("%s: Named is %v", name, got)
		}
	}
}

func TestAFileHasTheIntervalOfItsPartition(t *testing.T) {
	s := newLogDir(t).open("4.index")
	if got := IntervalOf(s, s.Targets()[0]); got != 4096 {
		t.Errorf("the interval is %d, want Kafka's default", got)
	}
}
