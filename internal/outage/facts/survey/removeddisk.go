package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// excuseRemovedDisk leaves a disk that was taken out of log.dirs to the startup, if other brokers lead all its
// partitions. The broker then fetches them again, and can't be elected before it has caught up.
func (c census) excuseRemovedDisk(d *facts.LogDir) {
	lost := d.Evidence.OnUnseenDisks
	hasNewDisk := slices.ContainsFunc(c.disksOf(d), func(o *facts.LogDir) bool { return o.New })
	if lost == nil || hasNewDisk || c.leadersOutput(d).shortcoming() != "" {
		return
	}
	ledByOthers := make(map[string]bool)
	for name, line := range c.linesOf(d.Evidence.NodeID()) {
		ledByOthers[name.String()] = line.Leader != described.NoLeader
	}
	if slices.ContainsFunc(lost, func(name string) bool { return !ledByOthers[name] }) {
		return
	}
	for _, p := range c.Report.Problems {
		if c.isDiskProblem(d, p) {
			p.Lost = false
			p.Harmless = true
		}
	}
}

// HasLostOnlyReplicas reports whether a broker lacks a disk, and no other broker has any of its partitions.
func HasLostOnlyReplicas(d *facts.LogDir) bool {
	mayBeElsewhere := func(name string) bool {
		dir, _ := logdir.ParsePartitionDir(name)
		anyTopicID := statefile.ZeroUUID
		copies := d.Evidence.Copies(dir.Topic, anyTopicID, dir.Partition)
		return !copies.Known || len(copies.Others) > 0
	}
	return d.Evidence.OnUnseenDisks != nil && !slices.ContainsFunc(d.Evidence.OnUnseenDisks, mayBeElsewhere)
}
