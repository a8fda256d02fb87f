package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// A deletion is usually intended, so it must neither hide another objection, nor offer a startup despite one.
func TestADeletionIsTheLastReasonNotToStart(t *testing.T) {
	s := scenes.New(t)
	deleted := problemWith(finding.PartitionDelete, withStep(run("save")))
	truncated := problemWith(finding.SegmentsTruncated, withStep(run("save")))
	torn := problemWith(finding.LogTornTail, leftToStartup)
	lagging := problemWith(finding.ReplicaBehind, onlyAWarning, withStep(run("compare")))
	catchesUp := problemWith(finding.ReplicaBehind, leftToStartup, withStep(run("compare")))
	disk := []repair.Objection{{Precondition: finding.NeedsOwnLogDir, Reason: "a disk", Next: run("mount")}}
	for name, c := range map[string]struct {
		problems    remedies
		others      []repair.Objection
		reason      string
		command     string
		offersStart bool
	}{
		"a deleted partition":                 {problems: remedies{deleted}, reason: "deleted partition", command: "save", offersStart: true},
		"truncated segments":                  {problems: remedies{truncated}, reason: ".deleted files", command: "save", offersStart: true},
		"beside what startup repairs":         {problems: remedies{deleted, torn}, reason: "deleted partition", command: "save", offersStart: true},
		"beside another problem":              {problems: remedies{deleted, lagging}, reason: "deleted partition", command: "save"},
		"beside a replica that must not lead": {problems: remedies{deleted, catchesUp}, reason: ownMessage, command: "compare"},
		"beside another objection":            {problems: remedies{deleted}, others: disk, reason: "a disk", command: "mount"},
	} {
		a := adviserOn(s, facts.Options{})
		r := a.report
		r.Problems = c.problems
		r.decide(c.others)
		a.advise()
		if r.Start != facts.Later || !strings.Contains(r.Reason, c.reason) || r.Next.Line() != c.command {
			t.Errorf("%s: %s, because %s; next: %s", name, r.Start, r.Reason, r.Next.Line())
		}
		if addsInstruction(r.Next, "deleted or reassigned on purpose") != c.offersStart {
			t.Errorf("%s: %+v", name, r.Next.More)
		}
	}
}

func TestAHangingTransactionIsAdvisedAfterADeletion(t *testing.T) {
	deleted := problemWith(finding.SegmentsTruncated)
	hanging := &facts.Hanging{Replica: new(facts.Replica)}
	for name, c := range map[string]struct {
		hanging *facts.Hanging
		want    []string
	}{
		"a transaction hangs": {hanging: hanging, want: []string{"see how to end the hanging transaction"}},
		"none does":           {},
	} {
		r := reportOn(facts.Replica{Hanging: c.hanging})
		r.Problems = remedies{deleted}
		r.mainObjection = &objection{problem: deleted}
		adviser{report: r}.offerToLetDelete()
		var got []string
		for _, step := range r.Next.Later {
			got = append(got, step.Instruction)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
