package status

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

func TestAnIncompleteCopyIsCapturedAgain(t *testing.T) {
	s := scenes.New(t)
	for name, c := range map[string]struct {
		problem  *repair.Remedy
		ofBroker bool
		want     bool
	}{
		"only an index shows the loss": {problem: problemWith(finding.RecordsMissing, rebuilt), want: true},
		"the files are a broker's own": {problem: problemWith(finding.RecordsMissing, rebuilt), ofBroker: true},
		"another copy completes it":    {problem: problemWith(finding.RecordsMissing, rebuilt, inPlan)},
		"the loss has its own advice":  {problem: problemWith(finding.RecordsMissing)},
		"only an index is missing":     {problem: problemWith(finding.IndexMissing, rebuilt)},
		"the folder has the problem":   {problem: problemWith(finding.FileName, ofLogDir)},
	} {
		a := adviserOn(s, facts.Options{})
		a.report.Dirs[0].HasCopies = !c.ofBroker
		a.report.Problems = remedies{c.problem}
		c.problem.Finding.Severity = finding.Error
		c.problem.Finding.File = s.At("data/orders-0/00000000000000000002.log")
		a.advise()
		if (c.problem.Action == advice.ToRestore) != c.want {
			t.Errorf("%s: got %s", name, c.problem.Action)
		}
		if c.want && !isSameAction(a.report.Next, c.problem.Step) {
			t.Errorf("%s: the next step is %+v", name, a.report.Next)
		}
	}
}

func TestCopiesNeedNeitherFormattingNorAStartup(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	for name, c := range map[string]struct {
		doubt    finding.Code
		copies   bool
		optional bool
	}{
		"unformatted copies":        {doubt: finding.LogDirUnformatted, copies: true, optional: true},
		"an unformatted log dir":    {doubt: finding.LogDirUnformatted},
		"copies with another fault": {doubt: finding.OwnerMismatch, copies: true},
	} {
		a.report.Dirs[0].HasCopies = c.copies
		a.report.mainObjection.unverified = &finding.Finding{Code: c.doubt}
		step := a.next()
		if strings.HasPrefix(step.Instruction, "only if") != c.optional || step.Line() != "kafsck explain "+string(c.doubt) {
			t.Errorf("%s: %+v", name, step)
		}
	}
	a.report.Dirs[0].HasCopies = true
	a.report.Start = facts.Yes
	a.report.Checked.Warnings = 1
	checkStep(t, "copies with a warning", a.next(), "")
}

func TestTheTornEndOfACopyExplainsItsMissingRecords(t *testing.T) {
	s := scenes.New(t)
	s.Rename("data/orders-0", "orders-0")
	s.Given = []string{"orders-0"}
	a := adviserOn(s, facts.Options{})
	missing := problemWith(finding.RecordsMissing, rebuilt)
	missing.Finding.Severity = finding.Error
	missing.Finding.File = s.At("orders-0/00000000000000000002.log")
	torn := &finding.Finding{Code: finding.LogTornTail, Severity: finding.Error, File: missing.Finding.File}
	missing.Replica.Findings = []*finding.Finding{missing.Finding, torn}
	a.report.Problems = remedies{missing}
	want := triage.Next(a.store, []*finding.Finding{torn})
	if cmp.Equal(want, triage.Next(a.store, []*finding.Finding{missing.Finding})) {
		t.Fatalf("both findings have the step %+v", want)
	}
	if diff := cmp.Diff(want, a.askForCompleteCopies()); diff != "" {
		t.Error(diff)
	}
}
