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

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

const block = 4096

// fullDay is a day whose log dirs fill their disk. The journal is on another one.
type fullDay struct {
	day
	size, inodes int64 // of the disk
}

func newFullDay(t *testing.T, ofInodes bool) fullDay {
	d := fullDay{day: newDayIn(t, inMemory(t)), size: 1 << 40, inodes: 1 << 30}
	d.write(d.at("a/z-0"+seg0+".log"), strings.Repeat("x", 3*block))
	d.write(d.at("a/z-0"+seg0+".index"), "index")
	d.write(d.at("a/.lock"), "") // as after a crash
	d.write(d.at("b/.lock"), "")
	if size, inodes := d.used(); ofInodes {
		d.inodes = inodes
	} else {
		d.size = size
	}
	return d
}

func (d fullDay) used() (size, inodes int64) {
	tree, err := place.Scan(d.root)
	d.must(err)
	for _, n := range tree {
		size += (n.Size + block - 1) / block * block
	}
	return size, int64(len(tree))
}

// options adds the two disks to the options of a test, and fails each write that overfills one.
func (d fullDay) options(o journal.Options) journal.Options {
	mayHaveGrown := true // measuring takes longer than the writes do
	return journal.Options{
		Space: func(path string) (logdir.Space, error) {
			if !strings.HasPrefix(path, d.root) {
				return logdir.Space{ID: "spare", Free: 1 << 40, Block: block}, nil
			}
			size, inodes := d.used()
			return logdir.Space{ID: "full", Free: d.size - size, Block: block, Inodes: d.inodes, FreeInodes: d.inodes - inodes}, nil
		},
		Fault: func(operation, path string) error {
			if mayHaveGrown {
				if size, inodes := d.used(); size > d.size || inodes > d.inodes {
					d.Fatalf("before %s %s, the disk has %d bytes in %d files", operation, path, size, inodes)
				}
			}
			mayHaveGrown = !strings.HasPrefix(path, d.keep) && operation != "sync"
			if operation == "link" {
				return syscall.EXDEV
			}
			return o.Fault(operation, path)
		},
	}
}

// repair moves a replica away, and writes a checkpoint and an index.
func (d fullDay) repair(o journal.Options) error {
	return d.apply(d.options(o), func(stage string) []journal.Change {
		d.write(stage+"/index", "new index")
		return []journal.Change{
			journal.Put(d.at("a/t-0"+seg0+".index"), stage+"/index"),
			journal.Write(d.at("a"+points), []byte("0\n0\n")),
			journal.MoveAway(d.at("a/z-0")),
			journal.MoveAway(d.at("a/backup")),
		}
	})
}

func (d fullDay) requireRepaired(when string) {
	d.Helper()
	now := d.state(d.root)
	written := strings.HasSuffix(now["a"+points], "0\n0\n") && strings.HasSuffix(now["a/t-0"+seg0+".index"], "new index")
	if !written || now["a/z-0"]+now["a/backup"] != "" {
		d.Fatalf("%s: %q", when, now)
	}
}

func (d fullDay) survivesKill(at int, killed string) bool {
	when, before, f := fmt.Sprint("write ", at), d.state(d.root), fault{at: at, killed: true}
	d.must(os.RemoveAll(d.keep))
	var err error
	if killed == "undo" {
		d.must(d.repair(quick))
		err = d.undo(d.options(f.options()))
	} else {
		err = d.repair(f.options())
	}
	if errors.Is(err, syscall.ENOSPC) != (f.writes >= at) {
		d.Fatalf("%s: %v", when, err)
	}
	if now := d.state(d.root); now["a/backup"] == "" && strings.HasSuffix(now["a/t-0"+seg0+".index"], "old index") {
		d.Fatalf("%s: the broker can start before its index is repaired", when)
	}
	if killed == "repair, then resumed" {
		// A new plan would no longer know the replica that was moved away.
		if d.state(d.root)["a/z-0"] == "" {
			d.must(d.apply(d.options(quick), func(string) []journal.Change { return nil }))
		} else {
			d.must(d.repair(quick))
		}
		d.requireRepaired(when)
	}
	d.must(d.undo(d.options(quick)))
	d.requireState(when+", undone", before)
	return f.writes >= at
}

func TestFullDiskIsRefusedIfNothingBecomesFree(t *testing.T) {
	for want, ofInodes := range map[string]bool{"4.1 kB more": false, "1 more free inode": true} {
		d := newFullDay(t, ofInodes)
		before := d.state(d.root)
		err := d.apply(d.options(quick), func(string) []journal.Change {
			return []journal.Change{journal.Write(d.at("a"+points), []byte("0\n0\n"))}
		})
		if !errors.Is(err, place.ErrRefused) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		d.requireState(want, before)
	}
}

// Without a free inode there is no .lock. It is taken as soon as there is one.
func TestLockFollowsTheRoom(t *testing.T) {
	d := newFullDay(t, false)
	d.must(os.Remove(d.at("a/.lock")))
	// No lock is made in a directory without a file of a broker.
	d.must(os.Rename(d.at("a"+points), d.at("hidden")))
	locked := false
	o := d.options(journal.Options{Fault: func(operation, path string) error {
		if operation == "rename" && filepath.Ext(path) == ".index" {
			locked = !locktest.Free(d.at("a"))
		}
		return nil
	}})
	d.must(d.apply(o, func(string) []journal.Change {
		d.must(os.Rename(d.at("hidden"), d.at("a"+points)))
		return []journal.Change{journal.MoveAway(d.at("a/z-0")), journal.Write(d.at("a/t-0"+seg0+".index"), []byte("new"))}
	}))
	if !locked {
		t.Error("a broker can start once there is room")
	}
}

// The .lock of an undo takes an inode that the disk didn't have before the repair.
func TestUndoGivesUpItsLockForTheLastInode(t *testing.T) {
	d := newFullDay(t, false)
	d.must(os.Remove(d.at("a/.lock")))
	before := d.state(d.root)
	d.must(d.repair(quick))
	d.size, d.inodes = 1<<40, int64(len(before))+1
	o := d.options(quick)
	// The test's disk doesn't stop a .lock, so it counts the inodes only when a file is made.
	o.Fault = func(operation, _ string) error {
		switch _, inodes := d.used(); {
		case operation == "link":
			return syscall.EXDEV
		case operation == "create" && inodes == d.inodes:
			return syscall.ENOSPC
		}
		return nil
	}
	d.must(d.undo(o))
	d.requireState("undone", before)
}
