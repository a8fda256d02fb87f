package place_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// work writes a file and a directory with a file, as a salvage does.
func work(d *place.Dir) error {
	set, err := d.Begin()
	if err != nil {
		return err
	}
	for _, name := range []string{"t-0.manifest", "t-0/a.log", "t-0/a.index"} {
		f, err := set.Create(name)
		if err != nil {
			return errors.Join(err, set.Discard())
		}
		if _, err := f.Write([]byte("content of " + name)); err != nil {
			return errors.Join(err, set.Discard())
		}
	}
	return set.Commit(nil)
}

func names(t *testing.T, dir string) []string {
	t.Helper()
	tree, err := fixture.HashTree(dir)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for name := range tree {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return all
}

func TestPlaces(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new", "out")
	d, err := place.Open(dir, place.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := work(d); err != nil {
		t.Fatal(err)
	}
	set, err := d.Begin()
	if err != nil {
		t.Fatal(err)
	}
	f, err := set.Create("discarded")
	if err := errors.Join(err, f.Discard(), f.Close(), set.Commit(nil)); err != nil {
		t.Error("a discarded file:", err)
	}
	if _, err := f.Write([]byte("x")); !errors.Is(err, fs.ErrClosed) {
		t.Error("written after Discard:", err)
	}
	if there, err := d.Has("t-0"); !there || err != nil {
		t.Error(there, err)
	}
	for _, name := range []string{"t-0/b.log", "t-0.manifest"} {
		set, err := d.Begin()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := set.Create(name); !errors.Is(err, fs.ErrExist) {
			t.Errorf("%s a second time: %v", name, err)
		}
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if b, err := os.ReadFile(filepath.Join(dir, "t-0", "a.log")); string(b) != "content of t-0/a.log" {
		t.Error(string(b), err)
	}
}

// Parallel workers create the same new parent directory, each for its own directory
// in it.
func TestOpenSideBySide(t *testing.T) {
	for range 30 {
		dir := filepath.Join(t.TempDir(), "new", "out")
		var group sync.WaitGroup
		for _, name := range []string{"a-0", "a-1", "a-2", "a-3", "a-4", "a-5"} {
			group.Go(func() {
				d, err := place.Open(filepath.Join(dir, name), place.Options{})
				if err == nil {
					err = d.Close()
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		group.Wait()
	}
}

// A run isn't started if there is too little space for it.
func TestNeeds(t *testing.T) {
	base := t.TempDir()
	if _, err := place.Open(filepath.Join(base, "out"), place.Options{Needs: 1 << 60}); !errors.Is(err, place.ErrRefused) || !strings.Contains(err.Error(), "free") {
		t.Error(err)
	}
	if entries, err := os.ReadDir(base); len(entries) > 0 || err != nil {
		t.Error("something was made:", entries, err)
	}
}

// Many files and a large one: files that are written, hashed and synced in parallel
// are complete, and Commit reports failures in the background.
func TestManyAndLarge(t *testing.T) {
	large := bytes.Repeat([]byte("0123456789abcde\n"), 40<<20/16)
	putMany := func(dir string, f *placetest.Faults) (sum []byte, err error) {
		d, err := place.Open(dir, place.Options{System: f.System})
		if err != nil {
			return nil, err
		}
		defer d.Close()
		set, err := d.Begin()
		if err != nil {
			t.Fatal(err)
		}
		defer set.Discard()
		for i := range 300 {
			small, err := set.Create(fmt.Sprintf("t-0/%d", i))
			if err != nil {
				return nil, err
			}
			if _, err := fmt.Fprint(small, i); err != nil {
				return nil, err
			}
			if err := small.Close(); err != nil {
				return nil, err
			}
		}
		file, err := set.Create("t-0/large")
		if err != nil {
			return nil, err
		}
		for at := 0; at < len(large); at += 700_000 {
			if _, err := file.Write(large[at:min(at+700_000, len(large))]); err != nil {
				return nil, err
			}
		}
		if err := file.Close(); err != nil {
			return nil, err
		}
		return file.SHA256(), set.Commit(nil)
	}
	dir := filepath.Join(t.TempDir(), "out")
	var counts placetest.Faults
	sum, err := putMany(dir, &counts)
	if want := sha256.Sum256(large); err != nil || !bytes.Equal(sum, want[:]) {
		t.Fatalf("%x, %v", sum, err)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "t-0", "large")); !bytes.Equal(got, large) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	for i := range 300 {
		if got, err := os.ReadFile(filepath.Join(dir, "t-0", fmt.Sprint(i))); string(got) != fmt.Sprint(i) {
			t.Errorf("%d holds %q, %v", i, got, err)
		}
	}
	for at := 1; at < counts.Operations(); at += counts.Operations() / 5 {
		dir := filepath.Join(t.TempDir(), "out")
		if _, err := putMany(dir, &placetest.Faults{At: at}); !errors.Is(err, placetest.ErrInjected) {
			t.Errorf("operation %d of %d: %v", at, counts.Operations(), err)
		}
		if got := names(t, dir); len(got) > 0 {
			t.Errorf("operation %d left %v", at, got)
		}
	}
}

// If any operation fails, or is the last one before a crash, every name refers to
// complete content, the failure is reported, and old files are kept. A second run
// that resumes completes the work.
func TestEveryFailure(t *testing.T) {
	for _, crash := range []bool{false, true} {
		untouched := false
		for at := 1; !untouched; at++ {
			base := t.TempDir()
			write(t, filepath.Join(base, "beside"), "mine")
			dir := filepath.Join(base, "out")
			options := place.Options{Resume: true, Own: func(name string) bool { return strings.HasPrefix(name, "t-0") }}
			f := &placetest.Faults{At: at, Gone: crash}
			faulty := options
			faulty.System = f.System
			d, err := place.Open(dir, faulty)
			if err == nil {
				err = errors.Join(work(d), d.Close())
			}
			untouched = f.Operations() < at
			if (err == nil) != untouched {
				t.Errorf("operation %d: %v, of %d operations", at, err, f.Operations())
			}
			for _, name := range names(t, dir) {
				if unfinished(name) {
					continue
				}
				if b, err := os.ReadFile(filepath.Join(dir, name)); string(b) != "content of "+name {
					t.Errorf("operation %d: %s holds %q, %v", at, name, b, err)
				}
			}
			if _, err := os.Stat(filepath.Join(dir, "t-0")); err == nil && len(names(t, filepath.Join(dir, "t-0"))) != 2 {
				t.Errorf("operation %d: the set is named before it is complete", at)
			}
			if d, err = place.Open(dir, options); err != nil {
				t.Fatal(at, err)
			}
			if there, _ := d.Has("t-0"); !there {
				if there, _ := d.Has("t-0.manifest"); there {
					if err := d.Drop("t-0.manifest"); err != nil {
						t.Fatal(err)
					}
				}
				if err := work(d); err != nil {
					t.Errorf("resumed after operation %d: %v", at, err)
				}
			}
			_ = d.Close()
			if got := names(t, base); !slices.Equal(got, []string{"beside", "out/t-0.manifest", "out/t-0/a.index", "out/t-0/a.log"}) {
				t.Errorf("after operation %d: %v", at, got)
			}
		}
	}
}

// unfinished reports whether a killed run leaves files with such a name.
func unfinished(path string) bool {
	_, temp := logdir.CutTemp(path)
	return temp || strings.HasSuffix(filepath.Dir(path), ".partial")
}
