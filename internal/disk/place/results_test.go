//go:build unix

package place_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// lay creates files, and directories for the names that end with a slash.
func lay(t *testing.T, dir string, entries ...string) {
	for _, name := range entries {
		if strings.HasSuffix(name, "/") {
			must(t, os.MkdirAll(filepath.Join(dir, name), 0o755))
		} else {
			write(t, filepath.Join(dir, name), name)
		}
	}
}

func openResults(t *testing.T, dir string) *place.Dir {
	d, err := place.Open(dir, place.Options{Resume: true, Own: func(name string) bool { return strings.HasPrefix(name, "t-") }})
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

func TestOnNewDisk(t *testing.T) {
	for _, c := range []struct {
		name    string
		entries []string
		want    string
	}{
		{"a new file system", []string{"lost+found/"}, "results"},
		{"the same after an earlier run", []string{"lost+found/", "results/"}, "results"},
		{"an empty directory", nil, "."},
		{"a file system that is in use", []string{"lost+found/", "other/"}, "."},
		{"another directory", []string{"other/"}, "."},
		{"a file of that name", []string{"lost+found"}, "."},
	} {
		dir := t.TempDir()
		lay(t, dir, c.entries...)
		if got := place.OnNewDisk(dir, "results"); got != filepath.Join(dir, c.want) {
			t.Errorf("%s: got %s", c.name, got)
		}
	}
}

func TestResultsOfAnEarlierRunNeedResume(t *testing.T) {
	dir := t.TempDir()
	lay(t, dir, "t-0/0.log")
	if _, err := place.Open(dir, place.Options{Own: func(string) bool { return true }}); !errors.Is(err, place.ErrRefused) {
		t.Errorf("Open returned %v", err)
	}
}

func TestResumeRemovesOnlyUnfinishedFiles(t *testing.T) {
	dir := t.TempDir()
	link := logdir.TempName("t-3.manifest", 1)
	lay(t, dir, "t-0/0.log", "t-0.manifest", "t-1.partial/0.log", logdir.TempName("t-1.manifest", 1))
	must(t, os.Symlink("t-0.manifest", filepath.Join(dir, link)))
	openResults(t, dir)
	if got, want := names(t, dir), []string{"t-0.manifest", "t-0/0.log", link}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDropRemovesOnlyResults(t *testing.T) {
	dir := t.TempDir()
	d := openResults(t, dir)
	lay(t, dir, "t-0/0.log", "t-0.manifest", "t-1/inner/0.log", "other", "others/0.log")
	must(t, os.Symlink("other", filepath.Join(dir, "t-link")))
	for name, removed := range map[string]bool{
		"t-0": true, "t-0.manifest": true, "t-absent": true,
		"t-1": false, "t-link": false, "other": false, "others": false,
	} {
		err := d.Drop(name)
		if (err == nil) != removed || exists(d.Path(name)) == removed {
			t.Errorf("%s: Drop returned %v, and it exists: %t", name, err, exists(d.Path(name)))
		}
	}
}

func TestWriteCommitsAllOrNothing(t *testing.T) {
	for _, failure := range []error{nil, io.ErrUnexpectedEOF} {
		dir := t.TempDir()
		err := openResults(t, dir).Write(nil, func(s *place.Set) error {
			return errors.Join(s.WriteFile("t-0/0.log", []byte("records")), failure)
		})
		entries, _ := os.ReadDir(dir)
		if !errors.Is(err, failure) || (len(entries) == 1) != (failure == nil) {
			t.Errorf("after %v, Write returned %v and left %v", failure, err, entries)
		}
	}
}

func TestFileBeforeAndAfterItsCommit(t *testing.T) {
	dir := t.TempDir()
	set, err := openResults(t, dir).Begin()
	must(t, err)
	for _, name := range []string{"t-0.manifest", "t-0/0.log"} {
		f, err := set.Create(name)
		must(t, err)
		_, err = f.Write([]byte("records"))
		must(t, err)
		read := make([]byte, 3)
		if _, err := f.ReadAt(read, 4); err != nil || string(read) != "rds" || f.Size() != 7 {
			t.Errorf("%s: read %q of %d bytes: %v", name, read, f.Size(), err)
		}
		must(t, f.Close())
		_, writeErr := f.Write(read)
		_, readErr := f.ReadAt(read, 0)
		if !errors.Is(writeErr, fs.ErrClosed) || !errors.Is(readErr, fs.ErrClosed) || f.Size() != 7 || f.Placed() {
			t.Errorf("%s: after Close, Write returned %v and ReadAt %v", name, writeErr, readErr)
		}
		defer func() {
			// Deferred calls to Discard must not undo a commit.
			must(t, errors.Join(f.Discard(), set.Discard()))
			if !f.Placed() || contentOf(t, set.Path(name)) != "records" {
				t.Errorf("%s isn't in its place", name)
			}
		}()
	}
	must(t, set.Commit(nil))
	_, createErr := set.Create("t-1.manifest")
	if commitErr := set.Commit(nil); !errors.Is(createErr, fs.ErrClosed) || !errors.Is(commitErr, fs.ErrClosed) {
		t.Errorf("after the commit, Create returned %v and Commit %v", createErr, commitErr)
	}
}

func TestDiscardingOneFileKeepsTheOthers(t *testing.T) {
	dir := t.TempDir()
	must(t, openResults(t, dir).Write(nil, func(s *place.Set) error {
		keptErr := s.WriteFile("t-0", nil)
		dropped, err := s.Add("t-1", strings.NewReader(""))
		must(t, errors.Join(keptErr, err))
		return dropped.Discard()
	}))
	if got := names(t, dir); !slices.Equal(got, []string{"t-0"}) {
		t.Errorf("the directory has %q", got)
	}
}

// The commit looks at the old file again, because somebody may have changed it while the new one was written.
func TestReplaceNoticesEachChangeOfTheOldFile(t *testing.T) {
	for name, change := range map[string]func(path string, old fs.FileInfo) error{
		"another file of the same size and time": func(path string, old fs.FileInfo) error {
			return errors.Join(os.WriteFile(path+"2", []byte("OLD"), 0o644), os.Chtimes(path+"2", old.ModTime(), old.ModTime()), os.Rename(path+"2", path))
		},
		"another size": func(path string, old fs.FileInfo) error {
			return errors.Join(os.Truncate(path, 1), os.Chtimes(path, old.ModTime(), old.ModTime()))
		},
		"another time": func(path string, old fs.FileInfo) error {
			return os.Chtimes(path, old.ModTime(), old.ModTime().AddDate(0, 0, -1))
		},
	} {
		partition := filepath.Join(t.TempDir(), "t-0")
		path := filepath.Join(partition, "0.index")
		write(t, path, "old")
		old, err := os.Stat(path)
		must(t, err)
		d, err := place.OpenPartition(partition, place.Options{Own: func(string) bool { return true }})
		must(t, err)
		err = d.Write(nil, func(s *place.Set) error {
			_, err := s.Replace("0.index")
			must(t, errors.Join(err, change(path, old)))
			return nil
		})
		if err == nil || contentOf(t, path) == "" {
			t.Errorf("%s: the file was replaced", name)
		}
		must(t, d.Close())
	}
}

func TestOnlyDirectoriesAreMountPoints(t *testing.T) {
	dir := t.TempDir()
	lay(t, dir, "plain/", "file")
	must(t, os.Symlink("/", filepath.Join(dir, "link")))
	for _, name := range []string{"plain", "file", "link", "absent"} {
		if place.IsMountPoint(filepath.Join(dir, name)) {
			t.Errorf("%s is a mount point", name)
		}
	}
	if !place.IsMountPoint("/dev") {
		t.Error("/dev is no mount point")
	}
}
