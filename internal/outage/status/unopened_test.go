package status

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

func TestOnlyAnEmptyDirectoryGetsAdviceWithoutALogDir(t *testing.T) {
	empty := t.TempDir()
	for path, want := range map[string]bool{empty: true, filepath.Join(empty, "absent"): false} {
		s, err := store.Open(t.Context(), []string{path}, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if step := AfterFailedPaths(s); step.IsZero() == want {
			t.Errorf("%s: %+v", path, step)
		}
	}
}
