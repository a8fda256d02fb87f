package transactions

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/store"
)

// An abort hides committed records, so it must not be advised while another replica may have the marker.
func TestOnlyReplica(t *testing.T) {
	root := filepath.Join(fixture.State(t, "kraft", "a/clean"), "a", "clean")
	for path, want := range map[string]bool{"n2/single-1": true, "n1/pair-0": false, "n1/three-0": false} {
		opened, err := store.Open(t.Context(), []string{filepath.Join(root, path)}, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = opened.Close() })
		s := scan{source: source{store: opened, partition: opened.Targets()[0].Partition}}
		if got := s.isOnlyReplica(); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}
}
