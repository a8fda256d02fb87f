package replay

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// drafted returns the repair of broker 0 that gives a drawn log. As in a draft, the unchanged files are links, and so are
// all snapshots.
func drafted(c *drawn.Cluster, picture string, changes offsets.Spans, faults ...func(files map[string][]byte)) Repair {
	dir := filepath.Join(c.TempDir(), "t-0")
	c.Must(os.Mkdir(dir, 0o755))
	files := drawn.Partition(picture).Build()
	for _, fault := range faults {
		fault(files)
	}
	for name, content := range files {
		original := filepath.Join(c.Replica(0), name)
		old, err := os.ReadFile(original)
		switch isSnapshot := filepath.Ext(name) == ".snapshot"; {
		case err == nil && (isSnapshot || bytes.Equal(old, content)):
			c.Must(os.Link(original, filepath.Join(dir, name)))
		case !isSnapshot:
			c.Must(os.WriteFile(filepath.Join(dir, name), content, 0o644))
		}
	}
	r := Repair{Result: copyAt(dir), Before: copyAt(c.Replica(0)), Reach: Whole, Changes: changes}
	for node := 1; node < len(c.Dirs); node++ {
		r.Others = append(r.Others, copyAt(c.Replica(node)))
	}
	return r
}

// randomBatches draws one batch for each offset. Two producers have overlapping transactions.
func randomBatches(dice *rand.Rand, count int) (batches []string) {
	open := map[string]bool{}
	for range count {
		producer := []string{"", "'"}[dice.IntN(2)]
		switch choice := dice.IntN(5); {
		case choice == 0:
			batches = append(batches, "a")
		case choice < 3 && open[producer]:
			batches = append(batches, []string{"+", "-"}[choice-1]+producer)
			open[producer] = false
		default:
			batches = append(batches, "B"+producer)
			open[producer] = true
		}
	}
	return batches
}

// rolled joins batches to segments of one length. The leader changes once.
func rolled(batches []string, length int) string {
	batches = slices.Clone(batches)
	batches[7] = "/" + batches[7]
	var segments []string
	for segment := range slices.Chunk(batches, length) {
		segments = append(segments, strings.Join(segment, ""))
	}
	return strings.Join(segments, "|")
}

// spoilFile damages one random log or .txnindex.
func spoilFile(dice *rand.Rand) func(map[string][]byte) {
	return func(files map[string][]byte) {
		var names []string
		for name := range files {
			if extension := filepath.Ext(name); extension == ".log" || extension == ".txnindex" {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		name := names[dice.IntN(len(names))]
		switch content := files[name]; dice.IntN(4) {
		case 0:
			delete(files, name)
		case 1:
			files[name] = content[:dice.IntN(len(content))]
		case 2:
			content[dice.IntN(16)] ^= 1 // in a log, no checksum covers these bytes
		default:
			content[dice.IntN(len(content))] ^= 1
		}
	}
}

func TestWindowsRefuseWhateverTheWholeLogsRefuse(t *testing.T) {
	const count, trials = 24, 8
	otherBatch := strings.NewReplacer("a", "z", "B", "Z", "+", "-", "-", "+")
	refused := 0
	for seed := range fixture.Seeds(t, 10) {
		dice := rand.New(rand.NewPCG(seed, 0))
		batches, length := randomBatches(dice, count), 3+dice.IntN(4)
		right := rolled(batches, length)
		c := drawn.New(t, right, rolled(batches, 3+dice.IntN(20)))
		damaged := dice.Int64N(count)
		c.Zero(0, damaged)
		changes := lost(damaged, damaged)
		if err := checkWindows(t.Context(), drafted(c, right, changes)); err != nil {
			t.Errorf("%s, damaged at %d: the right result: %v", right, damaged, err)
		}
		for range trials {
			wrong, at := slices.Clone(batches), dice.IntN(count)
			wrong[at] = []string{".", otherBatch.Replace(wrong[at])}[dice.IntN(2)]
			for _, r := range []Repair{drafted(c, rolled(wrong, length), changes), drafted(c, right, changes, spoilFile(dice))} {
				want := kindOf(t, checkWholeLogs(t.Context(), r, defaultMemoryLimits))
				if got := kindOf(t, Check(t.Context(), r)); got != want {
					t.Errorf("seed %d: %s, damaged at %d: refusal %d, but %d for the whole logs", seed, right, damaged, got, want)
				}
				if want != 0 {
					refused++
				}
			}
		}
	}
	if refused == 0 {
		t.Error("no result was wrong")
	}
}

func TestWhenAWindowIsEnough(t *testing.T) {
	asItIs := func(*Repair) {}
	compacted := func(r *Repair) { r.Compacted = true }
	givesUp := func(r *Repair) {
		r.GivenUp = r.Changes
		r.Before.Missing = r.Changes
	}
	for name, c := range map[string]struct {
		before, other, result string
		change                func(*Repair)
		enough                bool
	}{
		"a lost end":                  {"ab|cd", "ab|cdef", "ab|cdef", asItIs, true},
		"a replica that lags":         {"ab|cd", "a", "ab|cd", asItIs, true},
		"an earlier divergence":       {"ab|cd", "a/x", "ab|cd", asItIs, false},
		"no epochs":                   {"ab|cd", "ab|cdef", "ab|cdef", func(r *Repair) { r.Others[0].Epochs = nil }, false},
		"a preferred copy":            {"ab|cd", "ab|cdef", "ab|cdef", func(r *Repair) { r.Others[0].Standing = Preferred }, false},
		"an unknown snapshot":         {"ab|cd", "ab|cdef", "ab|cdef", func(r *Repair) { r.Before.Snapshots = nil }, false},
		"the end of a compacted log":  {".2|34", "12|3456", ".2|3456", compacted, true},
		"its middle":                  {"12|34.|6", "12|345|6", "12|345|6", compacted, false},
		"a gap in what it gains":      {"12|34", "12|34.67", "12|34.67", compacted, false},
		"a cleaner in what it gains":  {"12|34", "1.345|6", "12|3456", compacted, false},
		"an old transaction ends":     {"aB|cd", "aB|cd+", "aB|cd+", asItIs, true},
		"its marker may be lost":      {"aB|cd", "aB|cd", "aB|cd", givesUp, false},
		"it goes on after the window": {"aB|cd.|+", "aB|cd.|+", "aB|cd.|+", givesUp, true},
		"it had ended in the window":  {"aB|cd+|f", "aB|cd", "aB|cd.|f", func(r *Repair) { r.Before.Segments[1] = r.Result.Segments[1] }, false},
		"an unlisted decision":        {"ab|cd", "ab|cd", "ab|cd", func(r *Repair) { r.Decided = map[int64]Outcome{1: Aborted} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := drafted(drawn.New(t, c.before, c.other), c.result, lost(4, 4))
			c.change(&r)
			if err := checkWindows(t.Context(), r); (err == nil) != c.enough {
				t.Errorf("got %v", err)
			}
		})
	}
}
