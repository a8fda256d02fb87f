package compare

import (
	"context"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// compareInUse compares the copies of a partition (the group g). If their leader epochs diverge, it compares them
// again without the copies that their brokers no longer host, and lists those as Leftovers. Such a leftover arises
// when a replica is reassigned while its broker is down: the broker never truncates that log, and with ZooKeeper
// it never deletes the directory either.
func (g *group) compareInUse(ctx context.Context, from *store.Store) (*Partition, error) {
	all, err := g.compare(ctx, from)
	if err != nil || all.Verdict != Diverged {
		return all, err
	}
	inUse := group{Name: g.Name}
	var leftovers []int
	for i, dir := range g.files() {
		// dir is nil if the copy has no directory on this machine. Unhosted means that the broker's checkpoint of
		// high watermarks lacks the partition, although a broker writes an entry for each replica that it hosts.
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
