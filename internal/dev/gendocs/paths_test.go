package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	// pathFromRoot matches a path such as internal/disk/place, also after "./" or the name of the module.
	pathFromRoot = regexp.MustCompile(`(?:^|[\s"'(` + "`" + `]|\./|kafsck/kafsck/)((?:internal|cmd|\.ci)/[\w/*-]+(?:\.(?:go|md|txt|mod))?)`)
	// sourceFile matches a Go file in a code span, which may be named by the end of its path.
	sourceFile = regexp.MustCompile("`([\\w/*]+\\.go)`")
)

// missingPaths returns the paths of the source code that the pages of a tree name, but that don't exist.
func missingPaths(t *testing.T, tree fs.FS) (missing []string, checked int) {
	t.Helper()
	var pages, pathEnds []string
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		// The pages in testdata name fixtures, such as internal/killed.
		if err == nil && d.IsDir() && slices.Contains([]string{".git", "dist", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		if path.Ext(name) == ".md" {
			pages = append(pages, name)
		}
		for end, more := name, path.Ext(name) == ".go"; more; _, end, more = strings.Cut(end, "/") {
			pathEnds = append(pathEnds, end)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	exists := func(pattern string) bool {
		found, _ := fs.Glob(tree, strings.TrimSuffix(pattern, "/"))
		return len(found) > 0
	}
	endsAPath := func(pattern string) bool {
		return slices.ContainsFunc(pathEnds, func(end string) bool {
			matches, _ := path.Match(pattern, end)
			return matches
		})
	}
	for _, name := range pages {
		page, err := fs.ReadFile(tree, name)
		if err != nil {
			t.Fatal(err)
		}
		check := func(kind *regexp.Regexp, isThere func(string) bool) {
			for _, m := range kind.FindAllStringSubmatch(string(page), -1) {
				checked++
				if !isThere(m[1]) {
					missing = append(missing, name+": "+m[1])
				}
			}
		}
		check(pathFromRoot, exists)
		check(sourceFile, endsAPath)
	}
	return missing, checked
}

func TestPagesNamePathsThatExist(t *testing.T) {
	if missing, checked := missingPaths(t, os.DirFS("../../..")); len(missing) > 0 || checked < 200 {
		t.Errorf("of %d paths, these don't exist:\n%s", checked, strings.Join(missing, "\n"))
	}
}

func TestMissingPathsAreFound(t *testing.T) {
	missing, _ := missingPaths(t, fstest.MapFS{
		"internal/a/b.go": {},
		"page.md":         {Data: []byte("`internal/a.TestB`, `a/b.go`, `b*.go`, `c.go`, and go test ./internal/a/... ./internal/b")},
	})
	if want := []string{"page.md: internal/b", "page.md: c.go"}; !slices.Equal(missing, want) {
		t.Errorf("got %q, want %q", missing, want)
	}
}
