package chaos

import (
	"os"
	"strconv"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Days returns how many seeds a test tries: KAFSCK_DAYS, or else the fixture.Share of usual.
func Days(tb testing.TB, usual uint64) uint64 {
	text := os.Getenv("KAFSCK_DAYS")
	if text == "" {
		return fixture.Share(usual)
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		tb.Fatal("KAFSCK_DAYS: ", err)
	}
	return n
}

// TempDir returns a directory in memory if the system has one, because flushing costs more
// than all else. With KAFSCK_DAYS, that of a failed test stays.
func TempDir(tb testing.TB) string {
	dir, err := os.MkdirTemp("/dev/shm", "chaos")
	if err != nil {
		return tb.TempDir()
	}
	tb.Cleanup(func() {
		if tb.Failed() && Long() {
			tb.Log("kept:", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			tb.Error(err)
		}
	})
	return dir
}

// Long reports whether KAFSCK_DAYS asks for more than the usual sample.
func Long() bool { return os.Getenv("KAFSCK_DAYS") != "" }
