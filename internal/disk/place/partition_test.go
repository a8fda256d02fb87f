//go:build unix

package place_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
)

// beginIndexes creates a partition with these entries, and begins a set that may replace its indexes.
func beginIndexes(t *testing.T, o place.Options, entries ...string) *place.Set {
	dir := filepath.Join(t.TempDir(), "t-0")
	lay(t, dir, entries...)
	o.Own = func(name string) bool { return filepath.Ext(name) == ".index" }
	d, err := place.OpenPartition(dir, o)
	must(t, err)
	set, err := d.Begin()
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(set.Discard(), d.Close())) })
	return set
}

func replace(t *testing.T, set *place.Set, name string) *place.File {
	f, err := set.Replace(name)
	must(t, err)
	_, err = io.WriteString(f, "new")
	must(t, err)
	return f
}

func TestPartitionKeepsUnfinishedFilesOfOtherCommands(t *testing.T) {
	own, other := logdir.TempName("0.index", 1), logdir.TempName("0.log", 1)
	set := beginIndexes(t, place.Options{}, own, other)
	if exists(set.Path(own)) || !exists(set.Path(other)) {
		t.Errorf("left are %q", names(t, set.Path("")))
	}
}

func TestReplaceNeedsAFileInThePartitionItself(t *testing.T) {
	set := beginIndexes(t, place.Options{}, "0.index/", "below/other.index")
	must(t, os.Symlink("below/other.index", set.Path("1.index")))
	for name, want := range map[string]error{"0.index": place.ErrRefused, "1.index": place.ErrLink} {
		if _, err := set.Replace(name); !errors.Is(err, want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBackupNeverReplacesAnEarlierOne(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	earlier := logdir.BackupName("0.index", now)
	set := beginIndexes(t, place.Options{Now: func() time.Time { return now }}, "0.index", earlier)
	f := replace(t, set, "0.index")
	must(t, set.Commit(nil))
	if f.Backup() != logdir.BackupName("0.index", now.Add(time.Second)) || contentOf(t, set.Path(earlier)) != earlier {
		t.Errorf("the backup is %s", f.Backup())
	}
}

func TestBackupIsDurableBeforeAnyFileIsReplaced(t *testing.T) {
	var got []string
	faults := placetest.Faults{Before: func(operation, name string) {
		syncsDirectory := operation == "sync" && name == ""
		if syncsDirectory || operation == "link" || operation == "rename" {
			got = append(got, operation)
		}
	}}
	set := beginIndexes(t, place.Options{System: faults.System}, "0.index")
	replace(t, set, "0.index")
	replace(t, set, "1.index")
	must(t, set.Commit(nil))
	if want := []string{"link", "sync", "rename", "rename", "sync"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// failingLinks is a file system on which each hard link fails.
type failingLinks struct {
	place.System
	err error
}

func (f failingLinks) Link(string, string) error { return f.err }

func TestBackupIsCopiedAfterAnyErrorOfTheLink(t *testing.T) {
	for _, linkError := range []error{syscall.EPERM, syscall.EMLINK, syscall.EACCES, syscall.EIO, errors.New("incorrect function")} {
		now := time.Unix(1_700_000_000, 0)
		earlier := logdir.BackupName("0.index", now)
		o := place.Options{System: func(dir place.System) place.System { return failingLinks{dir, linkError} }}
		o.Now = func() time.Time { return now }
		set := beginIndexes(t, o, "0.index", earlier)
		f := replace(t, set, "0.index")
		must(t, set.Commit(nil))
		for name, want := range map[string]string{"0.index": "new", f.Backup(): "0.index", earlier: earlier} {
			if got := contentOf(t, set.Path(name)); got != want {
				t.Errorf("%v: %s has %q", linkError, name, got)
			}
		}
	}
}

// oneRename is a file system on which only the first rename succeeds.
type oneRename struct {
	place.System
	used bool
}

func (f *oneRename) Rename(from, to string) error {
	if f.used {
		return syscall.EIO
	}
	f.used = true
	return f.System.Rename(from, to)
}

func TestBackupStaysIfItCannotBeRestored(t *testing.T) {
	o := place.Options{System: func(dir place.System) place.System { return &oneRename{System: dir} }}
	set := beginIndexes(t, o, "0.index", "1.index")
	first := replace(t, set, "0.index")
	replace(t, set, "1.index")
	if err := set.Commit(nil); err == nil || !first.Placed() {
		t.Fatal(err)
	}
	if old := contentOf(t, set.Path(first.Backup())); old != "0.index" {
		t.Errorf("the backup has %q", old)
	}
}

func TestDiscardAcceptsATemporaryFileThatIsGone(t *testing.T) {
	set := beginIndexes(t, place.Options{}, "./")
	f := replace(t, set, "0.index")
	temporary, err := filepath.Glob(set.Path("*.new"))
	must(t, err)
	must(t, os.Remove(temporary[0]))
	must(t, f.Discard())
	if _, err := f.Write([]byte("more")); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("a write to the discarded file: %v", err)
	}
}

func TestSetIsCommittedOnlyOnce(t *testing.T) {
	set := beginIndexes(t, place.Options{}, "0.index")
	replace(t, set, "0.index")
	must(t, set.Commit(nil))
	if err := set.Commit(nil); !errors.Is(err, fs.ErrClosed) {
		t.Error(err)
	}
}
