//go:build unix

package journal_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

// quick skips the syncs.
var quick = journal.Options{Fault: func(_, _ string) error { return nil }}

// fault fails one write with a full disk.
type fault struct {
	at      int
	killed  bool // all later writes fail too
	noLinks bool // as between file systems
	noTimes bool // as on an SMB share
	writes  int
}

func (f *fault) options() journal.Options {
	return journal.Options{Fault: func(operation, path string) error {
		if operation == "link" && f.noLinks {
			return syscall.EXDEV
		}
		if operation == "set the time of" && f.noTimes {
			return syscall.EPERM
		}
		if f.writes++; f.writes == f.at && operation == "write" {
			if file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0); err == nil {
				file.WriteString(`{"type":"torn`)
				file.Close()
			}
		}
		if f.writes == f.at || f.killed && f.writes > f.at {
			return syscall.ENOSPC
		}
		return nil
	}}
}

// requireHarmless checks what a broker would find in a half-done repair.
func (d day) requireHarmless(when string) {
	d.Helper()
	now := d.state(d.root)
	log, index := now["a/t-0"+seg0+".log"], now["a/t-0"+seg0+".index"]
	torn := strings.HasSuffix(log, "torn")
	switch {
	case !strings.Contains(log, "01234"):
		d.Fatalf("%s: records are gone: %q", when, now)
	case index == "" || strings.HasSuffix(index, "old index") && !torn || strings.HasSuffix(index, "new index") && torn:
		d.Fatalf("%s: the index doesn't fit the log: %q", when, now)
	case now["b/t-0"] != "" && !strings.HasSuffix(now["b/t-0"+seg5+".log"], "56789"):
		d.Fatalf("%s: a new partition is incomplete: %q", when, now)
	case (now["a/backup"] == "" || now["a"+points] == "") && (torn || now["b/t-0"] == ""):
		d.Fatalf("%s: the broker can start before its logs are repaired: %q", when, now)
	}
	for name, state := range now {
		if _, ok := logdir.ParsePartitionDir(filepath.Base(name)); !ok && state[0] == 'd' && strings.Count(name, "/") == 1 && name != "a/backup" {
			d.Fatalf("%s: %s stops a broker", when, name)
		}
	}
}

// survives injects one fault, and restores the day. It reports whether the run had so
// many writes.
func (d day) survives(f fault, inUndo, forward bool) bool {
	when, before, run := fmt.Sprint("write ", f.at), d.state(d.root), d.repair
	d.must(os.RemoveAll(d.keep))
	undisturbed := (&fault{noTimes: f.noTimes}).options()
	if inUndo {
		d.must(d.repair(undisturbed))
		run = d.undo
	}
	if err := run(f.options()); errors.Is(err, syscall.ENOSPC) != (f.writes >= f.at) {
		d.Fatalf("%s: %v", when, err)
	}
	d.requireHarmless(when)
	if forward {
		d.must(d.repair(undisturbed))
		d.requireState(when+", resumed", d.repaired())
	}
	d.must(d.undo(undisturbed))
	d.requireState(when+", undone", before)
	return f.writes >= f.at
}

// A broker that ran on a half-done repair makes the prepared files stale.
func TestBrokerAfterKill(t *testing.T) {
	d := newDay(t)
	err := d.repair(journal.Options{Fault: func(operation, path string) error {
		if operation == "rename" && strings.HasSuffix(path, seg0+".log") {
			return syscall.EIO
		}
		return nil
	}})
	if !errors.Is(err, syscall.EIO) {
		t.Fatal(err)
	}
	d.write(d.at("a/t-0"+seg0+".log"), "01234 and new records")
	if err := d.repair(quick); !errors.Is(err, journal.ErrWritten) {
		t.Fatal(err)
	}
	d.keep += "-2"
	d.must(d.repair(quick))
	d.requireState("with a new directory", d.repaired())
}

func TestOrder(t *testing.T) {
	d := newDay(t)
	d.write(d.at("a/t-0/leader-epoch-checkpoint"), "\x00\x00")
	d.write(d.at("a/u-0"+seg0+".log"), "")
	want := []string{
		"a/t-0/partition.metadata",
		"a/t-0" + seg5 + ".log", "a/t-0" + seg5 + ".txnindex", "a/t-0" + seg5 + ".index",
		"a/t-0" + seg0 + ".log", // it shrinks
		"a/t-0" + seg5 + ".snapshot",
		"a/u-0/leader-epoch-checkpoint", "a/u-0" + seg0 + ".log", "a/u-0" + seg5 + ".log",
		"b/log-start-offset-checkpoint",
		"a/t-0/leader-epoch-checkpoint",
		"a" + points,
	}
	d.requireOrder(want)
}

func TestEpochsFollowALogThatShrinks(t *testing.T) {
	newDay(t).requireOrder([]string{"a/t-0" + seg0 + ".log", "a/t-0/leader-epoch-checkpoint"})
}

func TestADamagedTopicIDIsReplacedAfterAllLogs(t *testing.T) {
	d := newDay(t)
	d.write(d.at("a/s-0/partition.metadata"), "\x00\x00")
	d.requireOrder([]string{"a/t-0" + seg0 + ".log", "a/s-0/partition.metadata"})
}

func TestAMetadataSnapshotPrecedesItsLog(t *testing.T) {
	const base = "a/__cluster_metadata-0" + seg5
	d := newDay(t)
	d.write(d.at(base+".log"), "")
	d.requireOrder([]string{base + "-0000000001.checkpoint", base + ".log"})
}

// requireOrder writes the files in one repair, and checks that they are put in place in this order.
func (d day) requireOrder(want []string) {
	d.Helper()
	var got []string
	d.must(d.apply(journal.Options{Fault: func(operation, path string) error {
		if operation == "rename" {
			got = append(got, path[strings.LastIndex(path, "/data/")+len("/data/"):])
		}
		return nil
	}}, func(string) (changes []journal.Change) {
		for _, name := range want {
			changes = append(changes, journal.Write(d.at(name), []byte("new")))
		}
		return changes
	}))
	if diff := cmp.Diff(want, got); diff != "" {
		d.Error(diff)
	}
}

// The directory may be what keeps a broker from starting, and so from truncating the damaged log.
func TestAReplicaIsMovedAwayAfterAllLogsAreRepaired(t *testing.T) {
	d := newDay(t)
	replica, log := d.at("a/s-0"), d.at("a/t-0"+seg0+".log")
	d.write(replica+seg0+".log", "garbage")
	failAtLog := journal.Options{Fault: func(operation, path string) error {
		if operation == "rename" && strings.HasSuffix(path, "t-0"+seg0+".log") {
			return syscall.EIO
		}
		return nil
	}}
	err := d.apply(failAtLog, func(string) []journal.Change {
		return []journal.Change{journal.MoveAway(replica), journal.Write(log, []byte("01234"))}
	})
	if _, stays := d.state(d.root)["a/s-0"]; !stays || !errors.Is(err, syscall.EIO) {
		t.Errorf("the replica stays: %t, error: %v", stays, err)
	}
}
