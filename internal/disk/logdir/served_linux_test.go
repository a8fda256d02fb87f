package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func TestAFileMayBeServedUnlessItsLockIsKnownToBeFree(t *testing.T) {
	root := t.TempDir()
	log := func(dir string) string { return filepath.Join(root, dir, "t-0", "0.log") }
	var err error
	for _, dir := range []string{"stopped", "crashed", "running", "unknown"} {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(log(dir)), 0o755), os.WriteFile(log(dir), nil, 0o644))
	}
	err = errors.Join(err,
		os.WriteFile(filepath.Join(root, "crashed", ".lock"), nil, 0o644),
		os.Symlink(".lock", filepath.Join(root, "unknown", ".lock")), // a loop, which not even root can open
		os.MkdirAll(filepath.Dir(log("linked")), 0o755),
		os.Symlink(log("running"), log("linked")))
	if err != nil {
		t.Fatal(err)
	}
	locktest.Hold(t, filepath.Join(root, "running"))
	for dir, want := range map[string]bool{"stopped": false, "crashed": false, "running": true, "unknown": true, "linked": true} {
		if got := Disk.mayBeServed(log(dir)); got != want {
			t.Errorf("%s: got %t", dir, got)
		}
	}
}
