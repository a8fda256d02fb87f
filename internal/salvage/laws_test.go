package salvage

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
)

// Whatever has happened to the replicas, and whichever is named first, their merge has
// every intact record, and nothing that was taken away.
func TestMergeLaws(t *testing.T) {
	shapes := []chaos.Shape{{}, {Compacted: true}, {Diverged: true}, {Compacted: true, Diverged: true, ZooKeeper: true}, {Compacted: true, TwoDisks: true}}
	for seed := range chaos.Days(t, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			root := chaos.TempDir(t)
			day := chaos.New(t, root, seed, shapes[seed%uint64(len(shapes))])
			day.Hurt()
			for _, p := range day.Partitions {
				var paths []string
				for _, r := range p.Replicas {
					if _, err := os.Stat(r.Path); err == nil {
						paths = append(paths, r.Path)
					}
				}
				if seed%2 == 0 {
					slices.Reverse(paths)
				}
				var r result
				c := call{Paths: paths[:1], From: paths[1:], Request: Request{OutDir: filepath.Join(root, p.Topic), Options: Options{Heal: seed%3 == 0, wholeBatches: true}}}
				if err := c.run(t.Context(), nil, r.tell); err != nil && !strings.Contains(err.Error(), "which records were deleted") {
					t.Fatal(err, day.Faults)
				}
				assumed := r.summaries[0].Assumed > 0
				if err := p.Judge(r.dir, chaos.Leeway{Assumed: assumed}); err != nil || assumed && p.Whole() && !p.Compacted {
					t.Errorf("%v, assumed: %v\n%s", err, assumed, strings.Join(day.Faults, "\n"))
				}
			}
		})
	}
}
