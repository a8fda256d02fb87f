package sanity

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/zoo"
)

func asMapFS(files zoo.Tree) fstest.MapFS {
	fsys := fstest.MapFS{}
	for name, data := range files {
		fsys[name] = &fstest.MapFile{Data: data}
	}
	return fsys
}

// The zoo has the same findings in a file system as in the working directory.
func TestCheckFSAgreesWithCheckPaths(t *testing.T) {
	seen := map[Code]bool{}
	for _, x := range zoo.AllExhibits() {
		onlyPlainFiles := len(x.Links)+len(x.Sparse)+len(x.Sizes) == 0
		if seen[x.Code] || !onlyPlainFiles {
			continue
		}
		seen[x.Code] = true
		t.Run(string(x.Code), func(t *testing.T) {
			t.Chdir(x.Write(t))
			var want, got []string
			into := func(lines *[]string) func(*Finding) error {
				return func(f *Finding) error {
					f.File = filepath.ToSlash(f.File)
					*lines = append(*lines, string(f.AppendJSON(nil)))
					return nil
				}
			}
			onDisk, wantErr := CheckPaths(t.Context(), []string{"."}, Options{CleanupPolicy: x.Policy}, into(&want))
			inFS, gotErr := CheckFS(t.Context(), os.DirFS("."), []string{"."}, Options{CleanupPolicy: x.Policy}, into(&got))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("-on disk +in the file system:\n%s", diff)
			}
			if (wantErr == nil) != (gotErr == nil) || !cmp.Equal(onDisk.LeftOut(), inFS.LeftOut()) || onDisk.Healthy() != inFS.Healthy() {
				t.Errorf("got %+v, %v; want %+v, %v", inFS, gotErr, onDisk, wantErr)
			}
		})
	}
}

func TestCheckFSIsNotHealthyWithoutAPath(t *testing.T) {
	fsys := asMapFS(zoo.Small(nil))
	fsys["notes/a.txt"] = &fstest.MapFile{Data: []byte("hello")}
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	var units []string
	o := Options{Done: func(u Unit) error {
		units = append(units, u.Path)
		return nil
	}}

	summary, err := CheckFS(t.Context(), fsys, []string{"small-0"}, o, nil)
	if err != nil || !summary.Healthy() || !cmp.Equal(units, []string{"small-0"}) {
		t.Errorf("%+v, units %q: %v", summary, units, err)
	}
	summary, err = CheckFS(t.Context(), fsys, []string{"small-0", "small-1"}, o, nil)
	if !errors.Is(err, fs.ErrNotExist) || summary.Healthy() || summary.Records == 0 {
		t.Errorf("with a missing path: %+v: %v", summary, err)
	}
	summary, err = CheckFS(t.Context(), fsys, []string{"notes"}, o, nil)
	if err == nil || strings.Contains(err.Error(), temporary) || summary.Healthy() {
		t.Errorf("without segments: %+v: %v", summary, err)
	}
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("%v remains", left)
	}
}
