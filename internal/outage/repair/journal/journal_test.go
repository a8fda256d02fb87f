//go:build unix

package journal_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

const (
	seg0   = "/00000000000000000000"
	seg5   = "/00000000000000000005"
	points = "/recovery-point-offset-checkpoint"
)

// day is two damaged log dirs, a and b, and the changes that repair them.
type day struct {
	*testing.T
	root, keep string
}

// inMemory returns a directory on another, faster file system, if there is one.
func inMemory(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "kafsck-test")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func newDay(t *testing.T) day { return newDayIn(t, t.TempDir()) }

func newDayIn(t *testing.T, base string) day {
	d := day{t, filepath.Join(base, "data"), filepath.Join(base, "keep")}
	for name, content := range map[string]string{
		"a" + points:              "zeros",
		"a/t-0" + seg0 + ".log":   "01234 torn",
		"a/t-0" + seg0 + ".index": "old index",
		"a/backup/deep/notes":     "mine",
		"b" + points:              "0\n0\n",
	} {
		d.write(d.at(name), content)
	}
	d.must(os.Symlink("deep/notes", d.at("a/backup/link")))
	d.must(os.Chmod(d.at("a/t-0"+seg0+".log"), 0o440))
	if os.Getuid() == 0 {
		d.must(filepath.WalkDir(d.root, func(path string, _ fs.DirEntry, _ error) error { return os.Lchown(path, 4321, 4322) }))
		d.must(os.Chown(d.at("b"+points), 0, 0))
	}
	return d
}

func (d day) at(name string) string { return filepath.Join(d.root, name) }

func (d day) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d day) write(path, content string) {
	d.Helper()
	d.must(os.MkdirAll(filepath.Dir(path), 0o750))
	d.must(os.WriteFile(path, []byte(content), 0o640))
}

// owner returns the broker's user and group.
func (d day) owner() (uid, gid int) {
	info, err := os.Stat(d.at("a"))
	d.must(err)
	return place.NodeOf(info).UID, place.NodeOf(info).GID
}

// apply is one run of a repair.
func (d day) apply(o journal.Options, plan func(stage string) []journal.Change) (err error) {
	j, err := journal.Open(d.keep, []string{d.at("a"), d.at("b")}, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	if _, err := j.Resume(d.Context()); err != nil {
		return err
	}
	stage, err := j.Stage()
	if err != nil {
		return err
	}
	return j.Apply(d.Context(), plan(stage))
}

func (d day) change(changes ...journal.Change) error {
	return d.apply(journal.Options{}, func(string) []journal.Change { return changes })
}

func (d day) repair(o journal.Options) error {
	return d.apply(o, func(stage string) []journal.Change {
		d.write(stage+"/log", "56789")
		uid, gid := d.owner()
		log := d.at("a/t-0" + seg0 + ".log")
		return []journal.Change{
			journal.MoveAway(d.at("a/backup")),
			journal.MoveAway(d.at("a" + points)),
			journal.Write(d.at("a/t-0"+seg0+".index"), []byte("new index")),
			journal.Write(log, []byte("01234")),
			journal.Put(d.at("a/t-0"+seg5+".log"), stage+"/log"),
			journal.Put(d.at("b/t-0"+seg5+".log"), stage+"/log"),
			journal.Permit(d.at("a/t-0")),
			journal.Chown(d.at("b"), uid, gid),
		}
	})
}

func (d day) undo(o journal.Options) error {
	_, err := journal.Undo(d.Context(), d.keep, o)
	return err
}

// state returns the mode, owner and content of everything below a directory.
func (d day) state(top string) map[string]string {
	all := make(map[string]string)
	d.must(filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if err != nil || path == top {
			return err
		}
		var content []byte
		if !info.IsDir() {
			content, _ = os.ReadFile(path)
		}
		stat := info.Sys().(*syscall.Stat_t)
		all[path[len(top)+1:]] = fmt.Sprintf("%v %d:%d %s", info.Mode(), stat.Uid, stat.Gid, content)
		return nil
	}))
	return all
}

func (d day) requireState(when string, want map[string]string) {
	d.Helper()
	if got := d.state(d.root); !maps.Equal(want, got) {
		d.Fatalf("%s (-want +got):\n%s", when, cmp.Diff(want, got))
	}
}

