package aged_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/chaos"
)

// These tests lay one fault on every replica of a broker, so that it meets each kind of topic,
// of batch and of leftover that a life has.

// hurtAll returns the paths of the replicas on broker 1 that a fault has changed.
func (o operator) hurtAll(hurt func(*aged.Replica) bool) (paths []string) {
	for _, name := range o.Names() {
		for _, r := range o.Replicas[name] {
			if r.Node == 1 && hurt(r) {
				paths = append(paths, r.Path)
			}
		}
	}
	if len(paths) < 10 {
		o.Fatalf("the fault fits only %d replicas", len(paths))
	}
	return paths
}

func (o operator) requireNamed(paths []string, lines []line) {
	o.Helper()
	for _, path := range paths {
		names := func(l line) bool { return l.Path == path || filepath.Dir(l.File) == path }
		if !slices.ContainsFunc(lines, names) {
			o.Errorf("nothing names %s", o.short(path))
		}
	}
}

// After a crash, the start splits a segment whose offsets overflow. That doesn't mend a wrong offset.
func TestNoOverflowByAFlipIsLeftToTheStart(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "01-all-killed"}.Lay(t)}
	hurt := o.hurtAll(func(r *aged.Replica) bool { return r.FlipLastOffset(36) })
	problems := o.on(o.Dirs(), "status").of("problem")
	o.requireNamed(hurt, slices.DeleteFunc(problems, func(l line) bool { return !strings.HasPrefix(l.Command, "kafsck repair") }))
}

func TestEveryLostDirectoryIsFound(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	hurt := o.hurtAll(func(r *aged.Replica) bool {
		l := r.Load()
		hasRecords := l.End > l.Start
		if hasRecords {
			r.Remove("")
		}
		return hasRecords
	})
	o.requireNamed(hurt, o.on(o.Dirs(1), "status").of("problem"))
}

// After a clean stop, the newest index gives the log its end, which may then be below its start.
func TestEveryNewestIndexIsRebuilt(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	hurt := o.hurtAll(func(r *aged.Replica) bool {
		indexes, _ := filepath.Glob(r.File("*.index"))
		newest := indexes[len(indexes)-1]
		if info, err := os.Stat(newest); err != nil || info.Size() == 0 {
			return false
		}
		r.Garble(filepath.Base(newest), 0, 1<<20)
		return true
	})
	problems := o.on(o.Dirs(1), "status").of("problem")
	o.requireNamed(hurt, slices.DeleteFunc(problems, func(l line) bool { return !strings.HasPrefix(l.Command, "kafsck rebuild-index") }))
}

// With ZooKeeper any replica may lead, also one that retention has passed.
func TestAReplicaBelowTheOthersStartIsFilled(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "zk-clean"}.Lay(t)}
	behind := o.Replica(2, "plain-0")
	behind.Restore()
	end := behind.Load().End
	o.setLine(behind, highWatermarks, end)
	o.setLine(behind, recoveryPoints, end)
	behind.Zero("0.log", 512, 512)
	for _, node := range []int32{1, 3} {
		o.Replica(node, "plain-0").Expire(end + 1)
	}
	o.on(o.Dirs(), "repair", "--topic", "plain", "--apply", "--keep-in", t.TempDir())
	if status := o.on(o.Dirs(), "status", "--topic", "plain").of("status")[0]; status.Start != "yes" {
		t.Errorf("start? %s: %s", status.Start, status.Reason)
	}
	want := o.Replica(1, "plain-0").Load()
	got := slices.DeleteFunc(behind.Load().Committed(), func(r aged.Record) bool { return r.Offset < want.Start })
	if chaos.Digest(got) != chaos.Digest(want.Committed()) {
		t.Errorf("it has %d of %d records", len(got), len(want.Committed()))
	}
}

// Retention has emptied the partition. A replica that is made anew must not begin at 0 again.
func TestAnEmptyReplicaKeepsItsOffset(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "zk-clean"}.Lay(t)}
	var end int64
	for _, r := range o.Replicas["plain-0"] {
		end = r.Load().End
		r.Expire(end)
		if err := os.WriteFile(r.File(fmt.Sprint(end, ".log")), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	gone := o.Replica(3, "plain-0")
	gone.Remove("")
	o.on(o.Dirs(), "repair", "--topic", "plain", "--apply", "--keep-in", filepath.Join(filepath.Dir(o.Root), "kept"))
	if got := gone.Load().End; got != end {
		t.Errorf("it ends at %d, not at %d", got, end)
	}
	o.requireNoError(o.Dirs(), "status", "--topic", "plain")
}
