package logs

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// goal says which logs of a partition need a repair, and what they should be afterwards.
type goal struct {
	seen  *survey.Partition
	terms *rewrite.Terms
	// catchUp means that lagging replicas get the records of the others, by request or because all have lost power.
	catchUp      bool
	isrMayChange bool
}

// needsRepair reports whether something has to happen to the log of a replica. An intact one that
// only lags, or has uncommitted records of a former leader, is left to Kafka.
func (g goal) needsRepair(r *survey.Replica) bool {
	if r.Backup {
		return false
	}
	lacksRecords := g.seen.Verdict.Damaged(&r.Copy) || g.seen.MayLeadEmpty(r) || g.mustCatchUp(r)
	hasWrongRecords := g.seen.Disputed(r) || g.overruled(r) || g.terms.RecordsInAcceptedHoles(r) != nil
	return lacksRecords || hasWrongRecords || g.endsBelowStartOfOthers(r) || forgetsStart(r) || r.Abandoned() != nil
}

// endsBelowStartOfOthers reports whether a replica's log ends below its checkpointed log start offset, which only a backup
// or a digest confirms. By itself, the replica looks like a restored backup whose records startup would delete.
func (g goal) endsBelowStartOfOthers(r *survey.Replica) bool {
	isOnlyConfirmedByOthers := !r.LogStartBelieved && r.LogStart <= g.seen.Verdict.LogStart
	return r.LogDir != nil && isOnlyConfirmedByOthers && r.PresentOffsets() != nil && r.IntactEnd() < r.LogStart
}

// forgetsStart reports whether the broker would create a replica's directory again with the log start offset 0.
func forgetsStart(r *survey.Replica) bool {
	return r.LogDir != nil && r.DirectoryMissing() && r.LogStartBelieved
}

// overruled reports whether the operator prefers another copy to batches of this one that have
// a valid checksum.
func (g goal) overruled(r *survey.Replica) bool {
	if g.seen.Preferred == nil || r == g.seen.Preferred {
		return false
	}
	regains := r.RegainsFrom(g.seen.Preferred) != nil
	return r.Differs || r.Unloadable() || r.Found(survey.SpoilsRecords) || regains
}

// mustCatchUp reports whether a replica gets the records past its end before startup.
func (g goal) mustCatchUp(r *survey.Replica) bool {
	v, c := g.seen.Verdict, &r.Copy
	switch {
	case g.replacesLostDirectory(r):
		return true
	case !r.MayLead(): // it can't be elected, so it can safely fetch them after startup
		return false
	// It may once have had records past its present end, for example because it was the leader that wrote them.
	case v.MayHaveLost(c) != nil:
		return true
	// It ends, or diverges, before the highest log end.
	case g.wantsAll():
		return min(r.IntactEnd(), r.DivergesAt) < v.End
	// It needs all committed records in two cases, whether it was in sync or not: the operator prefers a copy that
	// lacks its latest leader epoch, or the repair changes the controllers' log and with it the ISR.
	case g.seen.Preferred != nil && r.Epochs.Latest() > v.Epochs.Latest(), g.isrMayChange:
		return v.CommittedPastEnd(c) != nil
	}
	return v.InSyncButLacksCommitted(c)
}

// replacesLostDirectory reports whether a replica was on a disk that is gone, and all other replicas are there to copy from.
// It is then filled even if it was out of sync, because nothing would account for it on the new disk afterwards.
func (g goal) replacesLostDirectory(r *survey.Replica) bool {
	hasAllCopies := !g.seen.UnreadReplicas().Any() && g.seen.RunningLeader < 0
	return hasAllCopies && r.LogDir != nil && r.DirectoryMissing() && r.LogDir.Evidence.HadOnUnseenDisk(g.seen.Name)
}

// wantsAll reports whether the operator has asked for the records up to the highest log end:
// with --catch-up, or with a backup that goes further than every replica.
func (g goal) wantsAll() bool {
	reachesEnd := func(r *survey.Replica) bool { return !r.Backup && r.HighestKnownEnd() >= g.seen.Verdict.End }
	backupGoesFurther := ask.HasBackup(g.seen) && g.seen.Where(reachesEnd) == nil
	return g.catchUp || backupGoesFurther
}

// target returns the log that a replica should have after the repair, given the operator's flags.
func (g goal) target(r *survey.Replica) *merge.Target {
	placeholdersFrom := int64(math.MaxInt64) // placeholders need a leader epoch
	if epochs := g.terms.Epochs; len(epochs) > 0 {
		placeholdersFrom = epochs[0].StartOffset
	}
	var roomUpTo int64
	if abandoned := r.Abandoned(); abandoned != nil {
		roomUpTo = abandoned.Room.End()
	}
	return merge.Repair(g.seen.Verdict, &r.Copy, merge.Options{
		AcceptLoss: g.terms.LossAccepted,
		OwnGivenUp: g.terms.RecordsInAcceptedHoles(r),
		OwnBase:    g.onlyUnproved(r),
		CatchUp:    g.wantsAll(),
		Overwrite:  g.overruled(r),
		Begin:      g.terms.Remote.Begin,
		OpenEnd:    g.terms.EndUndecided,
		RoomUpTo:   roomUpTo,

		ReplacesLostDirectory: g.replacesLostDirectory(r),
		MayBeginLater:         g.mayBeginLater(),
		MayBeTiered:           g.mayBeTiered(),
		MustEndInBatch:        g.terms.MustEndInRecord,
		PlaceholdersFrom:      placeholdersFrom,
	})
}

