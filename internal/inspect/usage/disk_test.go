package usage

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestWhatIsReportedAboutADisk(t *testing.T) {
	s := newScene(t)
	s.open()
	for name, c := range map[string]struct {
		space      logdir.Space
		freeInodes []jsonvalue.Offset
	}{
		"it reports no size":        {},
		"it has no limit on inodes": {space: logdir.Space{Size: 100}, freeInodes: []jsonvalue.Offset{-1}},
		"its inodes are used up":    {space: logdir.Space{Size: 100, Inodes: 9}, freeInodes: []jsonvalue.Offset{0}},
	} {
		var o store.Options
		o.Space = func(string) (logdir.Space, error) { return c.space, nil }
		r, err := Scan(t.Context(), storetest.With(t, o, s.at("data")), Options{})
		s.must(err)
		var got []jsonvalue.Offset
		for _, d := range r.Disks {
			got = append(got, d.FreeInodes)
		}
		if !slices.Equal(got, c.freeInodes) || r.Fullest() != nil {
			t.Errorf("%s: %+v", name, r.Disks)
		}
	}
}

func TestALogDirIsRecognisedBelowANamedPath(t *testing.T) {
	root := t.TempDir()
	logDir := filepath.Join(root, "disk.tar", "data")
	for dir, want := range map[string]bool{
		root + "/.":                     true,
		filepath.Join(root, "disk.tar"): true,
		filepath.Join(root, "disk"):     false,
	} {
		if isWithin(logDir, dir) != want {
			t.Errorf("%s: want %t", dir, want)
		}
	}
}

// A shell expands data/* to the entries of the log dir, which stand for all of it.
func TestALogDirThatIsNamedByAPatternIsMeasured(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	s.topic("u", day)
	o := store.Options{Config: s.open().ConfigPath(), ConfigDirs: true}
	s.must(os.CopyFS(s.at("copy"), os.DirFS(s.at("data"))))
	for _, pattern := range []string{"data/[a-z]*", "copy/[a-z]*"} {
		paths, _ := filepath.Glob(s.at(pattern))
		r, err := Scan(t.Context(), storetest.With(t, o, paths...), Options{})
		if err != nil || len(r.Partitions) != 2 {
			t.Errorf("%s: %d partitions, %v", pattern, len(r.Partitions), err)
		}
	}
}
