package sanity

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// denseBroker writes a log dir with one partition whose indexes have an entry for each
// batch, and returns the path of the partition.
func denseBroker(t *testing.T, seed uint64, profile batchtest.Profile, batches, segments int) string {
	profile.Batches, profile.MaxValue, profile.Huge = batches, 10, 0
	p := batchtest.GeneratePartition(seed, profile, segments)
	p.Topic, p.Number, p.IndexInterval = "t", 0, -1
	root := t.TempDir()
	if err := (&batchtest.LogDir{Partitions: []*batchtest.Partition{p}, ClusterID: "c", Clean: true}).Write(root); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(root, "t-0")
}

// alarmed returns the files about which a survey has warnings or errors.
func alarmed(t *testing.T, dir string, quick bool) (files []string) {
	s := storetest.Open(t, dir)
	_, err := In(s).Survey(t.Context(), checks.Survey{Quick: quick}, func(u *checks.Surveyed) error {
		for _, f := range u.Findings {
			if f.Severity > finding.Info {
				files = append(files, filepath.Base(f.File))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact(files)
}

// withContent changes a file while test runs; nil removes it.
func withContent(t *testing.T, path string, content []byte, test func()) {
	old, err := os.ReadFile(path)
	if err == nil {
		err = os.Remove(path)
	}
	if err == nil && content != nil {
		err = os.WriteFile(path, content, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	test()
	if err := os.WriteFile(path, old, 0o644); err != nil {
		t.Fatal(err)
	}
}

// A quick check and a full one name the same files, whichever page or index is lost.
func TestQuickCheckAgreesOnLostPagesAndIndexes(t *testing.T) {
	const page = 4096
	for name, c := range map[string]struct {
		profile           batchtest.Profile
		batches, segments int
	}{
		"plain":         {batchtest.Plain(), 800, 2},
		"transactional": {batchtest.Transactional(), 800, 2},
		"compacted":     {batchtest.Compacted(), 200, 3},
		"legacy":        {batchtest.Legacy(), 200, 2},
		"large":         {batchtest.Plain(), 9500, 1}, // too many pages to sample each
	} {
		t.Run(name, func(t *testing.T) {
			dir, similar := denseBroker(t, 1, c.profile, c.batches, c.segments), denseBroker(t, 2, c.profile, c.batches, c.segments)
			if files := alarmed(t, dir, true); files != nil {
				t.Fatalf("alarms about intact files: %q", files)
			}
			random, found := rand.NewChaCha8([32]byte{}), 0
			agree := func(path, fault string, content []byte) {
				withContent(t, path, content, func() {
					full := alarmed(t, dir, false)
					if quick := alarmed(t, dir, true); !slices.Equal(quick, full) {
						t.Errorf("%s, %s: a quick check names %q, a full one %q", filepath.Base(path), fault, quick, full)
					}
					found += len(full)
				})
			}
			for _, pattern := range []string{"*.index", "*.timeindex", "*.txnindex"} {
				paths, _ := filepath.Glob(filepath.Join(dir, pattern))
				others, _ := filepath.Glob(filepath.Join(similar, pattern))
				for i, path := range paths {
					intact, _ := os.ReadFile(path)
					foreign, _ := os.ReadFile(others[i%len(others)])
					agree(path, "deleted", nil)
					for at := 0; at < len(intact); at += page * (1 + len(intact)/(8*page)*3) {
						for fault, fill := range map[string]func([]byte){
							"zeros":   func(b []byte) { clear(b) },
							"garbage": func(b []byte) { _, _ = random.Read(b) },
							"foreign": func(b []byte) { copy(b, foreign[min(at, len(foreign)):]) },
						} {
							spoiled := bytes.Clone(intact)
							fill(spoiled[at:min(at+page, len(spoiled))])
							agree(path, fmt.Sprintf("%s at %d", fault, at), spoiled)
						}
						agree(path, fmt.Sprintf("cut at %d", at), intact[:at])
					}
				}
			}
			if found < 10 {
				t.Errorf("only %d faults did any harm", found)
			}
		})
	}
}

func TestQuickCheckLooksPastBatchesWithoutTimestamps(t *testing.T) {
	for name, timestamps := range map[string][]int64{"late": {-1, -1, 1000}, "middle": {-1, 1000, -1}, "none": {-1, -1, -1}} {
		t.Run(name, func(t *testing.T) {
			closed := batchtest.NewSegment(0)
			for offset, timestamp := range timestamps {
				closed.Add(batchtest.NewBatch(int64(offset), timestamp, batchtest.KV("k", "v")))
			}
			active := batchtest.NewSegment(3, batchtest.NewBatch(3, 2000, batchtest.KV("k", "v")))
			p := &batchtest.Partition{Topic: "t", IndexInterval: -1, Segments: []*batchtest.Segment{closed, active}}
			root := t.TempDir()
			if err := (&batchtest.LogDir{Partitions: []*batchtest.Partition{p}, ClusterID: "c", Clean: true}).Write(root); err != nil {
				t.Fatal(err)
			}
			const index = "00000000000000000000.timeindex"
			dir := filepath.Join(root, p.Dir())
			withContent(t, filepath.Join(dir, index), nil, func() {
				want := slices.Max(timestamps) >= 0
				for _, quick := range []bool{false, true} {
					if files := alarmed(t, dir, quick); slices.Contains(files, index) != want {
						t.Errorf("quick %t: alarms about %q; want one about the time index: %t", quick, files, want)
					}
				}
			})
		})
	}
}
