//go:build unix

package place_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// put writes one file, and another in a new directory.
func put(t *testing.T, d *place.Dir, sources ...string) {
	t.Helper()
	set, err := d.Begin(sources...)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"file", "dir/file"} {
		if _, err := set.Create(name); err != nil {
			t.Fatal(err)
		}
	}
	if err := set.Commit(nil); err != nil {
		t.Fatal(err)
	}
}

// Copies are no more public than any of their sources, their owner can always use
// them, and they get the source's owner if that is allowed.
func TestAccess(t *testing.T) {
	umask := syscall.Umask(0)
	defer syscall.Umask(umask)
	for _, c := range []struct{ dir, file, other, wantDir, wantFile fs.FileMode }{
		{0o700, 0o600, 0o600, 0o700, 0o600},
		{0o755, 0o644, 0o644, 0o755, 0o644},
		{0o755, 0o644, 0o640, 0o755, 0o640},
		{0o750, 0o644, 0o644, 0o750, 0o640},
		{0o555, 0o444, 0o444, 0o755, 0o644},
	} {
		base := t.TempDir()
		source := filepath.Join(base, "source")
		write(t, filepath.Join(source, "a"), "")
		write(t, filepath.Join(source, "b"), "")
		if err := errors.Join(os.Chmod(filepath.Join(source, "a"), c.file), os.Chmod(filepath.Join(source, "b"), c.other), os.Chmod(source, c.dir)); err != nil {
			t.Fatal(err)
		}
		// Only root can empty a read-only directory.
		t.Cleanup(func() {
			if err := os.Chmod(source, 0o700); err != nil {
				t.Error(err)
			}
		})
		if os.Geteuid() == 0 {
			for _, name := range []string{"a", "b", ""} {
				if err := os.Chown(filepath.Join(source, name), 1234, 2345); err != nil {
					t.Fatal(err)
				}
			}
		}
		d, err := place.Open(filepath.Join(base, "out"), place.Options{Sources: []string{source}})
		if err != nil {
			t.Fatal(err)
		}
		put(t, d, source)
		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
		want, err := os.Stat(source)
		if err != nil {
			t.Fatal(err)
		}
		for name, mode := range map[string]fs.FileMode{"": c.wantDir, "dir": c.wantDir, "file": c.wantFile, "dir/file": c.wantFile} {
			info, err := os.Stat(filepath.Join(base, "out", name))
			if err != nil {
				t.Fatal(err)
			}
			if info.Mode().Perm() != mode {
				t.Errorf("%o with %o and %o: %q has %o, want %o", c.dir, c.file, c.other, name, info.Mode().Perm(), mode)
			}
			if is, want := info.Sys().(*syscall.Stat_t), want.Sys().(*syscall.Stat_t); is.Uid != want.Uid || is.Gid != want.Gid {
				t.Errorf("%q belongs to %d:%d, want %d:%d", name, is.Uid, is.Gid, want.Uid, want.Gid)
			}
		}
	}
}

// A report belongs to the user who asks for it. If that user has another group than
// the source, neither group may do more than everybody.
func TestAccessOfOneFile(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root, to give files away")
	}
	base := t.TempDir()
	source := filepath.Join(base, "source")
	write(t, source, "")
	if err := errors.Join(os.Chown(source, 1234, 2345), os.Chmod(source, 0o664)); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(base, "report")
	if err := writeSingle(t, path, place.FileOptions{Sources: []string{source}}, "x"); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o644 || info.Sys().(*syscall.Stat_t).Uid != 0 {
		t.Errorf("%v %v", info.Mode(), err)
	}
}
