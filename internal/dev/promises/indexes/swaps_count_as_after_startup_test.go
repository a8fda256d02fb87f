//go:build long && unix

package indexes

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// completeSwap does what a start does in the stages of the state interrupted-cleaner. The
// .swap files there cover the offsets below 444.
func completeSwap(t *testing.T, partition string) {
	t.Helper()
	swaps, _ := filepath.Glob(filepath.Join(partition, "*.swap"))
	old, _ := filepath.Glob(filepath.Join(partition, "00000000000000000[0-3]*"))
	for _, path := range old {
		if !slices.Contains(swaps, path) && strings.HasSuffix(swaps[1], ".log.swap") {
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, path := range swaps {
		if err := os.Rename(path, strings.TrimSuffix(path, ".swap")); err != nil {
			t.Fatal(err)
		}
	}
}

// Damage beside a complete .swap counts if it outlasts the start, and then it can be mended.
func TestASwapIsJudgedAsTheStartLeavesIt(t *testing.T) {
	stages := []string{"4-all-swap-old-present", "5-swap-first-old-deleted", "5b-swap-second-old-deleted-log-only", "6-swap-all-old-deleted", "7-log-final-rest-swap"}
	kinds := []string{"*0.index.swap", "*0.timeindex.swap", "00000000000000000[0-3]*log*", "00000000000000000[0-3]*index*"}
	faulty := 0
	seeds := int(fixture.Seeds(t, 40))
	for seed := range seeds {
		random, stage := rand.New(rand.NewPCG(uint64(seed), 0)), "a/"+stages[seed%len(stages)]+"/before"
		dir := filepath.Join(fixture.State(t, "interrupted-cleaner", stage), stage)
		partition := filepath.Join(dir, "c1-0")
		files, _ := filepath.Glob(filepath.Join(partition, kinds[seed%len(kinds)]))
		victim := files[random.IntN(len(files))]
		sound := filetest.Content(t, victim)
		damaged := slices.Clone(sound)
		copy(damaged[random.IntN(len(damaged)/2):], "XXXX")
		filetest.Put(t, victim, damaged)

		what := fmt.Sprintf("seed %d, %s, %s", seed, stage, filepath.Base(victim))
		before := faultsIn(t, partition)
		if len(before) > 0 && strings.Contains(filepath.Base(victim), "index") {
			for _, adviser := range []string{"sanity-check", "status", "repair"} {
				if adviser == "repair" {
					cmd.Run(t.Context(), []string{"repair", partition, "--apply", "--keep-in", filepath.Join(t.TempDir(), "kept")}, cmd.Streams{Out: io.Discard, Err: io.Discard})
				} else {
					cmdtest.MustDo(t, nextCommand(t, adviser, partition))
				}
				if left := faultsIn(t, partition); len(left) > 0 {
					t.Errorf("%s: after the advice of %s: %v", what, adviser, left)
				}
				filetest.Put(t, victim, damaged)
			}
			faulty++
		}
		completeSwap(t, partition)
		after := faultsIn(t, partition)
		for file, codes := range maps.Clone(before) {
			delete(before, file)
			before[strings.TrimSuffix(file, ".swap")] = codes
		}
		if !maps.EqualFunc(before, after, slices.Equal) {
			t.Errorf("%s: before the start %v, after it %v", what, before, after)
		}
	}
	if faulty < seeds*3/8 {
		t.Errorf("only %d indexes were faulty", faulty)
	}
}
