package evidence

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

func TestAnotherNodeConfirmsTheTopicsInAnyOrder(t *testing.T) {
	copyOf := func(node int32, lastOffset int64) *Cluster {
		r := &cluster.Result{Image: &cluster.Image{}}
		r.NodeID, r.LastOffset = &node, lastOffset
		return &Cluster{Result: r, Undamaged: true}
	}
	own, equal, older := copyOf(1, 9), copyOf(2, 9), copyOf(2, 8)
	for name, c := range map[string]struct {
		copies Clusters
		want   bool
	}{
		"alone":        {Clusters{own}, false},
		"own first":    {Clusters{own, equal}, true},
		"own last":     {Clusters{equal, own}, true},
		"an older one": {Clusters{older, own}, false},
	} {
		// Broker 1 is registered in none of the copies.
		d := &Dir{
			Listing:        new(logdir.Dir),
			MetaProperties: &statefile.MetaProperties{NodeID: new(int32(1))},
			Broker:         Broker{Role: RoleBroker},
			setup:          Setup{Clusters: c.copies},
		}
		d.Cluster = c.copies.Of(d.Listing, d.MetaProperties)
		if got := d.knowsTopics(); got != c.want {
			t.Errorf("%s: knows the topics: %t", name, got)
		}
	}
}
