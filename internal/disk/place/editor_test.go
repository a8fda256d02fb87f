//go:build unix

package place_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/place"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contentOf(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	return string(data)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func nodeAt(t *testing.T, path string) place.Node {
	t.Helper()
	info, err := os.Lstat(path)
	must(t, err)
	return place.NodeOf(info)
}

// edited is an editor on the log dir of a broker that shut down cleanly. It records each operation.
type edited struct {
	*place.Editor
	logDir, keep string
	operations   []string
	// fails names an operation that fails.
	fails string
}

func newLogDir(t *testing.T) string {
	logDir := filepath.Join(t.TempDir(), "data")
	write(t, filepath.Join(logDir, "meta.properties"), "version=1\n")
	write(t, filepath.Join(logDir, "t-0", "0.log"), "records")
	return logDir
}

func newEdited(t *testing.T) *edited {
	e := &edited{logDir: newLogDir(t), keep: filepath.Join(t.TempDir(), "keep")}
	var err error
	e.Editor, err = place.OpenEditor(e.keep, []string{e.logDir}, place.EditorOptions{Fault: func(operation, _ string) error {
		e.operations = append(e.operations, operation)
		if operation == e.fails {
			return syscall.EIO
		}
		return nil
	}})
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	return e
}

func (e *edited) changeDir(name string) string { return filepath.Join(e.logDir, name) }

