package layers

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// Every test that docs/dev/threats.md names exists.
func TestThreatsHaveTheirTests(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	text, err := os.ReadFile(filepath.Join(root, "docs", "dev", "threats.md"))
	if err != nil {
		t.Fatal(err)
	}
	named := regexp.MustCompile("`([a-z/]+)[.]((?:Test|Fuzz)[A-Za-z]+)`").FindAllSubmatch(text, -1)
	if len(named) < 20 {
		t.Fatalf("%d tests are named", len(named))
	}
	for _, n := range named {
		files, err := filepath.Glob(filepath.Join(root, string(n[1]), "*_test.go"))
		if err != nil {
			t.Fatal(err)
		}
		declared := regexp.MustCompile("(?m)^func " + string(n[2]) + `\(`)
		found := false
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			found = found || declared.Match(source)
		}
		if !found {
			t.Errorf("%s has no %s", n[1], n[2])
		}
	}
}
