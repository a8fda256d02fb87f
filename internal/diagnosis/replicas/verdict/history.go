package verdict

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Replicas can have different records at the same offsets if different leaders wrote them. This file chooses which copy
// (a replica or a backup) has the leader epochs that count as the partition's history.

// chooseHistory records the history in the Verdict. It sets v.Epochs, and the offset at which each copy diverges from
// those epochs (its "limit"):
//
//	000111      the authority, whose epochs are the history
//	0001        only lags, so its limit is NoLimit, which is above every offset
//	00000       a former leader; its limit is 3
func (v *Verdict) chooseHistory() {
	logs := make([]leaderepoch.Log, len(v.Copies))
	for i, c := range v.Copies {
		logs[i] = c.epochLog()
	}
	// A lineage has the index of the authority, its epochs, and the limits of all copies. Choose takes the copy with
	// the latest epoch in which a record was written as the authority, whereas Follow takes the given copy.
	lineage := leaderepoch.Choose(logs)
	if next := v.nextLeader(); next >= 0 && v.overrules(next, lineage) {
		lineage = leaderepoch.Follow(logs, next)
	}
	// The operator's preferred copy becomes the authority only if it diverges. If it is merely shorter, the epochs
	// of later leaders still apply.
	if i := slices.Index(v.Copies, v.Preferred); i >= 0 && lineage.Limits[i] != leaderepoch.NoLimit {
		lineage = leaderepoch.Follow(logs, i)
	}
	v.Epochs = lineage.Epochs
	for i, c := range v.Copies {
		c.DivergesAt = lineage.Limits[i]
		c.DivergesAt = v.limitInDamage(c)
	}
	v.findDisputed(v.Copies[lineage.Authority])
	for _, c := range v.Copies {
		c.UnconfirmedFrom = v.unconfirmedFrom(c)
	}
}

// limitInDamage returns the offset at which a copy diverges, even if that is inside a damaged
// range:
//
//	000111      the history
//	00xx00      its batches diverge at offset 4, its epochs at 3
func (v *Verdict) limitInDamage(c *Copy) int64 {
	if c.EpochsInferred && c.DivergesAt == leaderepoch.NoLimit {
		return c.DivergesAt // without a leader-epoch-checkpoint, the epoch of the damaged batches is unknown
	}
	// Take the copy's epoch where it diverges or ends (0 in the drawing), and find where that epoch ends in the history
	// (3). The copy diverges there if everything from that offset up to c.DivergesAt (4) is damaged or gone (Missing).
	epoch, _ := c.Epochs.At(min(c.DivergesAt, c.HighestKnownEnd()-1))
	nearestEpoch, end, _ := v.Epochs.EndOffset(epoch, leaderepoch.NoLimit)
	between := offsets.Between(end, min(c.DivergesAt, c.HighestKnownEnd()))
	epochEndsInDamage := nearestEpoch == epoch && between != nil && between.Minus(c.Missing) == nil
	// A partition directory that was restored from a backup has old leader epochs, but the log dir has today's high
	// watermark. Such epochs must not make committed records count as diverged. committedEnd is that high watermark,
	// but 0 if the log never reached it, and the log end if its checkpoint is damaged.
	cutsCommitted := end < c.committedEnd()
	if !epochEndsInDamage || cutsCommitted {
		return c.DivergesAt
	}
	return end
}

// nextLeader returns the index of the copy with the latest epoch among those that may be elected, or −1. That leaves
// out backups and replicas that must certainly catch up first, but the others aren't necessarily in sync.
func (v *Verdict) nextLeader() int {
	next := -1
	for i, c := range v.Copies {
		if !c.MayLead() {
			continue
		}
		if next < 0 || c.Epochs.Latest() > v.Copies[next].Epochs.Latest() {
			next = i
		}
	}
	return next
}

// overrules reports whether the other copies will follow the copy with the index next after
// startup, instead of the copy with the latest records.
func (v *Verdict) overrules(next int, lineage leaderepoch.Lineage) bool {
	leader, limit := v.Copies[next], lineage.Limits[next]
	// latestCheckpointedEpoch is like Epochs.Latest, but −1 if the copy has no valid leader-epoch-checkpoint, so that
	// its epochs were inferred from its batches.
	if leader.latestCheckpointedEpoch() > lineage.Epochs.Latest() {
		return true // it was elected last, and nobody has written since
	}
	// Only a replica that is in sync is sure to have all committed records, and one that doesn't diverge changes nothing.
	if leader.Role != InSync || limit == leaderepoch.NoLimit {
		return false
	}
	// The next leader is in sync, but diverges from a copy with a later epoch. It wins if that copy has committed
	// nothing past the divergence: that later leader then stopped before anybody fetched from it. Otherwise the
	// metadata or the next leader's files are out of date.
	return v.Copies[lineage.Authority].committedEnd() <= limit
}

