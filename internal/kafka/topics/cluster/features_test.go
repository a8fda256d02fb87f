package cluster_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// The short way finds the features of the whole replay, also if only a checkpoint has them.
func TestReadFeatures(t *testing.T) {
	state := stateDir(t, "kraft")
	onlyCheckpoints := fixture.Copy(t, "kafka-4.4.0/closed/__cluster_metadata-0")
	logs, _ := filepath.Glob(onlyCheckpoints + "/*.log")
	for _, log := range logs {
		if err := os.Remove(log); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{fixture.Copy(t, "kafka-4.4.0/closed/__cluster_metadata-0"), onlyCheckpoints, filepath.Join(state, "clean", "n1", "__cluster_metadata-0")} {
		p, err := logdir.Disk.Partition(dir)
		if err != nil {
			t.Fatal(err)
		}
		whole, err := cluster.Newest(t.Context(), p, func(finding.Finding) {})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := cluster.ReadFeatures(t.Context(), p), whole.FinalFeatures(); len(want) < 2 || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", dir, got, want)
		}
	}
}
