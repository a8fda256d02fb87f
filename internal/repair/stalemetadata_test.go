package repair

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/store"
)

// Wherever a real broker's metadata log is cut off, its partitions are still live. No plan may recommend removing one,
// and no question about them may remain once a backup has restored the log.
func TestTruncatedMetadataMakesNoPartitionStray(t *testing.T) {
	logDir := func() string { return filepath.Join(fixture.State(t, "killed", "a/killed"), "a", "killed", "d1") }
	const metadataLog = "__cluster_metadata-0/00000000000000000000.log"
	backup := logDir()
	var options Options
	options.From = []string{backup}
	whole, err := os.Stat(filepath.Join(backup, metadataLog))
	if err != nil {
		t.Fatal(err)
	}
	strays := 0
	for seed := range fixture.Seeds(t, 12) {
		dir := logDir()
		position := rand.New(rand.NewPCG(seed, 0)).Int64N(whole.Size())
		if err := os.Truncate(filepath.Join(dir, metadataLog), position); err != nil {
			t.Fatal(err)
		}
		s, err := store.Open(t.Context(), []string{dir}, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		plan, err := Read(t.Context(), s, options)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range plan.Decisions {
			if d.Code != finding.PartitionStray {
				continue
			}
			strays++
			if command := d.Recommended().Line(); strings.Contains(command, d.Path) {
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
