package salvage

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Whatever has happened to the replicas, and whichever is named first, their merge has
// every intact record, and nothing that was taken away.
func TestMergeLaws(t *testing.T) {
	shapes := []chaos.Shape{{}, {Compacted: true}, {Diverged: true}, {Compacted: true, Diverged: true, ZooKeeper: true}, {Compacted: true, TwoDisks: true}}
	for seed := range fixture.Seeds(t, 40) {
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
				c := call{Paths: paths[:1], From: paths[1:], Request: Request{OutDir: filepath.Join(root, p.Topic), Options: Options{Heal: seed%3 == 0, Undecided: Abort, wholeBatches: true}}}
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

// In the merge of intact replicas, no batch has more records than a cleaner has left of it.
func TestMergeKeepsCompaction(t *testing.T) {
	counts := func(dir string) map[uint64]uint32 {
		byOffset := map[uint64]uint32{}
		for _, b := range batches(t, dir) {
			if b[batchtest.PosAttributes+1]&batchtest.AttrControl == 0 {
				byOffset[binary.BigEndian.Uint64(b)] = binary.BigEndian.Uint32(b[batchtest.PosCount:])
			}
		}
		return byOffset
	}
	for seed := range fixture.Seeds(t, 15) {
		for _, p := range chaos.New(t, chaos.TempDir(t), seed, chaos.Shape{Compacted: true}).Partitions {
			var c call
			for _, r := range slices.Backward(p.Replicas) {
				c.Paths = append(c.Paths, r.Path)
			}
			r, cleaned := salvage(t, c), counts(p.Replicas[0].Path)
			for offset, n := range counts(r.dir) {
				if n > cleaned[offset] || r.summaries[0].Outcome.ExitCode() != 0 {
					t.Fatalf("seed %d: %d records at offset %d, not %d: %+v", seed, n, offset, cleaned[offset], r.summaries[0])
				}
			}
		}
	}
}
