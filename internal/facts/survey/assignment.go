package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/logdir"
)

// assignmentOf says whether a partition still belongs to a broker whose own files leave that open. A complete --leaders file
// decides. Without one, an operator who brings a backup of the partition, or accepts its loss, evidently misses it.
func (c *Cluster) assignmentOf(node int32, name logdir.PartitionDir) facts.Assignment {
	for listed := range c.linesOf(node) {
		if listed.String() == name.String() {
			return facts.Assigned
		}
	}
	leadersAreComplete := c.Leaders != nil && !c.Leaders.Cut && c.Leaders.Incomplete() == nil
	switch {
	case leadersAreComplete && node >= 0:
		return facts.NotAssigned
	case matchesAny(c.Missed, name.String()), c.hasBackupOf(name):
		return facts.Assigned
	}
	return facts.AssignmentUnknown
}

// hasBackupOf reports whether --from has a directory of a partition.
func (c *Cluster) hasBackupOf(name logdir.PartitionDir) bool {
	hasPartition := func(t *logdir.Target) bool {
		if t.LogDir != nil {
			return t.LogDir.Has(name.Topic, name.Partition)
		}
		return t.Partition != nil && t.Partition.ParsedName.String() == name.String()
	}
	return slices.ContainsFunc(c.From, func(path string) bool {
		targets, _ := c.Store.OpenFlagPath(path) // addFrom reports the error
		return slices.ContainsFunc(targets, hasPartition)
	})
}
