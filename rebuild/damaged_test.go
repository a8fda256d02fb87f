package rebuild_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// Whichever index is spoiled and however, OnlyDamaged writes that file if the
// check finds fault with it, and never another. Then the check is content.
func TestOnlyDamagedAgreesWithTheCheck(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	rebuilt := 0
	for seed := range uint64(60) {
		profile := []batchtest.Profile{batchtest.Plain(), batchtest.Transactional()}[seed%2]
		p := batchtest.GeneratePartition(seed, profile, 3)
		p.IndexInterval = 300 // so that sound indexes differ from rebuilt ones
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		names := indexes(t, dir)
		victim := filepath.Join(dir, names[random.IntN(len(names))])
		if err := spoil(random, victim, read(t, victim)); err != nil {
			t.Fatal(err)
		}
		want := faulty(t, dir)
		var written []string
		for plan, err := range rebuild.Paths(t.Context(), []string{dir}, rebuild.Options{InPlace: true, OnlyDamaged: true}) {
			if err != nil || plan.Err != nil {
				t.Fatal(seed, err, plan)
			}
			for _, x := range plan.Files {
				if x.Written != "" {
					written = append(written, x.File)
				}
			}
		}
		if left := faulty(t, dir); !slices.Equal(written, want) || len(left) > 0 || len(want) > 0 && !slices.Equal(want, []string{victim}) {
			t.Errorf("seed %d, %s: faults in %v, written %v, then faults in %v", seed, victim, want, written, left)
		}
		rebuilt += len(written)
	}
	if rebuilt < 40 {
		t.Errorf("only %d files were rebuilt", rebuilt)
	}
}

func spoil(random *rand.Rand, path string, data []byte) error {
	switch how := random.IntN(5); {
	case how == 0 || len(data) == 0:
		return os.Remove(path)
	case how == 1:
		data = batchtest.Noise(random.Uint64(), len(data))
	case how == 2:
		data = data[:random.IntN(len(data))]
	case how == 3:
		clear(data[random.IntN(len(data)):])
	default:
		data[random.IntN(len(data))] ^= 1 << random.IntN(8)
	}
	return os.WriteFile(path, data, 0o600)
}

// faulty returns the files with a warning or an error.
func faulty(t *testing.T, dir string) (files []string) {
	t.Helper()
	_, err := sanity.CheckPaths(t.Context(), []string{dir}, sanity.Options{}, func(f *sanity.Finding) error {
		if f.Severity > sanity.Info {
			files = append(files, f.File)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact(files)
}

// Without its metadata, no real partition with Kafka's interval is said to have
// another, and most others are.
func TestSuggestionsForRealPartitions(t *testing.T) {
	right := 0
	for p := range fixture.Partitions(t, "kafka-4.4.0") {
		if p.Kind != fixture.Closed {
			continue
		}
		settings := func(dir string) (last rebuild.Settings) {
			for plan, err := range rebuild.Paths(t.Context(), []string{dir}, rebuild.Options{SkipOldHashes: true}) {
				if err != nil {
					t.Fatal(err)
				}
				last = plan.Settings
			}
			return last
		}
		switch topic, alone := settings(p.Dir(t)), settings(p.Copy(t)); {
		case alone.IntervalSource != "indexes":
		case topic.Interval == 4096:
			t.Errorf("%s: an interval of %d is used", p, alone.Interval)
		default:
			right++
		}
	}
	if right < 5 {
		t.Errorf("only %d suggestions", right)
	}
}
