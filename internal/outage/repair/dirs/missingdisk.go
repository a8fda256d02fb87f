package dirs

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// This file deals with a disk that is gone, and whose partitions no other broker can supply.

// OnlyReplicasOf returns the partitions of the missing disk that a finding is about, if they have no other replicas, and the
// plan deals with each of them. The disk then needs no decision of its own. Otherwise it returns nil.
func OnlyReplicasOf(d *facts.LogDir, f *finding.Finding, partitions []*planned.Partition) (lost []*planned.Partition) {
	if f.Code != finding.LogDirMissing || !survey.HasLostOnlyReplicas(d) {
		return nil
	}
	isLost := make(map[string]bool)
	for _, name := range d.Evidence.OnUnseenDisks {
		isLost[name] = true
	}
	for _, p := range partitions {
		isPlanned := p.Pending != nil || slices.ContainsFunc(p.Replicas, func(r *planned.Replica) bool { return len(r.Steps) > 0 })
		if isLost[p.Seen.Name.String()] && isPlanned {
			lost = append(lost, p)
		}
	}
	if len(lost) < len(isLost) {
		return nil
	}
	return lost
}

// acceptNewDisk returns the step with which a ZooKeeper broker gives up the partitions of a replaced disk, or nil. No file names
// those, so the operator must accept every loss. A checkpoint then shows the next check that the disk is in use.
func acceptNewDisk(d *facts.LogDir, in Inputs) *planned.Step {
	if !in.AcceptsEveryLoss || d.Census != facts.Uncounted || d.Evidence.Broker.Mode != evidence.ZooKeeper {
		return nil
	}
	path := filepath.Join(d.Path, logdir.KindRecoveryPoints.String())
	const cost = "gives up the old disk's partitions. The broker creates them again, empty"
	return &planned.Step{
		Kind: planned.WriteCheckpoint, Path: path, Text: "mark the new disk as used, which " + cost, Cost: cost,
		Changes: []journal.Change{journal.Write(path, statefile.AppendOffsetCheckpoint(nil, nil))},
	}
}
