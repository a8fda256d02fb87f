//go:build kafka

package repair_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Three real controllers start on repaired copies of the metadata log, and serve what they
// served before. The leader had a damaged log and quorum-state, another had nothing.
func TestKafkaStartsOnRepairedMetadata(t *testing.T) {
	kafka, dirs := oracle.Open(t), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	cluster := kafka.ClusterUp(oracle.BrokerOpts{
		Format: true, Quorum: true, Create: []oracle.Topic{{Name: "t", Partitions: 1, Replicas: 3}},
		Produce: []oracle.Produce{{Topic: "t", Count: 100, Codec: "none"}},
	}, dirs...)
	before := cluster.Read("t")
	cluster.Kill()
	state, err := fixture.Parse(filepath.Join(dirs[0], "__cluster_metadata-0", "quorum-state"), statefile.ReadQuorumState)
	if err != nil {
		t.Fatal(err)
	}
	leader := max(1, state.LeaderID) - 1
	garbage := func(name string) error {
		f, err := os.OpenFile(filepath.Join(dirs[leader], "__cluster_metadata-0", name), os.O_WRONLY, 0)
		if err == nil {
			_, err = f.WriteAt(batchtest.Noise(1, 60), 10)
		}
		return errors.Join(err, f.Close())
	}
	gone := os.RemoveAll(filepath.Join(dirs[(leader+1)%3], "__cluster_metadata-0"))
	if err := errors.Join(gone, garbage(batchtest.FileName(0, ".log")), garbage("quorum-state")); err != nil {
		t.Fatal(err)
	}
	applied, err := repair.Apply(t.Context(), storetest.Open(t, dirs...), repair.Options{}, t.TempDir(), journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range applied.Decisions {
		t.Logf("%s: %s", d.Path, d.Situation)
	}
	if applied.LeavesDamage() {
		t.Fatal("damage is left; lost:", applied.Losses)
	}
	if diff := cmp.Diff(before, kafka.ClusterUp(oracle.BrokerOpts{Quorum: true}, dirs...).Read("t")); diff != "" {
		t.Error(diff)
	}
}
