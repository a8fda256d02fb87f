//go:build unix

package place_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
)

// detour is a directory on the way to an output directory, and a symbolic link into
// a log directory that can take its place.
type detour struct {
	way, logs string
}

// newDetour also checks, when the test ends, that the log directory is unchanged.
func newDetour(t *testing.T) detour {
	t.Helper()
	base := t.TempDir()
	d := detour{filepath.Join(base, "way"), filepath.Join(base, "logs")}
	write(t, filepath.Join(d.logs, "meta.properties"), "version=1\n")
	err := errors.Join(os.Mkdir(filepath.Join(d.logs, "out"), 0o755), os.MkdirAll(filepath.Join(d.way, "out"), 0o755), os.Symlink(d.logs, d.way+".link"))
	if err != nil {
		t.Fatal(err)
	}
	before, err := fixture.HashTree(d.logs)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		after, err := fixture.HashTree(d.logs)
		if err != nil {
			t.Fatal(err)
		}
		for _, difference := range fixture.DiffTrees(before, after) {
			t.Error("in the log directory:", difference)
		}
	})
	return d
}

// exchange puts the link in the place of the directory.
func (d detour) exchange() error {
	return errors.Join(os.Rename(d.way, d.way+".aside"), os.Rename(d.way+".link", d.way))
}

func (d detour) restore() error {
	return errors.Join(os.Rename(d.way, d.way+".link"), os.Rename(d.way+".aside", d.way))
}

// write runs work in the output directory.
func (d detour) write(faults *placetest.Faults) error {
	dir, err := place.Open(filepath.Join(d.way, "out"), place.Options{System: faults.System})
	if err != nil {
		return err
	}
	return errors.Join(work(dir), dir.Close())
}

// If a parent directory is exchanged for a link into a log directory before any
// operation, the files still go to the directory that was checked.
func TestNoLinkLeadsIntoALogDir(t *testing.T) {
	early := newDetour(t)
	if err := early.exchange(); err != nil {
		t.Fatal(err)
	}
	if err := early.write(&placetest.Faults{}); !errors.Is(err, place.ErrRefused) {
		t.Errorf("exchanged before the start: %v", err)
	}

	plain, counted := newDetour(t), &placetest.Faults{}
	if err := plain.write(counted); err != nil || counted.Operations() == 0 {
		t.Fatalf("%d operations: %v", counted.Operations(), err)
	}
	want := names(t, plain.way)
	for at := range counted.Operations() {
		d, faults := newDetour(t), &placetest.Faults{}
		exchange := sync.OnceValue(d.exchange)
		faults.Before = func(string, string) {
			if faults.Operations() < at {
				return
			}
			if err := exchange(); err != nil {
				t.Error(err)
			}
		}
		if err := d.write(faults); err != nil {
			t.Fatalf("exchanged after %d operations: %v", at, err)
		}
		if got := names(t, d.way+".aside"); !slices.Equal(got, want) {
			t.Errorf("exchanged after %d operations: %q, want %q", at, got, want)
		}
	}
}

// No hook reaches the moments in which Open resolves its path, so a race tries them.
// The scheduler decides who wins: only the log directory is judged.
func TestNoRacingLinkLeadsIntoALogDir(t *testing.T) {
	for range 100 {
		d := newDetour(t)
		var ended atomic.Bool
		var racer sync.WaitGroup
		racing := make(chan struct{})
		racer.Go(func() {
			close(racing)
			for !ended.Load() {
				// A rename fails if Open has made the missing directory again.
				_, _ = d.exchange(), d.restore()
			}
		})
		<-racing
		_ = d.write(&placetest.Faults{})
		ended.Store(true)
		racer.Wait()
	}
}

// A link is followed if nothing else uses its target, and otherwise refused.
func TestReplaceRefusesLinks(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{log, timeIndex, "00000000000000000007.index", "kept.index", "kept.timeindex", "deep/x.index"} {
		write(t, filepath.Join(dir, name), "content of "+name)
	}
	before, err := fixture.HashTree(dir)
	if err != nil {
		t.Fatal(err)
	}
	isIndex := func(name string) bool { return filepath.Ext(name) != ".log" }
	replace := func(name string) error {
		d, err := place.OpenPartition(dir, place.Options{Own: isIndex})
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		set, err := d.Begin()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := set.Replace(name); err != nil {
			return errors.Join(err, set.Discard())
		}
		return set.Commit(nil)
	}
	link := filepath.Join(dir, offsetIndex)
	for _, to := range []string{log, timeIndex, "00000000000000000007.index", "kept.timeindex", "deep/x.index", "../x.index", filepath.Join(dir, "kept.index"), "gone.index"} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
		if err := replace(offsetIndex); err == nil {
			t.Errorf("a link to %s was replaced or followed", to)
		}
		if err := os.Remove(link); err != nil {
			t.Fatal(err)
		}
	}
	if err := replace(log); !errors.Is(err, place.ErrRefused) {
		t.Errorf("a log: %v", err)
	}
	after, err := fixture.HashTree(dir)
	if err != nil {
		t.Fatal(err)
	}
	delete(before, ".") // the links were created there
	delete(after, ".")
	for _, difference := range fixture.DiffTrees(before, after) {
		t.Error("a refusal changed something:", difference)
	}
	if err := errors.Join(os.Symlink("kept.index", link), replace(offsetIndex)); err != nil {
		t.Error(err)
	}
	if b, err := os.ReadFile(filepath.Join(dir, "kept.index")); len(b) > 0 || err != nil {
		t.Errorf("%q %v", b, err)
	}
}
