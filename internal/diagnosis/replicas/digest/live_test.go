//go:build unix

package digest

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// The cleaner of a running broker may have gone beyond its checkpoint.
func TestRunningCleaner(t *testing.T) {
	path := filepath.Join(fixture.State(t, "interrupted-cleaner", "a/8-completed/after"), "a/8-completed/after")
	if err := os.WriteFile(filepath.Join(path, "cleaner-offset-checkpoint"), []byte("0\n1\nc1 0 444\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, live := range []bool{false, true} {
		if live {
			locktest.Hold(t, path)
		}
		s := storetest.Open(t, filepath.Join(path, "c1-0"))
		// Beside a stopped one, the rewritten batches show how far it came.
		d, _, err := Of(t.Context(), s, s.Targets()[0].Partition)
		if err != nil || d.CleanedTo <= 444 || live != (d.CleanedTo == d.End) {
			t.Errorf("running %v: %+v, %v", live, d, err)
		}
	}
}

// A partition isn't absent if it could not be opened, or was created after the listing
// of the log dir.
func TestAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(fixture.State(t, "kraft", "a/clean/n1"), "a/clean/n1")
		s := storetest.Open(t, path)
		if err := os.RemoveAll(filepath.Join(path, "txn-0")); err != nil {
			t.Fatal(err)
		}
		for _, live := range []bool{false, true} {
			if live {
				locktest.Hold(t, path)
				time.Sleep(time.Second) // until the run tests the lock again
			}
			if list := Absent(t.Context(), s, s.Dirs()[0], nil); len(list) != 1 || list[0].String() != "txn-0" {
				t.Errorf("running %v: %v", live, list)
			}
		}
	})
}