// mayBeginLater reports whether a repaired log may begin after its lost beginning. A tiered log must continue its
// uploads, and a replica that wasn't read would delete any records that it has before its leader's first offset. A
// list of uploads that began later would look like the work of retention, so no check would name the lost uploads.
func (g goal) mayBeginLater() bool {
	return !g.mayBeTiered() && !g.terms.Remote.ListsUploads && len(g.seen.UnreadReplicas().Brokers) == 0
}

func (g goal) mayBeTiered() bool { return g.terms.Remote.Tiered() || g.terms.Remote.IfTiered != nil }

// onlyUnproved reports whether the only flaw of a replica is a suspected loss: its compacted log lacks offsets that
// other copies have. That is no proof, because those records may belong to deleted keys whose tombstones the other
// copies have missed.
func (g goal) onlyUnproved(r *survey.Replica) bool {
	showsDamage := r.Found(func(f *finding.Finding) bool { return harmsLog(f) && survey.NeedsAction(f) })
	return r.ProbablyLost() != nil && !showsDamage && g.seen.Verdict.Holes(&r.Copy).Minus(r.ProbablyLost()) == nil
}

// holesOfLeaders returns the offsets that --accept-loss leaves empty in the replicas that can be elected leader. They
// only serve to drop unconfirmed records at those offsets, so the result is nil if no copy has such records.
func (g goal) holesOfLeaders() (empty offsets.Spans) {
	hasUnconfirmed := func(r *survey.Replica) bool { return r.Unconfirmed() != nil }
	if !g.terms.LossAccepted || !slices.ContainsFunc(g.seen.Replicas, hasUnconfirmed) {
		return nil
	}
	for _, r := range g.seen.Local() {
		if r.MayLead() && g.needsRepair(r) {
			log := rewrite.Log{Target: g.target(r)}
			empty = empty.Plus(log.Holes())
		}
	}
	return empty
}

// epochsToWrite returns the leader epochs for the repaired logs. The placeholder of each lost range needs an
// epoch; see coveringLoss.
func epochsToWrite(p *survey.Partition, terms *rewrite.Terms) leaderepoch.History {
	v := p.Verdict
	history := v.Epochs
	if remote := terms.Remote; remote.Tiered() {
		history = remote.Epochs
		if remote.Orphans != nil && !terms.LossAccepted { // a guessed epoch would make the history look complete
			return history
		}
	}
	noIntactBatch := p.Where(func(r *survey.Replica) bool { return r.PresentOffsets() != nil }) == nil
	if len(history) == 0 && noIntactBatch && readsPlaceholders(p) {
		// No epoch is known, and no leader's epoch can be lower than this one.
		return leaderepoch.History{{Epoch: 0, StartOffset: 0}}
	}
	return coveringLoss(history, v.Lost.Intersect(verdict.Onward(terms.Remote.Begin)), v.Copies)
}

// readsPlaceholders reports whether the brokers can read placeholders, which are v2 batches. That format came with
// Kafka 0.11, as did log-start-offset-checkpoint. So it is true if the assignment is known, as with KRaft, or if
// every log dir has that file.
func readsPlaceholders(p *survey.Partition) bool {
	return p.Assigned != nil || !slices.ContainsFunc(p.Local(), func(r *survey.Replica) bool {
		return r.LogDir.Evidence.Listing.Checkpoint(logdir.KindLogStarts).Absent()
	})
}

// coveringLoss extends the history back to the first lost offset, because the empty batch that a repair writes in place
// of the lost records needs an epoch. DeleteRecords removes epochs, but leaves their batches in the log. So if a purge has
// left only epoch 1 from offset 60, and the offsets 55-59 are lost, the batches before them supply the epoch 0.
func coveringLoss(history leaderepoch.History, lost offsets.Spans, copies []*verdict.Copy) leaderepoch.History {
	if len(history) == 0 || lost.Intersect(offsets.Between(0, history[0].StartOffset)) == nil {
		return history
	}
	for _, c := range copies {
		history = history.After(epochsOfBatches(c))
	}
	for _, c := range copies {
		batchWouldGetEpoch := c.PresentOffsets().Intersect(offsets.Between(lost[0].First, history[0].StartOffset)) != nil
		if batchWouldGetEpoch {
			return history // the log continues in a format without epochs
		}
	}
	history = slices.Clone(history)
	history[0].StartOffset = min(history[0].StartOffset, lost[0].First)
	return history
}

// epochsOfBatches returns the leader epochs in the batches of a copy, as far as they were read.
func epochsOfBatches(c *verdict.Copy) leaderepoch.History {
	var epochs leaderepoch.Builder
	for run := range c.Runs() {
		epochs.AddRun(run.Epoch, run.First, run.Count())
	}
	return epochs.History()
}
