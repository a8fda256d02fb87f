package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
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
