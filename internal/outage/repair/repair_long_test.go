//go:build long

package repair

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// Beside an intact replica, each kind of damage is either repaired to the original bytes,
// or left as it is with a decision.
func TestDamageIsRepairedOrLeftToTheOperator(t *testing.T) {
	profile := batchtest.Transactional()
	profile.Batches = 200 // enough aborted transactions for each damage of their index
	p := batchtest.GeneratePartition(101, profile, 3)
	p.Topic, p.Number, p.IndexInterval = "t", 0, -1
	layout := &p.Segments[1].Layout
	for _, damage := range slices.Concat(batchtest.LogDamages(), batchtest.IndexDamages(), batchtest.TimeIndexDamages(), batchtest.TxnIndexDamages(), batchtest.SnapshotDamages()) {
		t.Run(damage.Name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t)
			c.Add(p)
			c.Add(p)
			name := filepath.Join(c.Replica(0), batchtest.FileName(layout.BaseOffset, damage.File))
			damaged, _ := damage.Apply(c.Read(name), layout)
			c.Must(os.WriteFile(name, damaged, 0o600))
			before, intact := c.Log(0), c.Log(1)
			applied := c.apply(unasked)
			after, err := sanity.In(c.Open()).Survey(t.Context(), checks.Survey{}, func(*checks.Surveyed) error { return nil })
			c.Must(err)
			if log := c.Log(0); log != before && log != intact || c.Log(1) != intact || after.Errors > 0 && len(applied.Decisions) == 0 {
				t.Errorf("%d errors are left after %s", after.Errors, describe(applied.Plan))
			}
		})
	}
}
