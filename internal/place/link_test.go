//go:build unix

package place_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/place/placetest"
)

// swapping repeatedly exchanges a directory and a symbolic link, until it is
// stopped.
func swapping(t *testing.T, dir, to string) (stop func()) {
	t.Helper()
	link, aside := dir+".link", dir+".aside"
	if err := os.Symlink(to, link); err != nil {
		t.Fatal(err)
	}
	end, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			_ = os.Rename(dir, aside)
			_ = os.Rename(link, dir)
			_ = os.Rename(dir, link)
			_ = os.Rename(aside, dir)
			select {
			case <-end:
				return
			default:
			}
		}
	}()
	return func() { close(end); <-ended }
}

// If a parent directory is exchanged for a link into a log directory at any time,
// that log directory stays unchanged.
func TestNoLinkLeadsIntoALogDir(t *testing.T) {
	base := t.TempDir()
	logs := filepath.Join(base, "logs")
	write(t, filepath.Join(logs, "meta.properties"), "version=1\n")
	write(t, filepath.Join(logs, "out", "mine"), "")
	if err := os.Remove(filepath.Join(logs, "out", "mine")); err != nil {
		t.Fatal(err)
	}
	before, err := fixture.HashTree(logs)
	if err != nil {
		t.Fatal(err)
	}
	done, refused := 0, 0
	for done < 10 || refused < 10 {
		if done+refused > 500 {
			t.Fatalf("%d done, %d refused: the exchange hits nothing", done, refused)
		}
		way := filepath.Join(base, "way")
		if err := os.MkdirAll(filepath.Join(way, "out"), 0o755); err != nil {
			t.Fatal(err)
		}
		stop := swapping(t, way, logs)
		d, err := place.Open(filepath.Join(way, "out"), place.Options{System: (&placetest.Faults{}).System})
		if err == nil {
			err = errors.Join(work(d), d.Close())
		}
		stop()
		if err == nil {
			done++
		} else {
			refused++
		}
		for _, name := range []string{"way", "way.link", "way.aside"} {
			if err := os.RemoveAll(filepath.Join(base, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	after, err := fixture.HashTree(logs)
	if err != nil {
		t.Fatal(err)
	}
	for _, difference := range fixture.DiffTrees(before, after) {
		t.Error("in the log directory:", difference)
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
