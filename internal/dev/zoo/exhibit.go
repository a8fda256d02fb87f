package zoo

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
)

// Tree is a directory to create: contents by path.
type Tree map[string][]byte

// Exhibit is one input of the zoo and the findings that it must cause. Most of
// the zoo are the damage tables of batchtest, with three partitions each
// (TestDamageIsFound); the exhibits are the other cases.
type Exhibit struct {
	Code     finding.Code
	Name     string
	Tree     Tree
	Links    map[string]string // symbolic links by path
	Sparse   map[string]int64  // sizes of files that are only a hole
	Sizes    map[string]int64  // sizes to which files are extended by a hole
	Targets  []string          // "small-0" if there are none
	Policy   evidence.Policy   // the cleanup policy with which it causes its findings
	File     string            // path in the tree; "" allows any
	Position int64             // -1: none
	Slot     int64             // -1: none
	Severity finding.Severity
	Quiet    bool // there must be no other finding above info
}

// AllExhibits returns the exhibits of all codes.
func AllExhibits() []Exhibit {
	return slices.Concat(logExhibits(), timeExhibits(), loadExhibits(), indexExhibits(), stateExhibits(), nameExhibits(), evidenceExhibits())
}

// Write creates the files below a new directory, and returns its path.
func (x *Exhibit) Write(t *testing.T) string {
	root := t.TempDir()
	make := func(path string) string {
		full := filepath.Join(root, filepath.FromSlash(path))
		if err := os.MkdirAll(filepath.Dir(full), 0o755); err != nil {
			t.Fatal(err)
		}
		return full
	}
	for path, data := range x.Tree {
		if err := os.WriteFile(make(path), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for path, to := range x.Links {
		full := make(path)
		_ = os.Remove(full)
		if err := os.Symlink(to, full); err != nil {
			t.Skip(err)
		}
	}
	for path, size := range x.Sparse {
		full := make(path)
		if err := os.WriteFile(full, nil, 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(full, size); err != nil {
			t.Skip(err)
		}
	}
	for path, size := range x.Sizes {
		if err := os.Truncate(make(path), size); err != nil {
			t.Skip(err)
		}
	}
	return root
}

// Paths returns the targets below root, or "small-0" if there are none.
func (x *Exhibit) Paths(root string) []string {
	targets := x.Targets
	if len(targets) == 0 {
		targets = []string{"small-0"}
	}
	paths := make([]string, len(targets))
	for i, p := range targets {
		paths[i] = filepath.Join(root, filepath.FromSlash(p))
	}
	return paths
}
