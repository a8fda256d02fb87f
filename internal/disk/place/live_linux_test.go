package place_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place"
)

func TestALiveDirOnlyCreatesAndAppends(t *testing.T) {
	const log = "t-0/0.log"
	succeeds := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	logDir := t.TempDir()
	outside := t.TempDir()
	succeeds(os.Symlink(outside, filepath.Join(logDir, "link-0")))
	succeeds(os.WriteFile(filepath.Join(logDir, ".lock"), nil, 0o640))
	like, err := os.Stat(filepath.Join(logDir, ".lock"))
	succeeds(err)
	dir, err := place.OpenLiveLogDir(brokerlock.Self, logDir)
	succeeds(err)
	defer dir.Close()

	file, err := dir.Create(log, like)
	succeeds(err)
	defer file.Close()
	succeeds(file.AppendAt([]byte("abc"), 0))
	succeeds(file.AppendAt([]byte("XX"), 0))
	succeeds(file.AppendAt([]byte("XXd"), 1))
	succeeds(file.AppendAt([]byte("f"), 5))
	if now, err := file.Locate(); err != nil || now.IsDeleted || filepath.Base(now.Path) != "0.log" {
		t.Errorf("the file is at %+v (%v)", now, err)
	}

	if _, err := dir.Create(log, like); !errors.Is(err, fs.ErrExist) {
		t.Errorf("Create on an existing file: %v", err)
	}
	if err := dir.CreateWhole(log, []byte("other"), like); !errors.Is(err, fs.ErrExist) {
		t.Errorf("CreateWhole on an existing file: %v", err)
	}
	if err := dir.RemoveIndex(log); !errors.Is(err, place.ErrRefused) {
		t.Errorf("RemoveIndex on a log: %v", err)
	}
	if _, err := dir.Continue(log, like); err == nil {
		t.Error("Continue opens another file than the examined one")
	}
	if _, err := dir.Create("link-0/0.log", like); err == nil {
		t.Error("Create follows a link out of the log dir")
	}
	if _, err := place.OpenLiveOutput(filepath.Join(logDir, "out"), []string{logDir}, like); !errors.Is(err, place.ErrRefused) {
		t.Errorf("an output directory in the log dir: %v", err)
	}
	content, err := os.ReadFile(filepath.Join(logDir, log))
	succeeds(err)
	names, err := os.ReadDir(filepath.Join(logDir, "t-0"))
	succeeds(err)
	if string(content) != "abcd\x00f" || len(names) != 1 {
		t.Errorf("the file has %q, and its directory has %v", content, names)
	}
}
