package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// replace gives a name to another file, as the cleaner does.
func replace(t *testing.T, path, content string) {
	t.Helper()
	if err := errors.Join(os.WriteFile(path+".swap", []byte(content), 0o644), os.Rename(path+".swap", path)); err != nil {
		t.Fatal(err)
	}
}

func targetAt(t *testing.T, fsys *FS, path string) *Target {
	t.Helper()
	target, err := fsys.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// outcomeOf names what an access has met.
func outcomeOf(err error) string {
	switch {
	case IsDeletedByBroker(err):
		return "gone"
	case errors.Is(err, fs.ErrNotExist):
		return "missing"
	case err != nil:
		return err.Error()
	}
	return "there"
}

func TestOnlyAListedPathOfARunningBrokerIsGone(t *testing.T) {
	open := func(e *Entry) error {
		f, _, err := e.Open()
		if err == nil {
			f.Close()
		}
		return err
	}
	relist := func(p *Partition) error {
		_, err := p.Relist()
		return err
	}
	for _, running := range []bool{false, true} {
		path := written(t, log0, log5)
		listed, replaced := "missing", "there"
		if running {
			locktest.Hold(t, filepath.Dir(path))
			listed, replaced = "gone", "gone"
		}
		check := func(what string, err error, want string) {
			t.Helper()
			if got := outcomeOf(err); got != want {
				t.Errorf("running is %v: %s is %s, want %s", running, what, got, want)
			}
		}
		fsys := NewFS(t.Context(), FSOptions{})
		named, namedLog := targetAt(t, fsys, path).Partition, targetAt(t, fsys, filepath.Join(path, log5)).File
		aroundLog := namedLog.Partition()
		member, err := fsys.ListLogDir(filepath.Dir(path)).Partitions[0].Open()
		check("the partition", err, "there")

		replace(t, filepath.Join(path, log0), "merged")
		remove(t, filepath.Join(path, log5))
		check("a replaced log", open(named.Segments[0].Log), replaced)
		check("a listed log", open(named.Segments[1].Log), listed)
		check("a named log", open(namedLog), "missing")
		_, _, err = named.OpenFile(filepath.Join(path, log9))
		check("a log that was never listed", err, "missing")

		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
		check("a listed partition", relist(member), listed)
		check("a named partition", relist(named), "missing")
		check("the directory of a named log", relist(aroundLog), "missing")

		var want []string
		if running {
			want = []string{path, filepath.Join(path, log0), filepath.Join(path, log5)}
		}
		if got := fsys.Gone(); !slices.Equal(got, want) {
			t.Errorf("running is %v: the note names %q", running, got)
		}
	}
}

func TestAGoneFileHidesNoOtherError(t *testing.T) {
	gone := &GoneError{"0.log", fs.ErrNotExist}
	for _, c := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{fs.ErrNotExist, false},
		{gone, true},
		{fmt.Errorf("t-0: %w", errors.Join(gone, gone)), true},
		{fmt.Errorf("t-0: %w", errors.Join(gone, fs.ErrPermission)), false},
	} {
		if got := IsDeletedByBroker(c.err); got != c.want {
			t.Errorf("%v: %v", c.err, got)
		}
	}
}
