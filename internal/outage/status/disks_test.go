//go:build unix

package status_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// oddDisk is a cluster whose first log dir is on a disk of its own.
type oddDisk struct {
	*drawn.Cluster
	readOnly bool
	size     int64
}

func onFullDisk(c *drawn.Cluster) *oddDisk {
	d := &oddDisk{Cluster: c}
	d.size = d.used()
	return d
}

func onReadOnlyDisk(c *drawn.Cluster) *oddDisk {
	return &oddDisk{Cluster: c, readOnly: true, size: 1 << 40}
}

func (d *oddDisk) used() (bytes int64) {
	tree, err := place.Scan(d.Dirs[0])
	d.Must(err)
	for _, n := range tree {
		bytes += (n.Size + 4095) / 4096 * 4096
	}
	return bytes
}

func (d *oddDisk) space(path string) (logdir.Space, error) {
	if _, below := place.Below(d.Dirs[0], path); below {
		return logdir.Space{ID: "odd", Size: d.size, Free: d.size - d.used(), Block: 4096, ReadOnly: d.readOnly}, nil
	}
	return logdir.Space{ID: "other", Size: 1 << 40, Free: 1 << 40, Block: 4096}, nil
}

func (d *oddDisk) Open() *store.Store {
	return storetest.With(d.T, store.Options{Space: d.space}, d.Dirs...)
}

// advice returns the answers of status and of repair.
func (d *oddDisk) advice(o repair.Options) (*status.Report, *repair.Plan) {
	report, err := status.Read(d.Context(), d.Open(), o, facts.Options{})
	d.Must(err)
	plan, err := repair.Read(d.Context(), d.Open(), o)
	d.Must(err)
	return report, plan
}

func (d *oddDisk) apply(o repair.Options) (*repair.Applied, error) {
	return repair.Apply(d.Context(), d.Open(), o, d.TempDir(), journal.Options{Space: d.space, Fault: func(operation, _ string) error {
		if operation == "link" {
			return syscall.EXDEV
		}
		return nil
	}})
}

func ledByAnother(c *drawn.Cluster) (o repair.Options) {
	var err error
	o.Leaders, err = described.Read(strings.NewReader(terminal.WithSummaries("Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1\n")))
	c.Must(err)
	return o
}

func TestARepairThatMakesRoomComesFirst(t *testing.T) {
	c := drawn.New(t, strings.Repeat("a", 400)+"|b")
	c.Zero(0, 1)
	points := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 401})
	c.Must(os.WriteFile(filepath.Join(c.Dirs[0], "recovery-point-offset-checkpoint"), points, 0o600))
	d, o := onFullDisk(c), ledByAnother(c)
	if report, _ := d.advice(unasked); report.Question == nil {
		t.Errorf("without --leaders, status doesn't ask who leads: %+v", report.Next)
	}
	report, plan := d.advice(o)
	for _, next := range []advice.Step{report.Next, plan.Next()} {
		if !next.Repairs() || !strings.Contains(next.Instruction, "another file system") {
			t.Errorf("%s: %s", next.Instruction, next.Line())
		}
	}
	applied, err := d.apply(o)
	if c.Must(err); len(applied.Steps) != 1 || len(applied.Decisions) > 0 {
		t.Error(applied.Steps, applied.Decisions)
	}
	if report, _ := d.advice(o); report.Start != facts.Yes {
		t.Error(report.Reason)
	}
}

func TestRoomComesBeforeARepairThatNeedsIt(t *testing.T) {
	c := drawn.New(t, "abc|d", "abc|d")
	c.Zero(0, 1)
	d := onFullDisk(c)
	report, plan := d.advice(unasked)
	for _, next := range []advice.Step{report.Next, plan.Next()} {
		if !strings.HasPrefix(next.Line(), "kafsck usage --free") {
			t.Errorf("%s: %s", next.Instruction, next.Line())
		}
	}
	if _, err := d.apply(unasked); !errors.Is(err, place.ErrRefused) {
		t.Error(err)
	}
}

func TestOnlyReplicasThatOthersLeadAreOfferedForRoom(t *testing.T) {
	c := drawn.New(t, "abc|d")
	d := onFullDisk(c)
	moves := func(s advice.Step) bool { return strings.Contains(s.Line(), "mv "+c.Replica(0)) }
	offline, err := described.Read(strings.NewReader(terminal.WithSummaries("Topic: t Partition: 0 Leader: none Replicas: 0,1 Isr: 0\n")))
	c.Must(err)
	var nobodyLeads repair.Options
	nobodyLeads.Leaders = offline
	for i, o := range []repair.Options{ledByAnother(c), nobodyLeads, unasked} {
		if _, plan := d.advice(o); slices.ContainsFunc(plan.Decisions[0].Choices, moves) != (i == 0) {
			t.Errorf("case %d: %+v", i, plan.Decisions[0].Choices)
		}
	}
}