// findDisputed finds the copies whose committed records the history drops without replacing them.
// That happens if a replica became the leader after it had lost those records:
//
//	000         the authority; its epoch 1 begins at offset 3, and has no records
//	00000       disputed, if its high watermark is above 3
//
// A repair asks the operator about such records, which can be kept at no cost because no others have their offsets.
// That is no longer true once the authority has written there, so the later epoch then wins without a question, as it
// does in Kafka:
//
//	0001        the authority has replaced offset 3
//	00000       not disputed, because keeping its records would drop the authority's
func (v *Verdict) findDisputed(authority *Copy) {
	if v.Preferred != nil { // the operator has decided already
		return
	}
	for _, c := range v.Copies {
		// Unlike IntactEnd, PresentOffsets().End() ignores the base offset of an empty
		// newest segment, which replaces no record.
		authorityHasReplacements := authority.PresentOffsets().End() > c.DivergesAt
		// An empty authority, as on a new disk, would make c delete its whole log. That counts even if c's high
		// watermark is 0, because the checkpoint lags by seconds, and so doesn't show that nothing was committed.
		truncatedByEmptyLog := authority.IntactEnd() == 0 && c.DivergesAt < c.IntactEnd()
		losesCommitted := c.DivergesAt < c.committedEnd() || truncatedByEmptyLog
		if losesCommitted && !authorityHasReplacements {
			v.Disputed = append(v.Disputed, c)
		}
	}
}

// unconfirmedFrom returns the offset from which a later leader may have replaced the records of a
// copy. That is possible if there was a later epoch, but no file shows any more where it began:
//
//	000000      out of sync; its high watermark is 3
//	000xxxx     in sync, and its leader-epoch-checkpoint is gone; the metadata has epoch 1
//	   ^        epoch 1 may have begun anywhere from here
//
// Unconfirmed records alone don't raise the log end offset that the partition should have. The result is NoLimit if all
// records of the copy are confirmed.
func (v *Verdict) unconfirmedFrom(c *Copy) int64 {
	epoch, hasEpoch := c.Epochs.At(c.IntactEnd() - 1)
	// A backup without a high watermark is trusted up to its end, because the operator gave it. One with a high
	// watermark is checked, because its end may have been uncommitted.
	trustedBackup := c.Backup && c.committedEnd() == 0
	if !hasEpoch || trustedBackup || c == v.Preferred || !v.mayBeFormerLeader(c, epoch) {
		return leaderepoch.NoLimit
	}
	// A later copy is one that has followed the leaders for longer than c. It confirms the records of c as far as
	// it shows that their epoch still lasted.
	var confirmedTo int64
	laterCopyHasSameEpoch := false // by its leader-epoch-checkpoint
	laterCopyIsShorter := false
	for _, o := range v.Copies {
		if o.latestCheckpointedEpoch() > epoch && o.DivergesAt >= c.IntactEnd() {
			return leaderepoch.NoLimit // o shows where the later epoch began, so c.DivergesAt is exact
		}
		if o == c || !v.outlasted(o, c) {
			continue
		}
		confirmedTo = max(confirmedTo, o.endOf(epoch))
		laterCopyHasSameEpoch = laterCopyHasSameEpoch || o.latestCheckpointedEpoch() == epoch
		if 0 < o.HighestKnownEnd() && o.HighestKnownEnd() < c.committedEnd() {
			laterCopyIsShorter = true // o lacks committed records, which only an unclean election causes
		}
	}
	// The records that c knows to be committed are confirmed too, unless an unclean election may have replaced them. A
	// later copy whose checkpoint ends with the same epoch shows that there was no election at all. A backup is
	// trusted, because the operator gave it.
	maybeUnclean := v.Unclean || laterCopyIsShorter
	committedMayBeReplaced := maybeUnclean && !laterCopyHasSameEpoch && !c.Backup
	if !committedMayBeReplaced {
		confirmedTo = max(confirmedTo, c.committedEnd())
	}
	if confirmedTo >= c.IntactEnd() {
		return leaderepoch.NoLimit
	}
	return confirmedTo
}

// mayBeFormerLeader reports whether the partition may have gone on without a copy, whose last
// record has this epoch.
func (v *Verdict) mayBeFormerLeader(c *Copy, epoch int32) bool {
	if v.LastLeader != nil && epoch == v.LedEpoch {
		return false // nobody has led since
	}
	if hasMetadata := v.LeaderEpoch >= 0; hasMetadata {
		return c.Role != InSync && epoch < v.LeaderEpoch
	}
	return slices.ContainsFunc(v.Copies, func(o *Copy) bool { return v.outlasted(o, c) })
}

// outlasted reports whether o has followed the leaders for longer than c. With metadata, it is only asked about a c
// that is out of sync, so any replica that is in sync has. Without metadata, a longer log is the only sign.
func (v *Verdict) outlasted(o, c *Copy) bool {
	if hasMetadata := v.LeaderEpoch >= 0; hasMetadata {
		return o.Role == InSync
	}
	return !o.Backup && o.HighestKnownEnd() > c.HighestKnownEnd()
}

// endOf returns the offset below which the copy shows that no later epoch had begun. That is its whole log if its
// checkpoint ends with this epoch. Otherwise only its intact batches count, which Runs yields in series of one epoch.
func (c *Copy) endOf(epoch int32) (end int64) {
	if c.latestCheckpointedEpoch() == epoch {
		return c.HighestKnownEnd()
	}
	for run := range c.Runs() {
		if run.Epoch <= epoch {
			end = run.Last + 1
		}
	}
	return end
}
