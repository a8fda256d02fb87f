package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file adds what the other replicas show about a log start offset that a checkpoint has lost (store.LogStartLostAtStartup).

// findLostStarts sets the LostStart of the replicas. A follower needs none, because it adopts that of its running leader.
func (p *Partition) findLostStarts() {
	for _, r := range p.InGivenLogDirs {
		i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool { return f.Code == finding.LogStartLost })
		switch {
		case i < 0:
		case p.RunningLeader >= 0 && !r.MayLead():
			r.withdraw(r.Findings[i])
		default:
			r.LostStart = p.cluster.Store.LogStartLostAtStartup(r.Listing)
		}
	}
}

// ProvesLostStart reports whether another replica has deleted the records before the LostStart of r, so that nobody needs
// to be asked. Its first segment alone doesn't show that, because it may have lost the earlier ones.
func (p *Partition) ProvesLostStart(r *Replica) bool {
	offset := r.LostStart.Offset
	beginsLater := func(other *Replica) bool {
		isWitness := !other.Backup && other.LostStart == nil && len(other.Epochs) > 0 && !other.EpochsInferred
		return isWitness && min(other.Epochs[0].StartOffset, other.Start()) >= offset
	}
	return p.Verdict != nil && p.Verdict.LogStart >= offset || slices.ContainsFunc(p.Replicas, beginsLater)
}

// WithUnprovenStart returns the replicas whose LostStart only the operator can confirm.
func (p *Partition) WithUnprovenStart() []*Replica {
	return slices.DeleteFunc(slices.Clone(p.InGivenLogDirs), func(r *Replica) bool { return r.LostStart == nil || p.ProvesLostStart(r) })
}

// NeedsNewLogStarts reports whether a replica in a given log dir can only get an entry in log-start-offset-checkpoint as a part of
// a new file for the whole log dir. With a single entry, a lost file would look intact, and nobody would be asked about the others.
func (r *Replica) NeedsNewLogStarts() bool {
	file := r.LogDir.Evidence.Listing.Checkpoint(logdir.KindLogStarts)
	return r.LostStart != nil || !file.OK() || file.Size == 0
}
