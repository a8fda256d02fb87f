package logdir

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// written returns a partition directory with files that contain their names.
func written(t *testing.T, names ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "t-0")
	if err := os.Mkdir(path, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		put(t, filepath.Join(path, name))
	}
	return path
}

func put(t *testing.T, path string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(filepath.Base(path)), 0o644); err != nil {
		t.Fatal(err)
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

const log0, log5, log9 = "00000000000000000000.log", "00000000000000000005.log", "00000000000000000009.log"

// A listed file that is missing was deleted if a broker is running; otherwise it is
// missing.
func TestListed(t *testing.T) {
	path := written(t)
	dir := filepath.Dir(path)
	_, _, missing := Disk.OpenFile(filepath.Join(path, log0))
	isGone := func(path string, err error) bool { return IsDeletedByBroker(Disk.ExplainMissing(path, err)) }
	check := func(want bool) {
		t.Helper()
		for _, path := range []string{path, filepath.Join(path, log0), filepath.Join(dir, "recovery-point-offset-checkpoint")} {
			if isGone(path, missing) != want || !errors.Is(Disk.ExplainMissing(path, missing), fs.ErrNotExist) {
				t.Errorf("%s: %v", path, Disk.ExplainMissing(path, missing))
			}
		}
		_, err := PartitionRef{Path: filepath.Join(dir, "u-0")}.Open()
		if _, gone := errors.AsType[*GoneError](err); gone != want || err == nil {
			t.Errorf("a partition: %v", err)
		}
	}
	check(false)
	locktest.Hold(t, dir)
	check(true)
	if isGone(path, fs.ErrPermission) || Disk.ExplainMissing(path, nil) != nil {
		t.Error("something else is taken for gone")
	}
}

func TestUnread(t *testing.T) {
	issues := []Issue{
		{"missing", Vanished, fs.ErrNotExist}, {"deleted by the broker", Vanished, new(GoneError)},
		{"unread", Unreadable, fs.ErrPermission}, {"pipe", NotAFile, fs.ErrInvalid},
	}
	p, d := Partition{Issues: issues}, Dir{Issues: issues}
	for _, err := range []error{p.Unread(), d.Unread()} {
		if want := "missing: file does not exist\nunread: permission denied"; err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// The part of a file that a broker truncates is still read as zeros.
func TestFileThatIsCut(t *testing.T) {
	path := filepath.Join(written(t), log0)
	read := func() ([]byte, error) {
		if err := os.WriteFile(path, append([]byte("data"), make([]byte, 1<<20)...), 0o644); err != nil {
			t.Fatal(err)
		}
		f, size, err := Disk.OpenFile(path)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err := os.Truncate(path, 4); err != nil {
			t.Fatal(err)
		}
		all := bytes.Repeat([]byte{7}, int(size)+10)
		n, err := f.ReadAt(all, 0)
		return all[:n], err
	}
	if data, err := read(); len(data) != 4 || err != io.EOF {
		t.Errorf("%d bytes, %v", len(data), err)
	}
	locktest.Hold(t, filepath.Dir(filepath.Dir(path)))
	want := append([]byte("data"), make([]byte, 1<<20)...)
	if data, err := read(); !bytes.Equal(data, want) || err != io.EOF {
		t.Errorf("%d bytes, %v", len(data), err)
	}
}