// Broker 1 still has partition 0, so only a start loses its records. Nobody else has partition 1.
func TestAnEmptyLeaderIsNoLossWhileAnotherReplicaExists(t *testing.T) {
	c := drawn.New(t, "abc|d")
	c.Must(os.RemoveAll(c.Replica(0)))
	checkpoints, err := filepath.Glob(filepath.Join(c.Dirs[0], "*-checkpoint"))
	c.Must(err)
	for _, checkpoint := range checkpoints {
		c.Must(os.Remove(checkpoint))
	}
	var o repair.Options
	o.Leaders, err = described.Read(strings.NewReader(terminal.WithSummaries(
		"Topic: t Partition: 0 Leader: none Replicas: 0,1 Isr: 0\nTopic: t Partition: 1 Leader: none Replicas: 0 Isr: 0\n")))
	c.Must(err)
	report, _ := (&oddDisk{Cluster: c, size: 1 << 40}).advice(o)
	rowOf := report.Table.ByPlace()
	for partition, afterRepair := range map[string]impact.Outcome{"t-0": impact.AwaitsOthers, "t-1": impact.Loses} {
		if row := rowOf[partition]; row == nil || row.IfStarted.Outcome != impact.Loses || row.AfterRepair.Outcome != afterRepair {
			t.Errorf("%s: got %+v", partition, row)
		}
	}
	if reason := report.ShortReason(); !strings.Contains(reason, "would be emptied") {
		t.Errorf("the screen doesn't warn about the other replica: %s", reason)
	}
}

// All commands name one remedy, and none prints a command that writes there.
func TestReadOnlyLogDir(t *testing.T) {
	ofIndex := func(c *drawn.Cluster) {
		c.Must(os.WriteFile(c.Files(0, "*.index")[0], []byte("garbage!garbage!"), 0o600))
	}
	ofLog := func(c *drawn.Cluster) { c.Zero(0, 1) }
	for name, x := range map[string]struct {
		replicas int
		harm     func(*drawn.Cluster)
		want     advice.Step
	}{
		"an index":   {1, ofIndex, advice.RebuildIndexElsewhere()},
		"a log":      {2, ofLog, advice.MakeWritable()},
		"a decision": {1, ofLog, advice.MakeWritable()},
	} {
		t.Run(name, func(t *testing.T) {
			c := drawn.New(t, slices.Repeat([]string{"abcdefghijklmnop|q"}, x.replicas)...)
			x.harm(c)
			d := onReadOnlyDisk(c)
			report, plan := d.advice(unasked)
			if report.Next.Instruction != x.want.Instruction || report.Question != nil || plan.Question() != nil {
				t.Errorf("status: %+v", report.Next)
			}
			if next := plan.Next(); len(plan.Steps) > 0 && (next.Instruction != x.want.Instruction || next.Line() != report.Next.Line()) {
				t.Errorf("repair: %+v", next)
			}
			all := append(plan.Together(), plan.CatchUp(), plan.Next(), report.Next)
			for _, p := range report.Problems {
				all = append(all, p.Step)
			}
			for _, decision := range plan.Decisions {
				all = append(append(all, decision.Choices...), decision.Recommended)
			}
			for _, step := range all {
				if step.StopBrokerFirst && len(step.Commands) > 0 {
					t.Error(step.Line())
				}
			}
			if _, err := d.apply(unasked); errors.Is(err, place.ErrRefused) != (len(plan.Steps) > 0) {
				t.Error(err)
			}
		})
	}
}

func TestAReadOnlyLogDirSuppliesBatches(t *testing.T) {
	c := drawn.New(t, "abc|d", "abc|d")
	c.Zero(1, 1)
	d := onReadOnlyDisk(c)
	if report, plan := d.advice(unasked); !report.Next.Repairs() || !plan.Next().Repairs() {
		t.Errorf("status: %+v; repair: %+v", report.Next, plan.Next())
	}
	_, err := d.apply(unasked)
	if c.Must(err); c.Picture(1) != "abcd" {
		t.Error(c.Picture(1))
	}
}
