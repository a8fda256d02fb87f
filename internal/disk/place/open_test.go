//go:build unix

package place_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/place"
)

func TestWhichFilesMarkADirectoryAsABrokers(t *testing.T) {
	const ownCheckpoint = "log-start-offset-checkpoint"
	own := func(name string) bool { return name == ownCheckpoint }
	for _, c := range []struct {
		name, file, out string
		want            error
	}{
		{"below a partition", "leader-epoch-checkpoint", "out", place.ErrRefused},
		{"below a partition without epochs", "partition.metadata", "out", place.ErrRefused},
		{"beside a copy of another file", "quorum-state", "out", nil},
		{"a checkpoint that the earlier run wrote", ownCheckpoint, ".", nil},
		{"the same file in the parent", ownCheckpoint, "out", place.ErrRefused},
	} {
		dir := t.TempDir()
		lay(t, dir, c.file)
		d, err := place.Open(filepath.Join(dir, c.out), place.Options{Own: own, Resume: true})
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
		if err == nil {
			must(t, d.Close())
		}
	}
}

func TestRefusalSaysThatTheDirectoryIsALogDir(t *testing.T) {
	if _, err := place.Open(newLogDir(t), place.Options{}); err == nil || !strings.Contains(err.Error(), "log directory") {
		t.Error(err)
	}
}

func TestDirectoryThatCannotBeCreatedIsAnError(t *testing.T) {
	if _, err := place.Open(filepath.Join(t.TempDir(), "new", strings.Repeat("x", 300)), place.Options{}); !errors.Is(err, syscall.ENAMETOOLONG) {
		t.Error(err)
	}
}

func TestEditorsOwnDirectoryIsPrivate(t *testing.T) {
	logDir, keep := newLogDir(t), filepath.Join(t.TempDir(), "keep")
	must(t, os.Chmod(logDir, 0o755))
	e, err := place.OpenEditor(keep, []string{logDir}, place.EditorOptions{})
	must(t, err)
	must(t, e.Close())
	if mode := nodeAt(t, keep).Mode.Perm(); mode != 0o700 {
		t.Errorf("got %v", mode)
	}
}

func TestPrivateSubdirectoryDoesNotMakeCopiesPrivate(t *testing.T) {
	source, out := t.TempDir(), t.TempDir()
	must(t, errors.Join(os.Chmod(source, 0o755), os.Mkdir(filepath.Join(source, "lost+found"), 0o700)))
	must(t, openResults(t, out).Write([]string{source}, func(s *place.Set) error { return s.WriteFile("t-file", nil) }))
	if mode := nodeAt(t, filepath.Join(out, "t-file")).Mode; mode != 0o644 {
		t.Errorf("got %v", mode)
	}
}

func TestStateFileGetsTheGivenMode(t *testing.T) {
	d := openResults(t, t.TempDir())
	must(t, d.WriteFile("t-file", nil, 0o640))
	if mode := nodeAt(t, d.Path("t-file")).Mode; mode != 0o640 {
		t.Errorf("got %v", mode)
	}
}

func TestDropKeepsADirectoryWithAForeignEntry(t *testing.T) {
	dir := t.TempDir()
	lay(t, dir, "t-0/0.log", "t-0/foreign/")
	if err := openResults(t, dir).Drop("t-0"); err == nil || !exists(filepath.Join(dir, "t-0/0.log")) {
		t.Errorf("the directory was emptied: %v", err)
	}
}

func TestNewFileNeedsItsDirectory(t *testing.T) {
	dir := t.TempDir()
	if _, _, err := place.NewFile(filepath.Join(dir, "absent", "page.html"), place.FileOptions{}); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}
