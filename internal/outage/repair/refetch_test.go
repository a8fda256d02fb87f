package repair

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	markerWithEpoch = `{"version":0,"brokerEpoch":7}`
	eligible        = "Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1 Elr: 0 LastKnownElr:\n"
)

// afterCleanStop returns a damaged KRaft broker 0 that has stopped cleanly, and the cluster's answer.
func afterCleanStop(t *testing.T, answer string) (c *testCluster, o Options) {
	c = newCluster(t, "ab|cd|ef")
	c.Zero(0, 2)
	c.Must(os.WriteFile(filepath.Join(c.Dirs[0], "meta.properties"), []byte("version=1\nnode.id=0\ncluster.id=c\n"), 0o600))
	c.Must(os.WriteFile(c.marker(), []byte(markerWithEpoch), 0o600))
	var err error
	o.Leaders, err = described.Read(strings.NewReader(terminal.WithSummaries(answer)))
	c.Must(err)
	return c, o
}

func (c *testCluster) marker() string { return filepath.Join(c.Dirs[0], ".kafka_cleanshutdown") }

func TestTheEpochGoesOnlyIfNoPartitionNeedsIt(t *testing.T) {
	const other = "Topic: u Partition: 0 "
	for name, c := range map[string]struct {
		answer string
		want   []planned.StepKind
	}{
		"not eligible":            {"Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1 Elr: LastKnownElr:\n", []planned.StepKind{planned.MoveAway}},
		"eligible":                {eligible, []planned.StepKind{planned.LeaveELR, planned.MoveAway}},
		"unknown":                 {"Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1 Elr: N/A LastKnownElr: N/A\n", []planned.StepKind{planned.LeaveELR, planned.MoveAway}},
		"its own partition waits": {eligible + other + "Leader: none Replicas: 0,1 Isr: Elr: 0 LastKnownElr: 0\n", []planned.StepKind{planned.LeaveELR, planned.MoveAway}},
		"another would lead":      {eligible + other + "Leader: none Replicas: 0,1 Isr: Elr: 0 LastKnownElr: 1\n", nil},
		"another would be needed": {eligible + other + "Leader: none Replicas: 0,1 Isr: Elr: 0,1 LastKnownElr: 0\n", nil},
		"still in sync":           {eligible + other + "Leader: 1 Replicas: 0,1 Isr: 0,1 Elr: LastKnownElr:\n", nil},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, o := afterCleanStop(t, c.answer)
			plan, err := Read(t.Context(), cluster.Open(), o)
			cluster.Must(err)
			var got []planned.StepKind
			for _, s := range plan.Steps {
				got = append(got, s.Kind)
			}
			asks := slices.ContainsFunc(plan.Decisions, func(d *decision.Decision) bool { return d.Kind == decision.Unseen })
			if !slices.Equal(got, c.want) || asks != (c.want == nil) {
				t.Error(describe(plan))
			}
		})
	}
}

// The missing line may have turned unclean elections on.
func TestAnAnswerWithoutSettingsProvesNothing(t *testing.T) {
	const otherTopic = "Topic: u Partition: 0 Leader: 1 Replicas: 1 Isr: 1 Elr: LastKnownElr:\n"
	cluster, o := afterCleanStop(t, eligible)
	var err error
	o.Leaders, err = described.Read(strings.NewReader(terminal.WithSummaries(otherTopic) + eligible))
	cluster.Must(err)
	plan, err := Read(t.Context(), cluster.Open(), o)
	cluster.Must(err)
	if len(plan.Steps) > 0 || plan.Decisions[0].Kind != decision.Unseen {
		t.Error(describe(plan))
	}
}

func TestARunningLeadersRecordsAreNotGivenUpUnseen(t *testing.T) {
	c, o := afterCleanStop(t, eligible+"Topic: u Partition: 0 Leader: none Replicas: 0,1 Isr: Elr: 0 LastKnownElr: 1\n")
	o.AcceptLoss = []string{"*"}
	if applied := c.apply(o); len(applied.Steps)+len(applied.Losses) > 0 {
		t.Error(describe(applied.Plan))
	}
}

// A broker may start after a killed repair.
func TestTheEpochGoesBeforeTheReplica(t *testing.T) {
	for killedAt, done := 1, false; !done; killedAt++ {
		c, o := afterCleanStop(t, eligible)
		writes := 0
		_, err := Apply(t.Context(), c.Open(), o, t.TempDir(), journal.Options{Fault: func(_, _ string) error {
			if writes++; writes >= killedAt {
				return syscall.EIO
			}
			return nil
		}})
		done = err == nil
		marker, _ := os.ReadFile(c.marker()) // it may be between two renames
		moved := c.Files(0, "*.log") == nil
		if moved && string(marker) == markerWithEpoch || done && !moved {
			t.Fatalf("killed at write %d: the replica is moved: %t; the marker has %q", killedAt, moved, marker)
		}
	}
}

func TestThePlanSaysWhatIsLeftToFetch(t *testing.T) {
	c, o := afterCleanStop(t, eligible)
	size := int64(len(c.Log(0)))
	plan, err := Read(t.Context(), c.Open(), o)
	c.Must(err)
	if len(plan.Refetches) != 1 || plan.Refetches[0].Bytes != size || plan.CaughtUp().IsZero() {
		t.Fatalf("the replica has %d bytes; fetched again: %+v", size, plan.Refetches)
	}
	for want, f := range map[refetch.Fit]refetch.Amount{
		refetch.Fits:          {Bytes: 10, Free: 10},
		refetch.FitsAfterMove: {Bytes: 10, Free: 2, Moved: 8},
		refetch.DoesNotFit:    {Bytes: 10, Free: 2, Moved: 7},
		refetch.FitUnknown:    {Bytes: 10, Free: 10, Unsized: 1},
	} {
		if got := f.Fit(); got != want {
			t.Errorf("%+v fits: %s, want %s", f, got, want)
		}
	}
}

func TestZooKeeperHasNoEligibleLeadersToLeave(t *testing.T) {
	c, o := afterCleanStop(t, "Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1 Elr: N/A LastKnownElr: N/A\n")
	c.Must(os.WriteFile(filepath.Join(c.Dirs[0], "meta.properties"), []byte("version=0\nbroker.id=0\n"), 0o600))
	plan, err := Read(t.Context(), c.Open(), o)
	c.Must(err)
	if len(plan.Steps) != 1 || plan.Steps[0].Kind != planned.MoveAway || len(plan.Decisions) > 0 {
		t.Error(describe(plan))
	}
}

func TestDeletedSegmentsAreFetchedToo(t *testing.T) {
	for _, base := range []int64{0, 2} {
		c, o := afterCleanStop(t, eligible)
		size := int64(len(c.Log(0)))
		c.Remove(0, batchtest.FileName(base, ".*"))
		c.Zero(0, 2-base) // the replica is moved away even if the gap is no proof of a loss
		plan, err := Read(t.Context(), c.Open(), o)
		c.Must(err)
		if len(plan.Refetches) != 1 || plan.Refetches[0].Bytes != size {
			t.Errorf("without segment %d: the replica had %d bytes; fetched again: %+v", base, size, plan.Refetches)
		}
	}
}