// repaired returns the state after the repair.
func (d day) repaired() map[string]string {
	uid, gid := d.owner()
	dir, file := fmt.Sprintf("drwxr-x--- %d:%d ", uid, gid), fmt.Sprintf("-rw-r----- %d:%d ", uid, gid)
	return map[string]string{
		"a": dir, "a/t-0": dir, "b": dir, "b/t-0": dir,
		"a/t-0" + seg0 + ".log":   file + "01234",
		"a/t-0" + seg0 + ".index": file + "new index",
		"a/t-0" + seg5 + ".log":   file + "56789",
		"b/t-0" + seg5 + ".log":   file + "56789",
		"b" + points:              file + "0\n0\n",
	}
}

func TestMain(m *testing.M) { fixture.RunOnDisk(m) }

func TestApplyAndUndo(t *testing.T) {
	for _, keep := range []string{t.TempDir(), inMemory(t)} {
		d := newDay(t)
		d.keep = keep
		d.must(os.Chtimes(d.at("a/backup/deep/notes"), time.Time{}, time.Unix(0, 0))) // as from a reproducible archive
		before := d.state(d.root)
		nodes, _ := place.Scan(d.root)

		var done, total int64
		d.must(d.repair(journal.Options{Progress: func(a, b int64) { done, total = a, b }}))
		d.requireState("repaired", d.repaired())
		if done == 0 || done != total {
			t.Errorf("progress ends at %d of %d", done, total)
		}
		a, _ := os.Stat(d.at("a/t-0" + seg5 + ".log"))
		b, _ := os.Stat(d.at("b/t-0" + seg5 + ".log"))
		if os.SameFile(a, b) {
			t.Error("two replicas share a file")
		}
		kept := d.state(d.keep)
		if got := kept["old/2/1-a/t-0"+seg0+".log"]; !strings.HasSuffix(got, "01234 torn") {
			t.Errorf("the old log isn't kept: %q", kept)
		}
		d.must(d.repair(journal.Options{}))
		if diff := cmp.Diff(kept, d.state(d.keep)); diff != "" {
			t.Errorf("a second run did something:\n%s", diff)
		}
		for range 2 {
			d.must(d.undo(journal.Options{}))
			d.requireState("undone", before)
		}
		if now, _ := place.Scan(d.root); !cmp.Equal(nodes, now) {
			t.Errorf("times differ:\n%s", cmp.Diff(nodes, now))
		}
	}
}

