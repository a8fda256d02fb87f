package place_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/grants"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// partitionOf creates a partition of a user in a new log dir, and returns it.
func partitionOf(t *testing.T, user grants.Account, logDirMode, logMode os.FileMode) string {
	t.Helper()
	logDir := filepath.Join(grants.TempDir(t, ""), "data")
	partition := filepath.Join(logDir, "t-0")
	log := filepath.Join(partition, "00000000000000000000.log")
	write(t, log, "records")
	for path, mode := range map[string]os.FileMode{logDir: logDirMode, partition: 0o755, log: logMode} {
		must(t, os.Chmod(path, mode))
		must(t, os.Chown(path, int(user.UID), int(user.GID)))
	}
	return partition
}

func mayReadAs(user grants.Account, path string) bool {
	return user.Do(func() error {
		_, err := os.ReadFile(path)
		return err
	}) == nil
}

func TestTheFirstOwnerOnlyGetsACopyOfWhatItCanRead(t *testing.T) {
	for _, c := range []struct {
		logDir, log os.FileMode
		want        bool
	}{{0o755, 0o644, true}, {0o700, 0o644, false}, {0o755, 0o600, false}} {
		for _, exists := range []bool{false, true} {
			sources := []string{partitionOf(t, grants.Broker, 0o700, 0o644), partitionOf(t, grants.Colleague, c.logDir, c.log)}
			out := filepath.Join(grants.TempDir(t, ""), "out")
			copyTo(t, out, exists, place.Options{Sources: sources})
			if got := mayReadAs(grants.Broker, filepath.Join(out, "dir/file")); got != c.want {
				t.Errorf("log dir %o, log %o, exists %v: the owner can read the copy: %v", c.logDir, c.log, exists, got)
			}
		}
	}
}

func TestABrokerCanUseTheNewDirectoriesAboveItsCopy(t *testing.T) {
	for _, way := range grants.Ways {
		target, source := granted(t, "", way), partitionOf(t, grants.Account{UID: 4309, GID: 4309}, 0o700, 0o644)
		out := filepath.Join(grants.TempDir(t, ""), "new/out")
		d, err := place.Open(out, place.Options{Sources: []string{source}, ForBroker: true})
		must(t, err)
		must(t, d.HandOver(target, []string{source}))
		put(t, d, target, source)
		must(t, d.Close())
		file := filepath.Join(out, "dir/file")
		if !mayReadAs(grants.Broker, file) || mayReadAs(grants.Account{UID: 4310, GID: 4310}, file) {
			t.Errorf("%s: the broker can't read the copy, or a stranger can", way.Name)
		}
	}
}
