package status_test

import (
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// In this incident, the checkpoint on d2 says that erased-0 starts at offset 250, and so do its leader epochs.
func TestLogStartLeftBehind(t *testing.T) {
	const oldStarts, newStarts = "d2/log-start-offset-checkpoint", "d1/log-start-offset-checkpoint"
	for name, c := range map[string]struct {
		change func(*scene)
		want   bool
	}{
		"the line was left behind":        {func(*scene) {}, true},
		"the new disk has no checkpoint":  {func(s *scene) { s.Remove(newStarts) }, true},
		"the line was copied":             {func(s *scene) { s.Write(newStarts, "0\n1\nerased 0 250\n") }, false},
		"the old disk has no line":        {func(s *scene) { s.Write(oldStarts, "0\n0\n") }, false},
		"the line is of a deleted topic":  {func(s *scene) { s.Write(oldStarts, "0\n1\nerased 0 251\n") }, false},
		"the epochs were left behind too": {func(s *scene) { s.Remove("d1/erased-0/leader-epoch-checkpoint") }, true},
		"no epochs, and the broker has used it here": {func(s *scene) {
			s.Remove("d1/erased-0/leader-epoch-checkpoint")
			s.Write("d1/recovery-point-offset-checkpoint", "0\n1\nerased 0 0\n")
		}, false},
		"the new checkpoint is damaged":        {func(s *scene) { s.Write(newStarts, "garbage") }, false},
		"the partition is still on both":       {func(s *scene) { s.Must(os.CopyFS(s.At("d2/erased-0"), os.DirFS(s.At("d1/erased-0")))) }, false},
		"the broker is going to delete it":     {func(s *scene) { s.Rename("d1/erased-0", "d1/erased-0.0123456789abcdef0123456789abcdef-delete") }, false},
		"it is the target of Kafka's own move": {func(s *scene) { s.Rename("d1/erased-0", "d1/erased-0.0123456789abcdef0123456789abcdef-future") }, false},
		"it belongs to another topic id":       {func(s *scene) { s.Write("d1/erased-0/partition.metadata", "version: 0\ntopic_id: "+scenes.OtherID) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.Incident("jbod", "d1", "d2")
			s.Rename("d2/erased-0", "d1/erased-0")
			c.change(s)
			if found := s.findsLogStartLeftBehind(); found != c.want {
				t.Errorf("found: %v", found)
			}
		})
	}
}

func (s *scene) findsLogStartLeftBehind() (found bool) {
	_, err := sanity.In(s.Open()).Check(s.Context(), sanity.Options{}, func(f *finding.Finding) error {
		found = found || f.Code == finding.LogStartLeftBehind
		return nil
	})
	s.Must(err)
	return found
}
