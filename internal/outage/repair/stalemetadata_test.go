package repair

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

const firstMetadataSegment = "__cluster_metadata-0/00000000000000000000.log"

// Wherever a real broker's metadata log is cut off, its partitions are still live. No plan may recommend removing one,
// and no question about them may remain once a backup has restored the log.
func TestTruncatedMetadataMakesNoPartitionStray(t *testing.T) {
	logDir := func() string { return filepath.Join(fixture.State(t, "killed", "a/killed"), "a", "killed", "d1") }
	backup := logDir()
	var options Options
	options.From = []string{backup}
	whole, err := os.Stat(filepath.Join(backup, firstMetadataSegment))
	if err != nil {
		t.Fatal(err)
	}
	strays := 0
	for seed := range fixture.Seeds(t, 12) {
		dir := logDir()
		position := rand.New(rand.NewPCG(seed, 0)).Int64N(whole.Size())
		if err := os.Truncate(filepath.Join(dir, firstMetadataSegment), position); err != nil {
			t.Fatal(err)
		}
		s := openDirs(t, dir)
		plan, err := Read(t.Context(), s, options)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range plan.Decisions {
			if d.Code != finding.PartitionStray {
				continue
			}
			strays++
			if command := d.Recommended.Line(); strings.Contains(command, d.Path) {
				t.Errorf("cut at %d: the plan recommends %s", position, command)
			}
		}
		applied, err := Apply(t.Context(), s, options, filepath.Join(t.TempDir(), "kept"), journal.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if open := applied.OpenDecisions(); len(applied.Steps) > 0 && len(open) > 0 {
			t.Errorf("cut at %d: after the repair, %s remains: %s", position, open[0].Path, open[0].Situation)
		}
	}
	if strays == 0 {
		t.Error("no cut made a partition look stray")
	}
}

// Node 1 lags, so it has some of what the others lose. Their newest snapshots cover the offsets below 272, and those
// must not count as missing, wherever the logs are cut off.
func TestRecordsInASnapshotAreNotMissing(t *testing.T) {
	for seed := range fixture.Seeds(t, 6) {
		root := filepath.Join(fixture.State(t, "kraft", "a/lagging"), "a", "lagging")
		dirs := []string{filepath.Join(root, "n1"), filepath.Join(root, "n2"), filepath.Join(root, "n3")}
		position := rand.New(rand.NewPCG(seed, 0)).Int64N(17_000)
		for _, dir := range dirs[1:] {
			if err := os.Truncate(filepath.Join(dir, firstMetadataSegment), position); err != nil {
				t.Fatal(err)
			}
		}
		plan, err := Read(t.Context(), openDirs(t, dirs...), Options{})
		if err != nil {
			t.Fatal(err)
		}
		remedies, _ := plan.Remedies()
		if worst := firstOf(t, remedies); worst.Code != finding.RecordsMissing || worst.Records != 3 {
			t.Errorf("cut at %d: got %s with %d records, want the offsets 272 to 274", position, worst.Code, worst.Records)
		}
	}
}

func openDirs(t *testing.T, dirs ...string) *store.Store {
	t.Helper()
	s, err := store.Open(t.Context(), dirs, store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}
