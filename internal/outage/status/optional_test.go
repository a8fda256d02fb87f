package status

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

func TestASlowIndexOnlyGetsAdviceIfNothingButStartupRemains(t *testing.T) {
	for name, c := range map[string]struct {
		start facts.When
		next  advice.Step
		want  string
	}{
		"the broker may start": {facts.Yes, advice.Step{}, "that doesn't repair the indexes"},
		"it may not":           {facts.Later, advice.Do("think"), "think"},
		"a command remains":    {facts.Yes, run("other"), "other"},
	} {
		cluster := drawn.New(t, "a")
		a := newAdviser(t, cluster.Open())
		a.report.Report = *a.Facts()
		slow := finding.At(finding.IndexEntriesMissing, cluster.Replica(0)+"/00000000000000000000.index")
		slow.Severity = finding.Warning
		replica := a.report.Dirs[0].Replicas[0]
		replica.Findings = []*finding.Finding{&slow}
		replica.Prediction = nil // so that no recovery rebuilds the index
		a.report.Start = c.start
		a.report.Next = c.next
		a.offerOptionalRebuild()
		checkStep(t, name, a.report.Next, c.want)
	}
}

func TestStartupIsPutOffOnlyForASlowIndexThatItLeaves(t *testing.T) {
	s := scenes.New(t)
	slow := finding.At(finding.IndexEntriesMissing, s.At("data/orders-0/00000000000000000000.index"))
	slow.Severity = finding.Warning
	start := advice.Step{Why: "all is well", Instruction: "start the broker"}
	for name, c := range map[string]struct {
		findings []*finding.Finding
		marker   logdir.Marker
		next     advice.Step
		why      string
		later    []advice.Step
	}{
		"no index is slow": {
			next: start,
			why:  start.Why,
		},
		"the partition is never served": {
			findings: []*finding.Finding{&slow},
			marker:   logdir.Stray,
			next:     start,
			why:      start.Why,
		},
		"startup follows the rebuild": {
			findings: []*finding.Finding{&slow},
			next:     start,
			why:      "that doesn't repair the indexes",
			later:    []advice.Step{advice.Do(start.Instruction)},
		},
		"there was no step to put off": {
			findings: []*finding.Finding{&slow},
			why:      "that doesn't repair the indexes",
		},
	} {
		a := adviserOn(s, facts.Options{})
		replica := a.report.Dirs[0].Replicas[0]
		replica.Findings = c.findings
		replica.Name.Marker = c.marker
		a.report.Start = facts.Yes
		a.report.Next = c.next
		a.offerOptionalRebuild()
		checkStep(t, name, a.report.Next, c.why)
		if diff := cmp.Diff(c.later, a.report.Next.Later); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
