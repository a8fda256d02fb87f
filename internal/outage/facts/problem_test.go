package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestHowAProblemNamesItsPartition(t *testing.T) {
	expect := rule(t, func(s *scene) string { return s.NewProblem(&finding.Finding{}).Partition }, func(s *scene) { s.Path = "directory" })
	expect("through a link", "t-0")
	expect("with a suffix", "directory", beingDeleted)
	expect("spelled differently", "directory", func(s *scene) { s.Name.Canonical = false })
}

func TestAReplicaKeepsTheFirstOfItsWorstProblems(t *testing.T) {
	var report Report
	r := new(Replica)
	for i, severity := range []finding.Severity{finding.Warning, finding.Error, finding.Error, finding.Warning} {
		report.Add(&Problem{Replica: r, Severity: severity, FirstOffset: int64(i)})
	}
	if len(report.Problems) != 1 || report.Problems[0].FirstOffset != 1 {
		t.Errorf("got %+v", r.Problem())
	}
}

func TestWhatAProblemIsAbout(t *testing.T) {
	type about struct{ absent, broker, lostEnd bool }
	torn, cut := &finding.Finding{Code: finding.LogTornTail}, &Replica{LostEnd: true}
	for name, c := range map[string]struct {
		problem Problem
		want    about
	}{
		"a checkpoint":                 {Problem{Code: finding.CheckpointMalformed}, about{}},
		"the release":                  {Problem{Code: finding.ReleaseMismatch}, about{broker: true}},
		"the release of one partition": {Problem{Code: finding.ReleaseMismatch, Partition: "t-0"}, about{}},
		"a missing directory":          {Problem{Replica: &Replica{LogDir: &LogDir{}}}, about{absent: true}},
		"a lost end":                   {Problem{Replica: cut, Finding: torn}, about{lostEnd: true}},
		"one that stops the broker":    {Problem{Replica: cut, Finding: torn, FailsStartup: true}, about{}},
		"an index of that log":         {Problem{Replica: cut, Finding: &finding.Finding{Code: finding.IndexMissing}}, about{}},
		"a log with more damage":       {Problem{Replica: &Replica{}, Finding: torn}, about{}},
	} {
		if got := (about{c.problem.Absent(), c.problem.OfBroker(), c.problem.IsLostEnd()}); got != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
