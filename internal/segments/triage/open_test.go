package triage_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// --baseline takes the saved findings of earlier runs, which then no longer fail a check. Here one finding is in a file and another on
// stdin ("-"), and both must be known. Without any file, there is no baseline and no error.
func TestABaselineHasTheFindingsOfAllItsFiles(t *testing.T) {
	c := Changed(t, "a|b")
	all := findingsOf(c, reports{fault(finding.LogGarbage, "0.log"), fault(finding.LogGarbage, "1.log")})
	inFile, piped := all[0], all[1]
	c.Apply(Write("../known.ndjson", inFile.AppendJSON(nil)))

	b, err := triage.OpenBaseline(t.Context(), []string{c.Path("../known.ndjson"), "-"}, bytes.NewReader(piped.AppendJSON(nil)))
	if err != nil || !b.Has(inFile) || !b.Has(piped) {
		t.Errorf("a finding isn't known (error: %v)", err)
	}
	if b, err := triage.OpenBaseline(t.Context(), nil, nil); b != nil || err != nil {
		t.Errorf("without files: got %v, %v", b, err)
	}
}

// The saved output of an earlier run (--baseline) has one finding, but the log dir is intact now. An error or a warning is then reported
// as gone, unless it only said that a file wasn't checked. The result lists the file and the code of what is gone.
func TestWhichKnownFindingsAreReportedAsGone(t *testing.T) {
	damage := fault(finding.BatchCRCMismatch, "0.log")
	for _, row := range []struct {
		name    string
		changes With
		known   report
		want    string
	}{
		{"an error", nil, damage, "[{0/t-0/0.log batch-crc-mismatch}]"},
		{"the log dir comes from --config", With{Config("", "0"), Given()}, damage, "[{0/t-0/0.log batch-crc-mismatch}]"},
		{"a warning", nil, warning(finding.OffsetGap, "0.log"), "[{0/t-0/0.log offset-gap}]"},
		{"a note", nil, note(finding.OffsetGap, "0.log"), "[]"},
		{"a file that couldn't be read", nil, fault(finding.IOError, "0.log"), "[]"},
	} {
		c := Changed(t, "a", Stopped, row.changes)
		saved := findingsOf(c, reports{row.known})[0].AppendJSON(nil)
		baseline, err := triage.OpenBaseline(t.Context(), []string{"-"}, bytes.NewReader(saved))
		c.Must(err)
		_, _, result := check(c, triage.Rules{FailOn: finding.Error, Baseline: baseline})
		if got := c.Short(filepath.FromSlash(fmt.Sprint(result.Baseline.Gone))); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}
