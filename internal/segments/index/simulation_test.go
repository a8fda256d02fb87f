package index

import (
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func simulatedFile(s *Simulation) string { return s.Results[0].File }

func TestWhatIsSimulated(t *testing.T) {
	for _, c := range []struct {
		name, path, removed string
		segmentBytes        int64
		want                string
	}{
		{"each log of a partition", "t-0", "", 0, "0.log 4.log"},
		{"a partition with another segment size", "t-0", "", 1000, "t-0"},
		{"one log with another segment size", "4.log", "", 1000, "4.log"},
		{"an index", "4.index", "", 0, "error"},
		{"a partition without logs", "t-0 t-1", "t-0/*.log", 1000, "error t-1"},
		{"the same inside a log dir", ".", "t-0/*.log", 1000, "t-1"},
	} {
		d := newLogDir(t)
		d.remove(c.removed)
		if got := outline(Simulate(t.Context(), d.open(c.path), []int64{100}, c.segmentBytes, ignoreFindings), simulatedFile); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSimulationContinuesAfterDamage(t *testing.T) {
	d := newLogDir(t)
	d.must(os.Truncate(d.path("0.log"), batchBytes+5))
	var faults []finding.Code
	report := func(list ...finding.Finding) { faults = append(faults, list[0].Code) }
	got := outline(Simulate(t.Context(), d.open("t-0"), []int64{100}, 0, report), simulatedFile)
	if len(faults) == 0 || faults[0] != finding.LogTornTail {
		t.Errorf("the faults are %v", faults)
	}
	if got != "0.log 4.log" {
		t.Errorf("got %q", got)
	}
}

// A broker adds an entry once more than index.interval.bytes were appended since the last one.
func TestEachIntervalHasItsOwnResult(t *testing.T) {
	d := newLogDir(t)
	var got []int64
	for s, err := range Simulate(t.Context(), d.open("4.log"), []int64{batchBytes - 1, batchBytes, 4096}, 0, ignoreFindings) {
		d.must(err)
		for _, result := range s.Results {
			got = append(got, result.Entries)
		}
	}
	if want := []int64{4, 2, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v entries, want %v", got, want)
	}
}

func ignoreFindings(...finding.Finding) {}
