package facts

import (
	"fmt"
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

func TestWhichForecastIsDamage(t *testing.T) {
	loss := startup.Loss{Records: 1, Bytes: 1}
	for name, c := range map[string]struct {
		change func(*PartitionForecast)
		want   bool
	}{
		"it loads":         {func(*PartitionForecast) {}, false},
		"it doesn't":       {func(f *PartitionForecast) { f.Loads = false }, true},
		"a minor problem":  {func(f *PartitionForecast) { f.Replica.worstProblem = &Problem{} }, false},
		"the broker stops": {func(f *PartitionForecast) { f.Replica.worstProblem = &Problem{FailsStartup: true} }, true},
		"it becomes stray": {func(f *PartitionForecast) { f.Replica.State.StartupAction = evidence.Stray }, true},
		"it was deleted on purpose": {func(f *PartitionForecast) {
			f.Replica.State = &evidence.PartitionState{StartupAction: evidence.Stray, Retired: true}
		}, false},
		"it is truncated":          {func(f *PartitionForecast) { f.Lost = loss }, true},
		"records are past its end": {func(f *PartitionForecast) { f.PastEnd = loss }, true},
		"records are missing":      {func(f *PartitionForecast) { f.Missing = 1 }, true},
		"records expire early":     {func(f *PartitionForecast) { f.Replica.ExpiresEarly = &EarlyExpiry{} }, true},
	} {
		intact := func() *PartitionForecast {
			f := &PartitionForecast{Prediction: &startup.Prediction{}, Replica: &Replica{State: &evidence.PartitionState{}}}
			f.Loads = true
			return f
		}
		f := intact()
		c.change(f)
		total := (&Report{}).Forecast(t.Context())
		total.add(f)
		total.add(intact())
		if total.Damage != c.want || (total.Fails == 0) != f.Loads {
			t.Errorf("%s: damage is %t, and %d fail", name, total.Damage, total.Fails)
		}
	}
}

func TestWhichFindingsAForecastAddsToItsPrediction(t *testing.T) {
	r := replicaWith(t, segmentAt(0, 1))
	for code, want := range map[finding.Code]bool{
		finding.TransactionGhost:   true,
		finding.PartitionDuplicate: true,
		finding.ReleaseMismatch:    true,
		finding.LogTornTail:        true, // which this startup doesn't cut off
		finding.BatchCRCMismatch:   false,
	} {
		if got := r.isBeyondPrediction(&finding.Finding{Code: code, Severity: finding.Error, File: r.Partition.Newest().Log.Path}); got != want {
			t.Errorf("%s: got %t", code, got)
		}
	}
}

func TestWhichReplicaIsKnownToLead(t *testing.T) {
	replicas := []*Replica{replicaOn(t, 0), replicaOn(t, 1), replicaOn(t, 2)}
	replicas[2].Name.Marker = logdir.Delete
	for name, c := range map[string]struct {
		inSync []int32
		want   *Replica
	}{
		"only another one is in sync":    {[]int32{1}, replicas[1]},
		"only this one is":               {[]int32{0}, nil},
		"several are":                    {[]int32{1, 0}, nil},
		"its directory is being deleted": {[]int32{2}, nil},
		"it isn't given":                 {[]int32{3}, nil},
	} {
		replicas[0].Copies.InSync = c.inSync
		if got := replicas[0].Leader(replicas); got != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestAForecastIsOnlyNamedByItsPathIfThatHasASuffix(t *testing.T) {
	for marker, want := range map[logdir.Marker]string{logdir.NoMarker: "t-0", logdir.Delete: "directory"} {
		f := PartitionForecast{Prediction: &startup.Prediction{Partition: "t-0", Path: "directory", Marker: marker}}
		if got := f.Name(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestWhatHappensToRecordsAfterTheyAreLoaded(t *testing.T) {
	follows := func(log string) step {
		return all(peer(1, drawn(log)), func(s *scene) { s.Copies.InSync = []int32{1} })
	}
	expiresEarly := func(s *scene) { s.ExpiresEarly = &EarlyExpiry{Records: 1} }
	expect := rule(t, func(s *scene) string { return fmt.Sprint(s.report.forecastOf(t.Context(), s.Replica).After) })
	expect("nothing", "[]")
	expect("a missing directory", "[]", absent, becomingStray)
	expect("an equal leader", "[]", follows("p p"))
	expect("a shorter leader", "[{truncate 1}]", drawn("p p p"), follows("p p"))
	expect("no epochs to compare", "[{truncate 1}]", follows("p"), func(s *scene) { s.State.Epochs = nil })
	expect("only an empty batch is truncated", "[]", drawn("p (A)"), follows("p"))
	expect("a stray follower", "[{stray 2}]", follows("p"), becomingStray)
	expect("a stray without records", "[{stray 0}]", drawn("(A)"), becomingStray)
	expect("a stray without offsets", "[]", drawn(""), becomingStray)
	expect("retention", "[{expire 1}]", expiresEarly)
	expect("it doesn't get that far", "[]", expiresEarly, failsToLoad)
}

func TestAForecastOmitsWhatItsPredictionShows(t *testing.T) {
	expect := rule(t, func(s *scene) int { return len(s.report.forecastOf(t.Context(), s.Replica).Findings) })
	expect("a ghost", 1, has(finding.TransactionGhost))
	expect("a note", 0, has(finding.TransactionGhost), asNote)
	expect("the cause of the failure", 0, has(finding.OwnerMismatch), failsToLoad)
	expect("a torn end that is cut off", 0, has(finding.LogTornTail), cutOff)
	expect("one in a log that doesn't load", 0, has(finding.LogTornTail), inFile(0, ".log"), failsToLoad)
	expect("a malformed quorum-state", 1, has(finding.QuorumStateMalformed))
}

func TestWhichProblemOfALogDirIsDamageInAForecast(t *testing.T) {
	for p, want := range map[*Problem]bool{{}: false, {Lost: true}: true, {FailsStartup: true}: true} {
		if got := (&Report{Problems: []*Problem{p}}).Forecast(t.Context()).Damage; got != want {
			t.Errorf("%+v: got %t", p, got)
		}
	}
}

func TestTheLeaderMayBeTheFirstReplica(t *testing.T) {
	leader, follower := replicaOn(t, 0), replicaOn(t, 1)
	follower.Copies.InSync = []int32{0}
	if got := follower.Leader([]*Replica{leader, follower}); got != leader {
		t.Errorf("got %+v", got)
	}
}

func TestTheObjectionsOfALogDir(t *testing.T) {
	ofLogDir := func(s *scene) { s.LogDir.Findings = s.Findings }
	unverified := func(s *scene) { s.report.AddUnverified(s.LogDir, *s.fault) }
	withdrawn := func(s *scene) { s.report.Withdraw(func(finding.Finding) bool { return true }) }
	expect := rule(t, func(s *scene) int { return len(s.LogDir.Objections()) }, withdrawn, has(finding.NodeIDMismatch))
	expect("a problem", 1, ofLogDir)
	expect("a note", 0, ofLogDir, asNote)
	expect("a doubt", 1, unverified)
	expect("it was ruled out", 0, unverified, withdrawn)
}

func TestWhichReplicaHasAForecast(t *testing.T) {
	type counts struct{ known, unknown int }
	expect := rule(t, func(s *scene) counts {
		f := s.report.Forecast(t.Context())
		return counts{f.Plans, len(f.Unknown)}
	})
	expect("a readable one", counts{known: 1})
	expect("an unreadable one", counts{unknown: 1}, func(s *scene) { s.Err = os.ErrPermission })
	expect("one that never existed", counts{}, absent, func(s *scene) { s.Findings = nil })
}
