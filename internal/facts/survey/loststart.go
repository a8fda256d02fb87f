package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
)

// This file adds what the other replicas show about a log start offset that a checkpoint has lost (store.LostLogStart).

// findLostStarts sets the LostStart of the replicas. A follower needs none, because it adopts that of its running leader.
func (p *Partition) findLostStarts() {
	for _, r := range p.InGivenLogDirs {
		i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool { return f.Code == finding.LogStartLost })
		switch {
		case i < 0:
		case p.RunningLeader >= 0 && !r.MayLead():
			r.withdraw(r.Findings[i])
		default:
			r.LostStart = p.cluster.Store.LostLogStart(r.Listing)
		}
	}
}

// ProvesLostStart reports whether another replica has deleted the records before the LostStart of r, so that nobody needs
// to be asked. Its first segment alone doesn't show that, because it may have lost the earlier ones.
func (p *Partition) ProvesLostStart(r *Replica) bool {
	offset := r.LostStart.Offset
	beginsLater := func(other *Replica) bool {
		isWitness := !other.Backup && other.LostStart == nil && other.hasOwnEpochs()
		return isWitness && min(other.Epochs[0].StartOffset, other.Start()) >= offset
	}
	return p.Verdict != nil && p.Verdict.LogStart >= offset || slices.ContainsFunc(p.Replicas, beginsLater)
}

// WithUnprovenStart returns the replicas whose LostStart only the operator can confirm.
func (p *Partition) WithUnprovenStart() []*Replica {
	return slices.DeleteFunc(slices.Clone(p.InGivenLogDirs), func(r *Replica) bool { return r.LostStart == nil || p.ProvesLostStart(r) })
}

// SupportsLostStarts reports whether the files support every unproven start. One answer applies to all replicas.
func (p *Partition) SupportsLostStarts() bool {
	return !slices.ContainsFunc(p.WithUnprovenStart(), func(r *Replica) bool { return !r.LostStart.Supported || p.contradicts(r, r.LostStart) })
}

// contradicts reports whether a replica that is as recent as r knows nothing of a deletion. It would have got the log start
// offset with the records.
func (p *Partition) contradicts(r *Replica, start *situation.SuggestedStart) bool {
	return slices.ContainsFunc(p.Replicas, func(other *Replica) bool {
		isAsRecent := !other.Backup && other.IntactEnd() >= r.IntactEnd()
		hasEarlierEpochs := other.hasOwnEpochs() && other.Epochs[0].StartOffset < start.Offset
		return isAsRecent && (hasEarlierEpochs || other.hasIntactLogStart() && other.Start() < start.Offset)
	})
}

func (r *Replica) hasIntactLogStart() bool {
	return r.Listing != nil && r.Listing.LogDir().Checkpoint(logdir.KindLogStarts).OK() && !situation.CheckpointForgot(r.Listing)
}

func (r *Replica) hasOwnEpochs() bool { return len(r.Epochs) > 0 && !r.EpochsInferred }
