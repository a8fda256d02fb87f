//go:build unix

package place_test

import (
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// A clean stop removes .lock. A starting broker must still be kept out.
func TestLockAfterCleanStop(t *testing.T) {
	dir := t.TempDir()
	checkpoint, lock := filepath.Join(dir, "recovery-point-offset-checkpoint"), filepath.Join(dir, ".lock")
	write(t, filepath.Join(dir, "meta.properties"), "version=1\n")
	write(t, filepath.Join(dir, "t-0", "0.log"), "")
	write(t, checkpoint, "0\n0\n")
	broker := os.Getuid()
	if os.Chown(checkpoint, 4321, 4321) == nil {
		broker = 4321
	}

	locks, err := place.LockLogDirs(logdir.Disk, dir)
	if err != nil {
		t.Fatal(err)
	}
	d, err := place.OpenPartition(filepath.Join(dir, "t-0"), place.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := locks.Release(); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(lock)
	if err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != broker || info.Mode()&0o600 != 0o600 {
		t.Fatalf("after a kill the broker couldn't open %+v: %v", info, err)
	}
	if runtime.GOOS == "linux" {
		_, _ = os.ReadFile(lock) // must not drop the lock
	}
	if locktest.Free(dir) {
		t.Error("a broker can start while the partition is open")
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 3 {
		t.Errorf("something is left over: %v", entries)
	}
}

func TestLockLeavesOtherFiles(t *testing.T) {
	crashed, plain := t.TempDir(), t.TempDir()
	write(t, filepath.Join(crashed, ".lock"), "")
	fixture.RequireUnchanged(t, crashed)
	locks, err := place.LockLogDirs(logdir.Disk, crashed, plain)
	if err != nil {
		t.Fatal(err)
	}
	if entries, _ := os.ReadDir(plain); len(entries) > 0 {
		t.Errorf("%v in a directory that is no log directory", entries)
	}
	if err := locks.Release(); err != nil || !locktest.Free(crashed) {
		t.Error("the lock is still held:", err)
	}
}

func TestLockIsCreatedOnlyInALogDir(t *testing.T) {
	for entry, want := range map[string]bool{
		"meta.properties":         true,
		"meta.properties/":        false,
		"leader-epoch-checkpoint": false,
		"bootstrap.checkpoint":    false,
	} {
		dir := t.TempDir()
		lay(t, dir, entry)
		locks, err := place.LockLogDirs(logdir.Disk, dir)
		must(t, err)
		if got := exists(filepath.Join(dir, ".lock")); got != want {
			t.Errorf("beside %s: got %t", entry, got)
		}
		must(t, locks.Release())
	}
}

func TestReleaseKeepsALockFileThatReplacedItsOwn(t *testing.T) {
	dir := newLogDir(t)
	path := filepath.Join(dir, ".lock")
	locks, err := place.LockLogDirs(logdir.Disk, dir)
	must(t, err)
	must(t, os.Remove(path))
	write(t, path, "")
	must(t, locks.Release())
	if !exists(path) {
		t.Error("the other file was removed")
	}
}

func TestLockIsWritableBesideAReadOnlyCheckpoint(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "recovery-point-offset-checkpoint"), nil, 0o400))
	locks, err := place.LockLogDirs(logdir.Disk, dir)
	must(t, err)
	info, err := os.Stat(filepath.Join(dir, ".lock"))
	must(t, err)
	if info.Mode() != 0o600 {
		t.Errorf("got the mode %v, want 0600", info.Mode())
	}
	must(t, locks.Release())
}
