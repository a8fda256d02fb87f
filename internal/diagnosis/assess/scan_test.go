package assess

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// countBatches is the reader that docs/dev/architecture.md shows.
func countBatches(t *testing.T, s *store.Store) (batches int) {
	for chosen, err := range s.Walk(t.Context(), logdir.OwnSegments) {
		must(t, err)
		for step, err := range In(s).Scan(t.Context(), chosen.View, logdir.ScanOptions{Logs: chosen.Logs()}) {
			must(t, err)
			if step.Finding != nil {
				t.Error(step.Finding)
			}
			if step.Batch != nil {
				batches++
			}
		}
	}
	return batches
}

func TestANewReaderObeysTheSelection(t *testing.T) {
	root := t.TempDir()
	write(t, filepath.Join(root, "meta.properties"), "version=0\nbroker.id=1\n")
	var p threeSegments
	for _, name := range []string{"a-0", "a-1", "b-0"} {
		p = threeSegments{T: t, dir: filepath.Join(root, name)}
		for _, base := range []int64{0, 10, 20} {
			p.writeSegment(base, 10)
		}
	}
	future := time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)
	if err := os.Chtimes(p.file(20, ".log"), future, future.Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		path   string
		filter logdir.Filter
		want   int
	}{
		"a log dir":           {root, logdir.Filter{}, 90},
		"a topic":             {root, logdir.Filter{Topic: "a"}, 60},
		"a partition number":  {root, logdir.Filter{Partitions: []int32{1}}, 30},
		"the newest segments": {root, logdir.Filter{Topic: "a", Newest: 1}, 20},
		"a named partition":   {p.dir, logdir.Filter{Newest: 2}, 20},
		"a named log":         {p.file(10, ".log"), logdir.Filter{}, 10},
		"a recent segment":    {p.dir, logdir.Filter{ModifiedSince: future}, 10},
	} {
		if got := countBatches(t, storetest.With(t, store.Options{Filter: c.filter}, c.path)); got != c.want {
			t.Errorf("%s: got %d batches, want %d", name, got, c.want)
		}
	}
}
