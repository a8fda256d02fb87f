package repair

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

// Records are never given up while a directory in the given log dirs has them.
func TestEveryCopyAtHandIsASource(t *testing.T) {
	meta := func(c *testCluster, node int) string { return filepath.Join(c.Dirs[node], "meta.properties") }
	for name, hide := range map[string]func(*testCluster) error{
		"a copy of the log dir": func(c *testCluster) error { return os.WriteFile(meta(c, 1), c.Read(meta(c, 0)), 0o600) },
		"no meta.properties":    func(c *testCluster) error { return os.Remove(meta(c, 1)) },
		"a backup with a date": func(c *testCluster) error {
			defer func() { c.Dirs = c.Dirs[:1] }()
			return os.Rename(c.Replica(1), c.Replica(0)+"-20240101")
		},
		"a backup beside it": func(c *testCluster) error {
			defer func() { c.Dirs = c.Dirs[:1] }()
			return os.Rename(c.Replica(1), c.Replica(0)+".bak")
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "abc|def", "abcdef")
			c.Zero(0, 1)
			c.Must(hide(c))
			if applied := c.apply(accepting); applied.Losses != nil || c.Picture(0) != "abcdef" {
				t.Errorf("%s after %s", c.Picture(0), describe(applied.Plan))
			}
		})
	}
}

// The two directories of a move between disks repair each other, wherever the damage is.
func TestMoveBetweenDisks(t *testing.T) {
	for damage := range 9 {
		c := newCluster(t, "abc|def", "ab|cd")
		c.Must(os.WriteFile(filepath.Join(c.Dirs[1], "meta.properties"), c.Read(filepath.Join(c.Dirs[0], "meta.properties")), 0o600))
		want, o := "abcdef", unasked
		if damage < 8 {
			c.Zero(damage/4, int64(damage%4))
		} else {
			c.Must(os.RemoveAll(c.Replica(0)))
			want, o = "abcd._", accepting
		}
		future := c.Replica(1) + ".0123456789abcdef0123456789abcdef-future"
		c.Must(os.Rename(c.Replica(1), future))
		c.gives(o, want)
		cutByTheStart := damage == 6 || damage == 7 // it then follows the current log again
		if c.Must(os.Rename(future, c.Replica(1))); c.Picture(1) != "abcd" && !cutByTheStart {
			t.Errorf("damage %d: the target of the move has %s", damage, c.Picture(1))
		}
	}
}

// Wherever a run is killed, the next one names what the repair gives up.
func TestResumedRepairNamesItsLosses(t *testing.T) {
	resumed := 0
	for kill := 1; ; kill += 3 {
		c, keep, writes := newCluster(t, "abc"), t.TempDir(), 0
		c.Zero(0, 1)
		_, err := Apply(t.Context(), c.Open(), accepting, keep, journal.Options{Fault: func(_, _ string) error {
			if writes++; writes >= kill {
				return syscall.EIO
			}
			return nil
		}})
		if written, _ := os.ReadFile(filepath.Join(keep, logdir.RepairJournal)); err == nil || bytes.Contains(written, []byte(`"end"`)) {
			break
		}
		applied, err := Apply(t.Context(), c.Open(), accepting, keep, journal.Options{})
		if c.Must(err); len(applied.Losses) != 1 || applied.Losses[0].String() != "t-0: offset 1" {
			t.Errorf("killed at write %d: the losses are %v", kill, applied.Losses)
		}
		resumed += applied.Resumed
	}
	if resumed == 0 {
		t.Error("no run was killed between its steps")
	}
}

func TestSpareWithoutEpochsToJudgeItIsADecision(t *testing.T) {
	c := newCluster(t, "abc")
	spare := c.Replica(0) + ".bak"
	c.Must(os.Rename(c.Replica(0), spare))
	if applied := c.apply(unasked); applied.Changed || applied.Decisions[0].Kind != decision.Unseen {
		t.Fatal(describe(applied.Plan))
	}
	c.gives(Options{Prefer: []string{spare}}, "abc")
}

func TestSpareOnAnotherMachineIsAwaited(t *testing.T) {
	c := newCluster(t, "abc", "abc")
	c.Must(os.CopyFS(c.Replica(1)+".bak", os.DirFS(c.Replica(1))))
	c.Zero(0, 1)
	c.Zero(1, 1)
	other, err := survey.Inventory(t.Context(), (&testCluster{&drawn.Cluster{T: t, Dirs: c.Dirs[1:]}}).Open())
	c.Must(err)
	c.Dirs = c.Dirs[:1]
	c.asks(Options{Remote: []*inventory.Broker{other}}, decision.Elsewhere)
}

func TestPreferredCopyThatIsOlderDropsNothing(t *testing.T) {
	c, backup := newCluster(t, "axc/de"), newCluster(t, "abc")
	c.gives(Options{From: backup.Dirs, Prefer: []string{backup.Replica(0)}}, "abcde")
}

func TestInterruptedCleaner(t *testing.T) {
	c := newCluster(t, "abc|d", "abc|d")
	name := c.Files(0, "*.timeindex")[0]
	c.Must(os.WriteFile(name+".swap", c.Read(name)[:12], 0o600))
	c.Zero(0, 1)
	if c.gives(unasked, "abcd"); c.Files(0, "*.swap") != nil {
		t.Error("a stale index will replace the new one")
	}
}

// The plan refuses what --apply would.
func TestTooManyCopiesAreRefusedByThePlan(t *testing.T) {
	c := newCluster(t, "abc|def")
	c.Zero(0, 1)
	var o Options
	for range 62 {
		o.From = append(o.From, newCluster(t, "abcdef").Dirs...)
	}
	plan, err := Read(c.Context(), c.Open(), o)
	c.Must(err)
	if plan.Unread != nil || plan.Steps == nil {
		t.Fatalf("62 backups: %v, %s", plan.Unread, describe(plan))
	}
	o.From = append(o.From, newCluster(t, "abcdef").Dirs...)
	plan, err = Read(c.Context(), c.Open(), o)
	c.Must(err)
	if !strings.Contains(fmt.Sprint(plan.Unread), "limit of 62 other copies") || plan.Steps != nil {
		t.Errorf("63 backups: %v, %s", plan.Unread, describe(plan))
	}
}
