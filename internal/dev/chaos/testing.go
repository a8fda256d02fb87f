package chaos

import (
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/failure"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// TempDir returns a directory in memory if the system has one, because flushing costs more
// than all else. With KAFSCK_SEEDS, that of a failed test is kept.
func TempDir(tb testing.TB) string {
	dir, err := os.MkdirTemp("/dev/shm", "chaos")
	if err != nil {
		return tb.TempDir()
	}
	tb.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			tb.Error(err)
		}
	})
	if fixture.SeedsAreSet() {
		failure.Keep(tb, dir)
	}
	return dir
}
