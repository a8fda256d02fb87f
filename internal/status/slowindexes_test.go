package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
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
		a.offerFasterFetches()
		checkStep(t, name, a.report.Next, c.want)
	}
}