func TestEditorStaysInItsDirectories(t *testing.T) {
	e := newEdited(t)
	for _, err := range []error{e.RemoveAll(e.logDir), e.MkdirAll(e.logDir + "2"), e.MkdirAll(e.keep + "2")} {
		if !errors.Is(err, place.ErrRefused) {
			t.Error(err)
		}
	}
	for _, dir := range []string{e.changeDir("a/b"), filepath.Join(e.keep, "a/b"), e.changeDir("t-0")} {
		if err := e.MkdirAll(dir); err != nil || !exists(dir) {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

func TestBelow(t *testing.T) {
	for path, want := range map[string]bool{"/data": true, "/data/t-0": true, "/data2": false, "/": false, "/data/../etc": false, "data": false} {
		if _, got := place.Below("/data", path); got != want {
			t.Errorf("%s is below /data: %t", path, got)
		}
	}
}

// A clean shutdown removes .lock. The editor then makes its own, and can give up its inode for a while.
func TestEditorMakesAndRemovesItsOwnLock(t *testing.T) {
	e := newEdited(t)
	if !e.MadeLock(e.logDir) || locktest.Free(e.logDir) {
		t.Fatal("a broker can start")
	}
	must(t, e.Unlock(e.logDir))
	if e.MadeLock(e.logDir) || exists(e.changeDir(".lock")) {
		t.Fatal(".lock is still there")
	}
	must(t, e.LockRest())
	must(t, e.LockRest())
	if !e.MadeLock(e.logDir) || locktest.Free(e.logDir) {
		t.Fatal("a broker can start after LockRest")
	}
	must(t, e.Unlock(e.logDir))
	if exists(e.changeDir(".lock")) {
		t.Error("the second LockRest took the lock twice")
	}
}

func TestEditorKeepsTheLockFileOfACrashedBroker(t *testing.T) {
	logDir := newLogDir(t)
	write(t, filepath.Join(logDir, ".lock"), "")
	e, err := place.OpenEditor(filepath.Join(t.TempDir(), "keep"), []string{logDir}, place.EditorOptions{})
	must(t, err)
	if e.MadeLock(logDir) || locktest.Free(logDir) {
		t.Error("the editor doesn't hold the broker's own .lock")
	}
	must(t, e.Close())
	if !exists(filepath.Join(logDir, ".lock")) || !locktest.Free(logDir) {
		t.Error(".lock is gone, or still held")
	}
}

func TestEditorChangesNothingBesideARunningBroker(t *testing.T) {
	stopped := newLogDir(t)
	running := newLogDir(t)
	locktest.Hold(t, running)
	keep := filepath.Join(t.TempDir(), "keep")
	_, err := place.OpenEditor(keep, []string{stopped, running}, place.EditorOptions{})
	if !errors.Is(err, brokerlock.ErrHeld) {
		t.Errorf("OpenEditor returned %v", err)
	}
	if exists(keep) || exists(filepath.Join(stopped, ".lock")) {
		t.Error("the refused editor left files")
	}
}

func TestEditorSyncsEachChange(t *testing.T) {
	e := newEdited(t)
	must(t, e.Rename(e.logDir, "t-0", "t-1"))
	must(t, e.RemoveAll(e.changeDir("t-0")))
	must(t, e.RemoveAll(e.changeDir("t-1")))
	must(t, e.Record("journal", 0, []byte("line")))
	want := []string{"rename", "sync", "remove", "sync", "write", "sync", "sync"}
	if !slices.Equal(e.operations, want) {
		t.Errorf("got %q, want %q", e.operations, want)
	}
}

func TestEditorErrorsNameTheWholePath(t *testing.T) {
	e := newEdited(t)
	err := e.Rename(e.logDir, "absent", "t-1")
	failed, ok := errors.AsType[*fs.PathError](err)
	if !ok || failed.Path != e.changeDir("t-1") || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Rename returned %v", err)
	}
	err = e.SetAccess(e.logDir, []place.Node{{Name: "meta.properties/below a file"}})
	if failed, ok = errors.AsType[*fs.PathError](err); !ok {
		t.Fatalf("SetAccess returned %v", err)
	}
	if inner, twice := errors.AsType[*fs.PathError](failed.Err); twice {
		t.Errorf("the error also has the partial path %q", inner.Path)
	}
}

func TestEditorRemovesReadOnlyDirectories(t *testing.T) {
	e := newEdited(t)
	must(t, os.Chmod(e.changeDir("t-0"), 0o555))
	must(t, e.RemoveAll(e.changeDir("t-0")))
	if exists(e.changeDir("t-0")) {
		t.Error("the directory is still there")
	}
}

func TestRecordDropsATornEnd(t *testing.T) {
	e := newEdited(t)
	must(t, e.Record("journal", 0, []byte("one\ntorn line")))
	must(t, e.Record("journal", 4, []byte("two\n")))
	if got := contentOf(t, filepath.Join(e.keep, "journal")); got != "one\ntwo\n" {
		t.Errorf("the journal is %q", got)
	}
}

func TestSetAccessSkipsWhatIsGoneAndFollowsNoLink(t *testing.T) {
	e := newEdited(t)
	must(t, os.Symlink("meta.properties", e.changeDir("link")))
	before := nodeAt(t, e.changeDir("meta.properties"))
	withMode := func(name string, mode fs.FileMode) place.Node {
		return place.Node{Name: name, Mode: mode, UID: before.UID, GID: before.GID}
	}
	must(t, e.SetAccess(e.logDir, []place.Node{withMode("gone", 0o600), withMode("link", 0o600), withMode("t-0/0.log", 0o640)}))
	if got := nodeAt(t, e.changeDir("t-0/0.log")).Mode; got != 0o640 {
		t.Errorf("the log has the mode %v", got)
	}
	if got := nodeAt(t, e.changeDir("meta.properties")); !got.SameOwnerAndMode(before) {
		t.Errorf("the target of the link changed to %+v", got)
	}
}

// Root changes the user or the group, whichever differs. An ordinary user gets an error for both.
func TestSetAccessChangesOwners(t *testing.T) {
	e := newEdited(t)
	log := e.changeDir("t-0/0.log")
	for _, change := range []struct{ uid, gid int }{{4321, 0}, {0, 4321}} {
		want := nodeAt(t, log)
		want.Name = "t-0/0.log"
		want.UID += change.uid
		want.GID += change.gid
		err := e.SetAccess(e.logDir, []place.Node{want})
		changed := nodeAt(t, log).SameOwnerAndMode(want)
		if isRoot := os.Geteuid() == 0; changed != isRoot || (err == nil) != isRoot {
			t.Errorf("%+v: changed: %t, error: %v", change, changed, err)
		}
	}
}

// The files that a repair keeps are hard links to those that it removes.
func TestRemovalKeepsTheModeOfALinkedFile(t *testing.T) {
	e := newEdited(t)
	kept := filepath.Join(e.keep, "0.log")
	must(t, errors.Join(os.Link(e.changeDir("t-0/0.log"), kept), os.Chmod(kept, 0o444)))
	must(t, e.RemoveAll(e.changeDir("t-0")))
	if mode := nodeAt(t, kept).Mode; mode != 0o444 {
		t.Errorf("got %v", mode)
	}
}
