package main

import (
	"fmt"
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
	fenced      = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan    = regexp.MustCompile("`[^`\n]*`")
	linkTarget  = regexp.MustCompile(`(?m)(?:\]\(|^\[[^\]]+\]: +|(?:src|href)=")([^)"\s]+)`)
	heading     = regexp.MustCompile(`(?m)^#+ +(.*)$`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
)

// anchors returns the names that GitHub gives to the headings of a page.
func anchors(page []byte) (names []string) {
	seen := map[string]int{}
	for _, m := range heading.FindAllSubmatch(fenced.ReplaceAll(page, nil), -1) {
		name := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(string(m[1])), ""), " ", "-")
		if seen[name]++; seen[name] > 1 {
			name += fmt.Sprint("-", seen[name]-1)
		}
		names = append(names, name)
	}
	return names
}

// brokenLinks follows the links of all pages that stay within the tree.
func brokenLinks(t *testing.T, tree fs.FS) (broken []string, followed int) {
	t.Helper()
	anchorsByPage := map[string][]string{}
	exists := func(target, anchor string) bool {
		if anchor == "" {
			_, err := fs.Stat(tree, target)
			return err == nil
		}
		if anchorsByPage[target] == nil {
			page, _ := fs.ReadFile(tree, target) // a missing page has no anchors
			anchorsByPage[target] = anchors(page)
		}
		return slices.Contains(anchorsByPage[target], anchor)
	}
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (name == "dist" || name[0] == '.' && name != "." && name != ".github") {
			return fs.SkipDir
		}
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		page, err := fs.ReadFile(tree, name)
		for _, m := range linkTarget.FindAllSubmatch(codeSpan.ReplaceAll(fenced.ReplaceAll(page, nil), nil), -1) {
			file, anchor, _ := strings.Cut(string(m[1]), "#")
			if strings.Contains(file, ":") {
				continue
			}
			followed++
			target := name
			if file != "" {
				target = path.Join(path.Dir(name), file)
			}
			if !exists(target, anchor) {
				broken = append(broken, name+": "+string(m[1]))
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return broken, followed
}

func TestLinksLeadSomewhere(t *testing.T) {
	broken, followed := brokenLinks(t, os.DirFS("../../.."))
	if len(broken) > 0 || followed < 50 {
		t.Errorf("of %d links, these are broken:\n%s", followed, strings.Join(broken, "\n"))
	}
}

// Packages have the manual without the source and the notes for maintainers, so its pages link only to each other.
func TestManualLinksOnlyToItself(t *testing.T) {
	repository, manual := os.DirFS("../../.."), fstest.MapFS{}
	for _, pattern := range []string{"README.md", "CHANGELOG.md", "SECURITY.md", "*LICENSE*", "docs/*.*", "docs/install/*", "docs/recipes/*", "docs/reference/*"} {
		names, _ := fs.Glob(repository, pattern)
		for _, name := range names {
			data, err := fs.ReadFile(repository, name)
			if err != nil {
				t.Fatal(err)
			}
			manual[name] = &fstest.MapFile{Data: data}
		}
	}
	if broken, followed := brokenLinks(t, manual); len(broken) > 0 || followed < 50 {
		t.Errorf("of %d links, these are broken in a package:\n%s", followed, strings.Join(broken, "\n"))
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	broken, _ := brokenLinks(t, fstest.MapFS{
		"a.md":   {Data: []byte("# It's `a`\n[1](d/b.md#x-1) [2](#its-a) [3](d/b.md#comment) [4](c.md) `[5](c.md)` [6](https://example.com)")},
		"d/b.md": {Data: []byte("# X\n## X\n```\n# comment\n```\n[7](../a.md)")},
	})
	if want := []string{"a.md: d/b.md#comment", "a.md: c.md"}; !slices.Equal(broken, want) {
		t.Errorf("got %q, want %q", broken, want)
	}
}
