//go:build unix

package place

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// fixModes imitates a mount on which all files have one mode, and on which chmod returns answer.
func fixModes(t *testing.T, mode fs.FileMode, answer error) {
	original := chmod
	t.Cleanup(func() { chmod = original })
	chmod = func(f *os.File, _ fs.FileMode) error { return errors.Join(f.Chmod(mode), answer) }
}

func logWithMode(t *testing.T, mode fs.FileMode) string {
	path := filepath.Join(t.TempDir(), "00000000000000000000.log")
	require(t, errors.Join(os.WriteFile(path, []byte("old"), mode), os.Chmod(path, mode)))
	return path
}

func TestOutputNeedsNoChmod(t *testing.T) {
	sources := []string{logWithMode(t, 0o640)}
	for answer, want := range map[error]error{syscall.EPERM: nil, syscall.ENOTSUP: nil, syscall.ENOSYS: nil, syscall.EIO: syscall.EIO} {
		fixModes(t, 0o777, answer)
		dir, err := Open(filepath.Join(t.TempDir(), "out"), Options{Sources: sources})
		if err == nil {
			err = dir.Write(sources, func(set *Set) error { return set.WriteFile("copy", []byte("new")) })
			require(t, dir.Close())
		}
		if !errors.Is(err, want) {
			t.Errorf("chmod says %v: %v", answer, err)
		}
	}
}

func TestABrokersFileMayGainPermissionsButLoseNone(t *testing.T) {
	for _, answer := range []error{syscall.EPERM, nil} {
		for fixed, want := range map[fs.FileMode]error{0o777: nil, 0o660: nil, 0o644: ErrRefused} {
			fixModes(t, fixed, answer)
			info, err := os.Stat(logWithMode(t, 0o660))
			require(t, err)
			f, err := os.Open(logWithMode(t, 0o600))
			require(t, err)
			if err := exactAccess(NodeOf(info)).grant(f); !errors.Is(err, want) {
				t.Errorf("the mode is %v, and chmod says %v: %v", fixed, answer, err)
			}
			require(t, f.Close())
		}
	}
}

func TestExposes(t *testing.T) {
	for _, c := range []struct {
		source, fixed fs.FileMode
		want          bool
	}{
		{0o600, 0o600, false},
		{0o644, 0o777, false},
		{0o640, 0o777, true},
		{0o640, 0o770, false},
		{0o600, 0o770, true},
	} {
		fixModes(t, c.fixed, syscall.EPERM)
		out := t.TempDir()
		partition := filepath.Dir(logWithMode(t, c.source))
		require(t, os.Chmod(partition, 0o755))
		if got := Exposes(out, []string{partition}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
		require(t, os.Remove(out)) // it is empty again
	}
}

func TestDraftOnADiskWithoutLinks(t *testing.T) {
	usb := t.TempDir()
	t.Cleanup(func() { symlink = os.Symlink })
	symlink = func(target, link string) error {
		if _, onUSB := Below(usb, link); onUSB {
			return syscall.ENOSYS
		}
		return os.Symlink(target, link)
	}
	logDir, err := NewDraft(usb)
	require(t, err)
	d, err := logDir.Mkdir("t-0")
	require(t, err)
	log := logWithMode(t, 0o600)
	require(t, errors.Join(d.Link(log), d.WriteFile("index", []byte("first")), d.WriteFile("index", []byte("new"))))
	for name, want := range map[string]string{filepath.Base(log): "old", "index": "new"} {
		if got, err := os.ReadFile(d.Path(name)); string(got) != want {
			t.Errorf("%s has %q (%v)", name, got, err)
		}
	}
	require(t, logDir.Close())
	if _, err := os.Stat(logDir.Path("")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the links are left: %v", err)
	}
	if stored, err := os.ReadDir(filepath.Join(usb, "t-0")); len(stored) != 1 || stored[0].Name() != "index" {
		t.Errorf("the disk has %v (%v)", stored, err)
	}
}