func TestReplaceDirectoriesAndKinds(t *testing.T) {
	d := newDay(t)
	elsewhere := d.at("disk/t-1")
	d.write(elsewhere+seg0+".log", "moved")
	d.must(os.Symlink(elsewhere, d.at("a/t-1")))
	d.write(d.at("b/t-0"+seg5+".log"), "diverged")
	d.write(d.at("b/t-1"), "a file")
	before := d.state(d.root)
	d.must(d.change(
		journal.Put(d.at("b/t-0"), d.at("a/t-0")),
		journal.Put(d.at("b/t-1"), d.at("a/t-1")),
		journal.Write(d.at("a/t-1"+seg0+".log"), []byte("mended")),
		journal.Write(d.at("a/backup"), []byte("no directory")),
		journal.MoveAway(d.at("a/gone-0/x")),
		journal.Write(d.at("a/new-0/x"), nil),
	))
	now := d.state(d.root)
	for name, want := range map[string]string{
		"b/t-0" + seg0 + ".log": "01234 torn", "b/t-0" + seg5 + ".log": "", "b/t-1" + seg0 + ".log": "moved",
		"disk/t-1" + seg0 + ".log": "mended", "a/backup": "no directory", "a/gone-0": "", "a/new-0": " ",
	} {
		if got := now[name]; !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	d.must(d.undo(journal.Options{}))
	d.requireState("undone", before)
}

func TestRefusesOnceABrokerHasWritten(t *testing.T) {
	for name, write := range map[string]func(d day){
		"to a repaired log":  func(d day) { d.write(d.at("a/t-0"+seg5+".log"), "56789 more") },
		"to a new partition": func(d day) { d.write(d.at("b/t-0/leader-epoch-checkpoint"), "0\n0\n") },
		"a new segment":      func(d day) { d.write(d.at("a/t-0/00000000000000000010.log"), "") },
		"a checkpoint":       func(d day) { d.write(d.at("a"+points), "0\n0\n") },
		"by removing a file": func(d day) { d.must(os.Remove(d.at("b" + points))) },
	} {
		d := newDay(t)
		d.must(d.repair(quick))
		write(d)
		before := d.state(d.root)
		if err := d.undo(quick); !errors.Is(err, journal.ErrWritten) {
			t.Errorf("undo after writing %s: %v", name, err)
		}
		if err := d.change(journal.Write(d.at("a/u-0/x"), nil)); !errors.Is(err, journal.ErrWritten) {
			t.Errorf("another repair after writing %s: %v", name, err)
		}
		d.requireState(name, before)
	}
}

// A journal that was copied with its log dirs undoes the copies.
func TestUndoInACopy(t *testing.T) {
	d, elsewhere := newDay(t), filepath.Join(t.TempDir(), "copy")
	before := d.state(d.root)
	d.must(d.repair(quick))
	d.must(exec.Command("cp", "-a", filepath.Dir(d.root), elsewhere).Run())
	copied := day{t, filepath.Join(elsewhere, "data"), filepath.Join(elsewhere, "keep")}

	d.must(os.Rename(copied.at("b"), copied.at("c")))
	if err := copied.undo(quick); !errors.Is(err, place.ErrRefused) {
		t.Error("with one of two log dirs:", err)
	}
	d.must(os.Rename(copied.at("c"), copied.at("b")))
	d.must(copied.undo(quick))
	copied.requireState("the copy", before)
	d.requireState("the original", d.repaired())

	alone := filepath.Join(t.TempDir(), "moved")
	d.must(os.Rename(d.keep, alone))
	d.keep = alone
	d.must(d.undo(quick))
	d.requireState("after the journal moved alone", before)
}

func TestLocks(t *testing.T) {
	d := newDay(t)
	d.must(d.apply(quick, func(string) []journal.Change {
		if locktest.Free(d.at("a")) || locktest.Free(d.at("b")) {
			t.Error("a broker can start during a repair")
		}
		return nil
	}))
	locktest.Hold(t, d.at("b"))
	before := d.state(d.root)
	for _, err := range []error{d.repair(quick), d.undo(quick)} {
		if !errors.Is(err, brokerlock.ErrHeld) {
			t.Error("beside a broker:", err)
		}
	}
	d.requireState("refused", before)
}

func TestRefusals(t *testing.T) {
	edit := func(old, with string) func(day) {
		return func(d day) {
			d.must(d.repair(quick))
			text, _ := os.ReadFile(d.keep + "/journal.jsonl")
			d.write(d.keep+"/journal.jsonl", strings.Replace(string(text), old, with, 1))
		}
	}
	repair, undo := func(d day) error { return d.repair(quick) }, func(d day) error { return d.undo(quick) }
	for _, c := range []struct {
		want    string
		prepare func(day)
		run     func(day) error
	}{
		{"is not empty", func(d day) { d.write(d.keep+"/staged/mine", "") }, repair},
		{"is inside", nil, func(d day) error { d.keep = d.at("a/keep"); return repair(d) }},
		{"neither in a log dir", nil, func(d day) error { return d.change(journal.Write(d.at("c"), nil)) }},
		{"never replaced", nil, func(d day) error { return d.change(journal.MoveAway(d.at("a"))) }},
		{"holds no journal", nil, undo},
		{"has version 3", edit(`"version":1`, `"version":3`), undo},
		{"is damaged", edit(`"name":"backup"`, `"name":"../backup"`), undo},
		{"is damaged", edit(`"type":"end"`, "\x00\x00"), undo},
		{"belongs to a repair of", edit(`/b"]`, `/c"]`), repair},
		{"kept file is missing", func(d day) { d.must(repair(d)); d.must(os.RemoveAll(d.keep + "/old/2/1-a/t-0")) }, undo},
	} {
		d := newDay(t)
		if c.prepare != nil {
			c.prepare(d)
		}
		before := d.state(d.root)
		if err := c.run(d); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
		d.requireState(c.want, before)
	}
}
