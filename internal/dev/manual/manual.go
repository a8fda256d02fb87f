// Package manual reads the code blocks of the manual, so that tests can run what it tells users to run.
package manual

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// The guides whose procedures .ci/docker and the packages incidents and recipes carry out.
const (
	Outages    = "docs/incidents.md"
	Graylog    = "docs/graylog.md"
	Kubernetes = "docs/kubernetes.md"
	Docker     = "docs/docker.md"
)

// Repair is the page whose worked decision the package aged reproduces.
const Repair = "docs/repair.md"

// Block is a fenced or an indented code block.
type Block struct {
	Headings []string // of the sections that contain the block, from the page's title down
	Language string   // "" for an indented block
	Text     string   // with its indentation
}

// Section returns the heading of the innermost section that contains the block.
func (b Block) Section() string { return b.Headings[len(b.Headings)-1] }

// Under reports whether one of the sections that contain the block has this heading.
func (b Block) Under(heading string) bool { return slices.Contains(b.Headings, heading) }

func repository() fs.FS { return os.DirFS(filepath.Dir(fixture.Root())) }

// Pages returns the paths of the handwritten pages for users, relative to the repository.
func Pages(tb testing.TB) []string {
	tb.Helper()
	var pages []string
	for _, pattern := range []string{"README.md", "docs/*.md", "docs/reference/*.md"} {
		found, err := fs.Glob(repository(), pattern)
		if err != nil || len(found) == 0 {
			tb.Fatalf("no page matches %s: %v", pattern, err)
		}
		pages = append(pages, found...)
	}
	isGenerated := func(page string) bool { return strings.Contains(Read(tb, page), "<!-- Generated from") }
	return slices.DeleteFunc(pages, isGenerated)
}

// Read returns the text of a page.
func Read(tb testing.TB, page string) string {
	tb.Helper()
	text, err := fs.ReadFile(repository(), page)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

var releaseHeading = regexp.MustCompile(`(?m)^## (v\d\S*)`)

// Version returns the tag of the newest release in the changelog, such as v1.2.3.
func Version(tb testing.TB) string {
	tb.Helper()
	match := releaseHeading.FindStringSubmatch(Read(tb, "CHANGELOG.md"))
	if match == nil {
		tb.Fatal("no heading of CHANGELOG.md is a version")
	}
	return match[1]
}

// Blocks returns the code blocks of a page, in order.
func Blocks(tb testing.TB, page string) []Block {
	tb.Helper()
	return parse(Read(tb, page))
}

func parse(text string) []Block {
	var blocks []Block
	var headings []string
	lines := slices.Collect(strings.Lines(text))
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		switch {
		case isFence(line):
			body := leading(lines[i+1:], func(l string) bool { return !isFence(l) })
			language := strings.TrimPrefix(strings.TrimSpace(line), "```")
			if language == "" {
				language = "text"
			}
			blocks = append(blocks, Block{headings, language, strings.Join(body, "")})
			i += len(body) + 1
		case isIndented(line) && i > 0 && lines[i-1] == "\n":
			body := leading(lines[i:], isIndented)
			blocks = append(blocks, Block{headings, "", strings.Join(body, "")})
			i += len(body) - 1
		case strings.HasPrefix(line, "#"):
			marks, title, _ := strings.Cut(strings.TrimSpace(line), " ")
			outer := headings[:min(len(marks)-1, len(headings))]
			headings = slices.Concat(outer, []string{title})
		}
	}
	return blocks
}

func isFence(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

func isIndented(line string) bool { return strings.HasPrefix(line, "    ") }

// leading returns the lines before the first one that doesn't belong.
func leading(lines []string, belongs func(string) bool) []string {
	for i, line := range lines {
		if !belongs(line) {
			return lines[:i]
		}
	}
	return lines
}
