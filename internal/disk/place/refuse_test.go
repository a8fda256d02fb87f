package place_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/place"
)

func TestRefuses(t *testing.T) {
	base := t.TempDir()
	in := func(path string) string { return filepath.Join(base, path) }
	write(t, in("data/meta.properties"), "version=1\n")
	write(t, in("data/t-0/0.log"), "")
	write(t, in("copy/t-0/0.log"), "")
	write(t, in("piece"), "")
	write(t, in("full/mine"), "")
	if err := os.Mkdir(in("empty"), 0o755); err != nil {
		t.Fatal(err)
	}
	links := true
	for name, to := range map[string]string{"link": in("data"), "nowhere": in("gone")} {
		links = os.Symlink(to, in(name)) == nil && links
	}
	before, err := fixture.HashTree(base)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		out, source string
		link        bool
	}{
		{out: "full", source: "copy"},
		{out: "copy", source: "copy"},
		{out: "copy/t-0/out", source: "copy/t-0"},
		{out: "copy", source: "copy/t-0"},
		{out: "copy/t-0/out", source: "copy/t-0/0.log"},
		{out: ".", source: "piece"},
		{out: "data/out", source: "copy/t-0"},
		{out: "data/t-0/a/b", source: "copy/t-0"},
		{out: "link/out", source: "copy/t-0", link: true},
		{out: "nowhere", source: "copy/t-0", link: true},
		{out: "nowhere/out", source: "copy/t-0", link: true},
	} {
		if c.link && !links {
			continue
		}
		d, err := place.Open(in(c.out), place.Options{Sources: []string{in(c.source)}})
		if !errors.Is(err, place.ErrRefused) {
			t.Errorf("%s with the source %s: %v", c.out, c.source, err)
		}
		if d != nil {
			_ = d.Close()
		}
	}
	after, err := fixture.HashTree(base)
	if err != nil {
		t.Fatal(err)
	}
	for _, difference := range fixture.DiffTrees(before, after) {
		t.Error("a refusal changed something:", difference)
	}
	for _, c := range []struct{ out, source string }{
		{"empty", "copy/t-0"}, {"new", "piece"}, {"copy-of-t-0", "copy/t-0"},
	} {
		d, err := place.Open(in(c.out), place.Options{Sources: []string{in(c.source)}})
		if err != nil {
			t.Errorf("%s with the source %s: %v", c.out, c.source, err)
			continue
		}
		_ = d.Close()
	}
}

func TestNamesStayInside(t *testing.T) {
	base := t.TempDir()
	d, err := place.Open(filepath.Join(base, "out"), place.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	set, err := d.Begin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"", ".", "..", "../x", "a/b/c", "/x", "a/", "a/..", `a\b`, filepath.Join(base, "x")} {
		if _, err := set.Create(name); err == nil {
			t.Errorf("a file called %q", name)
		}
	}
	if err := set.Discard(); err != nil {
		t.Error(err)
	}
	// A directory is exchanged for a link during the work.
	if set, err = d.Begin(); err != nil {
		t.Fatal(err)
	}
	if _, err := set.Create("t-0/x"); err != nil {
		t.Fatal(err)
	}
	under := filepath.Join(base, "out", "t-0.partial")
	if err := os.Rename(under, filepath.Join(base, "moved")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(base, under); err != nil {
		t.Skip(err)
	}
	if _, err := set.Create("t-0/y"); err != nil {
		t.Error(err)
	}
	if err := set.Commit(nil); err == nil {
		t.Error("a link was given the name of a directory")
	}
	for _, name := range []string{"x", "y", "out/t-0"} {
		if _, err := os.Lstat(filepath.Join(base, name)); err == nil {
			t.Errorf("%s was made by way of a symbolic link", name)
		}
	}
}

// The set of an earlier run is only deleted if it contains nothing but files.
func TestResumeKeepsWhatIsNotItsOwn(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "t-0.partial", "deeper", "x"), "mine")
	own := func(name string) bool { return name == "t-0" }
	if _, err := place.Open(dir, place.Options{Own: own}); !errors.Is(err, place.ErrRefused) {
		t.Error("not resumed:", err)
	}
	if _, err := place.Open(dir, place.Options{Resume: true, Own: own}); err == nil {
		t.Error("a directory within a set was accepted")
	}
	if b, err := os.ReadFile(filepath.Join(dir, "t-0.partial", "deeper", "x")); string(b) != "mine" {
		t.Error(string(b), err)
	}
}
