//go:build unix

package pages

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/manual"
)

// Both of the manual's recipes for git set attributes, and those beside the segments override those of the repository.
func TestGitDiffShowsBatchesWithBothRecipes(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	recipes, err := filepath.Abs("docs/recipes")
	if err != nil {
		t.Fatal(err)
	}
	repository := cloneWithSegments(t) // follows "Keep segments in git"
	lines := []string{`PATH="` + recipes + `:$PATH"`}
	for _, b := range manual.Blocks(t, "docs/fixtures.md") {
		if b.Section() == "See changes in git diff" {
			lines = append(lines, commandsOf(b)...)
		}
	}
	lines = append(lines, "printf XXXX | dd of=testdata/segments/orders.log bs=1 seek=17 conv=notrunc", "git diff")
	out, err := manual.RunStep(t, repository, strings.Join(lines, "\n"))
	if err != nil || !strings.Contains(out, "\n+baseOffset: 900 ") {
		t.Errorf("git diff doesn't show the batch whose checksum has changed: %v\n%s", err, out)
	}
}
