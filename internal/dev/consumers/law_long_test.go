//go:build long

package consumers

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

var faults = []fault{
	{name: "none", compacted: true},
	{name: "crash", compacted: true, crashed: true},
	{name: "crash with a torn end", compacted: true, crashed: true, tornTail: true},
	{name: "no snapshots", changeSnapshot: deleteSnapshots},
	{name: "an older snapshot", changeSnapshot: restoreOlderSnapshot},
	{name: "purged", changeSnapshot: deleteSnapshots, purged: true},
}

func TestStatusKnowsWhatHarmsConsumers(t *testing.T) {
	for _, f := range faults {
		harmful, withGhosts := 0, 0
		seeds := fixture.Seeds(t, 12)
		for seed := range seeds {
			t.Run(fmt.Sprint(f.name, "/", seed), func(t *testing.T) {
				b := newBroker(t, seed)
				b.write(f)
				harm := b.harmsConsumers(f)
				if harm {
					harmful++
				}
				hasGhosts := b.checkGhosts(f)
				if hasGhosts {
					withGhosts++
				}
				b.checkVerdict(f, harm || hasGhosts)
				b.checkRepair(f)
			})
		}
		t.Logf("%s: %d of %d log dirs harm consumers, and %d have ghosts", f.name, harmful, seeds, withGhosts)
		if f.crashed && seeds >= 12 && withGhosts == 0 {
			t.Errorf("%s: no seed gives a ghost", f.name)
		}
	}
}
