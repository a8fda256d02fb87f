package layers

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// fewFiles is how many source files a package may have without a doc.go.
const fewFiles = 3

var goFile = regexp.MustCompile(`[\w/]+\.go\b`)

func TestLayersAndLargePackagesNameTheirFirstFile(t *testing.T) {
	err := fs.WalkDir(repository, ".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || dir == "." {
			return err
		}
		if entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".") {
			return fs.SkipDir
		}
		sources, err := fs.Glob(repository, dir+"/*.go")
		sources = slices.DeleteFunc(sources, func(name string) bool {
			return strings.HasSuffix(name, "_test.go") || path.Base(name) == "doc.go"
		})
		if isLayer := path.Dir(dir) == "internal"; isLayer || len(sources) > fewFiles {
			checkPackageDoc(t, dir)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func checkPackageDoc(t *testing.T, dir string) {
	t.Helper()
	doc, err := fs.ReadFile(repository, dir+"/doc.go")
	if err != nil {
		t.Error(err)
		return
	}
	_, guide, _ := strings.Cut(strings.ToLower(string(doc)), "begin with")
	first := goFile.FindString(guide)
	if _, err := fs.Stat(repository, path.Join(dir, first)); first == "" || err != nil {
		t.Errorf(`%s/doc.go must say "Begin with" and one of its files, but names %q`, dir, first)
	}
}
