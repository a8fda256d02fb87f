//go:build unix

package brokerlock_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func TestOf(t *testing.T) {
	dir := t.TempDir()
	want := func(held bool, pid int) {
		t.Helper()
		h, err := brokerlock.Of(dir)
		if err != nil || h.Held != held || h.PID != pid {
			t.Errorf("%+v %v, want held %v by %d", h, err, held, pid)
		}
	}
	want(false, 0)
	path := filepath.Join(dir, brokerlock.Name)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	want(false, 0)

	pid, release := locktest.Hold(t, dir)
	want(true, pid)
	if err := os.Chmod(path, 0o400); err != nil {
		t.Fatal(err)
	}
	want(true, pid)
	release()
	want(false, 0)
}

func TestOfUnreadable(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink(brokerlock.Name, filepath.Join(dir, brokerlock.Name)); err != nil {
		t.Skip(err)
	}
	if h, err := brokerlock.Of(dir); err == nil {
		t.Errorf("%+v of a link to itself", h)
	}
}

// Another kind of file with that name must not block the caller.
func TestNamedPipe(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(dir, brokerlock.Name), 0o600); err != nil {
		t.Skip(err) // the file system has none
	}
	if h, err := brokerlock.Of(dir); h.Held || err != nil {
		t.Errorf("%+v %v", h, err)
	}
}

// A child that is being started has copies of all descriptors, and a busy machine may keep it waiting for long.
func TestAReleasedLockIsFreeDespiteACopyOfItsDescriptor(t *testing.T) {
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, brokerlock.Name))
	if err != nil {
		t.Fatal(err)
	}
	info, errOfStat := f.Stat()
	inherited, errOfDup := syscall.Dup(int(f.Fd()))
	lock, errOfHold := brokerlock.Hold(info, func() (*os.File, error) { return f, nil })
	if err := errors.Join(errOfStat, errOfDup, errOfHold); err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(inherited)
	if h, err := brokerlock.Of(dir); h.Held || err != nil || locktest.Free(dir) {
		t.Errorf("this program's own lock counts as a broker's, or keeps none out: %+v %v", h, err)
	}
	if err := lock.Release(); err != nil || !locktest.Free(dir) {
		t.Errorf("a broker can't start (%v)", err)
	}
}
