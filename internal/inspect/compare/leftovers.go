package compare

import (
	"context"

	"github.com/kafsck/kafsck/internal/store"
)

// compareInUse compares the copies of a partition, without those whose divergence no longer
// matters. A replica that is reassigned while its broker is down never truncates its log, and
// with ZooKeeper its directory stays for good.
func (g *group) compareInUse(ctx context.Context, from *store.Store) (*Partition, error) {
	all, err := g.compare(ctx, from)
	if err != nil || all.Verdict != Diverged {
		return all, err
	}
	inUse, leftovers := group{Name: g.Name}, []int(nil)
	for i, dir := range g.files() {
		if dir != nil && dir.Unhosted() {
			leftovers = append(leftovers, i)
		} else {
			inUse.replicas = append(inUse.replicas, g.replicas[i])
		}
	}
	if len(leftovers) == 0 || len(inUse.replicas) == 0 {
		return all, nil
	}
	rest, err := inUse.compare(ctx, from)
	if err == nil {
		rest.Leftovers = g.paths(leftovers)
	}
	return rest, err
}
