package dirs

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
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
// That check no longer looks for the old disk's partitions, so all backups must be restored first.
func acceptNewDisk(d *facts.LogDir, in Inputs) (*planned.Step, error) {
	if !in.AcceptsEveryLoss || d.Census != facts.Uncounted || d.Evidence.Broker.Mode != evidence.ZooKeeper {
		return nil, nil
	}
	if unused := in.Cluster.BackupsWithoutPlace(d); unused != nil {
		return nil, fmt.Errorf("--from: kafsck can't tell whether these directories belong on the new disk, so it wouldn't restore them: %s. "+
			"Copy those that do into %s, take the others out of --from, and repeat the command", strings.Join(unused, ", "), d.Path)
	}
	replicas := planned.ReplicasIn(in.Partitions, d)
	if slices.ContainsFunc(replicas, awaitsRestore) {
		return nil, nil
	}
	path := filepath.Join(d.Path, logdir.KindRecoveryPoints.String())
	lost := "partitions"
	if len(replicas) > 0 {
		lost = "other partitions"
	}
	cost := "gives up the old disk's " + lost + ". The broker creates them again, empty"
	return &planned.Step{
		Kind: planned.WriteCheckpoint, Path: path, Text: "mark the new disk as used, which " + cost, Cost: cost,
		Changes: []journal.Change{journal.Write(path, statefile.AppendOffsetCheckpoint(nil, nil))},
	}, nil
}

// awaitsRestore reports whether a missing replica has a backup that the plan doesn't restore yet, for example because a decision
// is open. A backup without any offsets has nothing to restore.
func awaitsRestore(r *planned.Replica) bool {
	p := r.Partition.Seen
	isEmpty := p.Err == nil && p.Verdict != nil && p.Verdict.End == 0 && r.Partition.Pending == nil
	return r.Seen.DirectoryMissing() && ask.HasBackup(p) && len(r.Steps) == 0 && !isEmpty
}
