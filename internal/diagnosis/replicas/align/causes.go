package align

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file decides whether records that are missing from a replica of a compacted topic were lost. It looks at each
// seam. Compaction never removes the latest value of a key, so a missing one suggests a loss. The exception is a key
// that was deleted by a tombstone which the holder never fetched, and which has since expired elsewhere:
//
//	offset   012345
//	replica  .b.d.f    the seam is at offset 0
//	holder   ab.d.f    still has the key a
//
// Offsets 2 and 4 are vacant. Either may have held a tombstone for a, so the loss isn't proved. It would be if more
// keys were missing than there are vacant offsets after them.

// seamCause says why a replica lacks the records of a seam. The constants go from the weakest evidence of a loss
// to the strongest.
//
// A merge of the replicas into one log drops the records for the first three causes, and keeps them for the others. A
// comparison reports likelyLost and lost as the replica's loss. For deleted and likelyDeleted, it reports that the
// holder still has deleted records.
type seamCause uint8

const (
	// cleaned: compaction has removed the records, or may have.
	cleaned seamCause = iota
	// mayBeDeleted: tombstones for the records may be where the holder is damaged, or past the end of all given logs.
	mayBeDeleted
	// deleted: the holder was offline, and has missed the tombstones for the records.
	deleted
	// likelyDeleted: like deleted, but a loss would look the same.
	likelyDeleted
	// mayHaveExpired: the missing records are tombstones, which may have expired. It is unknown which
	// broker's cleaner has processed them.
	mayHaveExpired
	// likelyLost: compaction can't have removed the records, unless tombstones for them have
	// expired.
	likelyLost
	// lost: compaction can't have removed the records.
	lost
)

func (v seamCause) meansDeleted() bool { return v == deleted || v == likelyDeleted }

// seamCauses has the cause of each seam. A seam that isn't in bySeam has the cause cleaned. Replicas and
// holders are identified by their index in the partition.
type seamCauses struct {
	*survey // what reading all replicas has found
	bySeam  map[seamID]seamCause
	// seamsInsideFiles counts, for each holder, the seams inside other replicas' files at which the
	// holder has values that may have been deleted.
	seamsInsideFiles map[int]int
	// missedTombstones are the holders that have evidently missed tombstones, judging by those seams.
	missedTombstones replicaSet
	// removedEarlySeams counts, for each replica, the seams whose records were removed too early: they
	// are only replaced by records that no cleaner has reached yet.
	removedEarlySeams map[int]int
}

// classifySeams determines the cause of each seam in a survey. It reads no log.
func classifySeams(s *survey) *seamCauses {
	v := &seamCauses{survey: s, bySeam: map[seamID]seamCause{}, seamsInsideFiles: map[int]int{}, removedEarlySeams: map[int]int{}}
	// at.id.replica is the replica that lacks the records.
	for _, at := range s.seams {
		if slices.ContainsFunc(at.byHolder, func(c needCount) bool { return c.removedEarly > 0 }) {
			v.removedEarlySeams[at.id.replica]++
		}
		for holder := range at.byHolder {
			v.noteMissedTombstones(at, holder)
		}
	}
	// The holder with the strongest evidence of a loss decides.
	for id, at := range s.seams {
		for holder := range at.byHolder {
			v.bySeam[id] = max(v.bySeam[id], v.causeAccordingTo(holder, at))
		}
		if s.beyondCleaners(at) { // the gap extends past every offset that may have been compacted
			v.bySeam[id] = lost
		}
	}
	return v
}

// causeAccordingTo returns the cause of a seam, judging only by the records of one holder.
func (v *seamCauses) causeAccordingTo(holder int, at *seam) seamCause {
	replica := at.id.replica
	count := &at.byHolder[holder]
	// missing counts the records that the holder has, and that the replica should have too: the latest values of their
	// keys, and older records that no cleaner can have removed yet.
	missing := count.values + v.removedEarly(at, count)
	// If another broker's cleaner may have processed the seam, its tombstones may simply have expired.
	tombstonesProveLoss := v.cleanerKnown(at)
	if tombstonesProveLoss {
		missing += count.tombstones
	}
	// The replica's own cleaner may have removed records below this offset.
	cleanedTo := v.partition.Replicas[replica].Compaction.Reach()
	// A missing record is no loss if a later record of its key has replaced it. Count the offsets after the seam at
	// which such a record may exist unseen. For example, 3 missing keys need at least 3 such offsets. They are the
	// vacant ones at which the holder is damaged or has no log, and those that the cleaner has reached past the end of
	// all given logs.
	unseenAfterSeam := v.total.unseen[holder] - at.before.unseen[holder]
	cleanedPastAllLogs := max(0, cleanedTo-v.end)
	unseen := unseenAfterSeam + cleanedPastAllLogs
	mayBeReplaced := missing <= unseen
	// Those offsets are enough to explain the missing values, but not the missing tombstones as well. This is
	// only used if missing doesn't include the tombstones already.
	onlyTombstonesUnexplained := mayBeReplaced && missing+count.tombstones > unseen
	holderLags := v.ends[holder] < cleanedTo // the holder's log ends within the range that the replica has compacted
	switch {
	case onlyTombstonesUnexplained && !tombstonesProveLoss:
		return mayHaveExpired
	case missing == 0:
		return cleaned
	case mayBeReplaced && holderLags:
		return cleaned // the holder hasn't fetched the replacements yet
	case mayBeReplaced && v.withDamage.has(holder) && v.pastOwnCleaner(at):
		// The holder's damage might hide replacements, but nothing shows that the gap was ever compacted. If it
		// didn't count as a loss, a repair would copy the gap and drop the holder's intact values.
		return likelyLost
	case mayBeReplaced && v.withDamage.has(holder) && v.survivedLaterCleaning(holder, at):
		return likelyLost
	case mayBeReplaced || v.catchesUp(replica):
		return mayBeDeleted
	// The remaining keys must have been deleted, but there are too few vacant offsets for their tombstones.
	case !v.tombstonesFit(at, count, missing-unseen):
		return lost
	}
	return v.lostOrDeleted(holder, at)
}

// removedEarly counts the records of a seam that are gone although no cleaner has reached the later records of
// their keys. For example, the value at offset 10 is gone, its key occurs again at 900, and the cleaners have only
// reached 500. An interrupted cleaner can cause that too, because it hasn't updated its checkpoint, but then in many
// places and inside batches. So the result is 0 unless the seam is a gap, and the replica's only seam of this sort.
func (v *seamCauses) removedEarly(at *seam, count *needCount) int64 {
	isGap := at.id.kind != hasBatch // as opposed to a batch that the replica has, but with fewer records
	isOnlyGap := isGap && v.removedEarlySeams[at.id.replica] == 1
	// No batch may show compaction beyond the cleaner checkpoints, and no truncation or repair may have lowered
	// this replica's checkpoint.
	checkpointsReliable := v.cleaners.withinCheckpoints() && !v.partition.Replicas[at.id.replica].cleanerOffsetLowered()
	switch {
	case !isOnlyGap || !checkpointsReliable:
		return 0
	case !v.cleanerKnown(at): // a tombstone expires without being replaced
		return count.removedEarly - count.removedEarlyTombstones
	}
	return count.removedEarly
}

// pastOwnCleaner reports whether a seam is between two files without signs of compaction, and above
// the replica's own cleaner offset.
func (v *seamCauses) pastOwnCleaner(at *seam) bool {
	cleanedTo := v.partition.Replicas[at.id.replica].Compaction.Reach()
	return at.id.kind == gapBetweenFiles && at.First >= cleanedTo && v.cleanerKnown(at)
}

// survivedLaterCleaning reports whether a seam is between two files of a copy without a cleaner offset, such as a backup, and
// the holder is compacted further than that copy can be. Any replacement would then have removed the holder's records too.
func (v *seamCauses) survivedLaterCleaning(holder int, at *seam) bool {
	r := &v.partition.Replicas[at.id.replica]
	isCompactedFurther := v.partition.Replicas[holder].Compaction.CleanedTo >= r.newestBase()
	return at.id.kind == gapBetweenFiles && !r.Compaction.Checkpointed && isCompactedFurther
}

// cleanerKnown reports whether a seam can only have been compacted by the replica's own cleaner,
// and that cleaner's checkpoint is up to date. A running or interrupted cleaner may be ahead of its checkpoint. The
// leader's cleaner may have made the seam if the replica has later batches that were already compacted when it fetched
// them.
func (v *seamCauses) cleanerKnown(at *seam) bool {
	r := &v.partition.Replicas[at.id.replica]
	return r.Compaction.Checkpointed && !MayBeCleaning(r.Listing) && !v.cleaners.fetchedCleanedAfter(at.id.replica, at.First)
}

// catchesUp reports whether a replica is still fetching the compacted part of a leader that wasn't
// given. The records that replace its missing ones may then be past the end of all given logs.
//
// For example, the replica's active segment begins at 500, and has a compacted batch at 620. A cleaner never touches
// the active segment, so that batch was fetched from a leader with a segment after 620. If no given replica has
// such a segment, none of them can be that leader.
func (v *seamCauses) catchesUp(replica int) bool {
	// These are the replica's signs of compaction above every cleaner checkpoint. signs.last is 620 in the example.
	signs := v.cleaners.beyondCheckpoints[replica]
	// This includes the replica itself, so the last sign must be in its active segment.
	hasLaterSegment := func(o Replica) bool { return o.newestBase() > signs.last }
	return signs.proveCompaction() && !slices.ContainsFunc(v.partition.Replicas, hasLaterSegment)
}

// tombstonesFit reports whether expired tombstones can explain this number of missing keys. Each
// tombstone needs a vacant offset after the seam's start. For the records of a transaction one is enough: it may
// have been an abort marker, and compaction removes aborted records.
func (v *seamCauses) tombstonesFit(at *seam, count *needCount, missing int64) bool {
	vacant := v.total.vacant - at.before.vacant
	if count.transactional {
		return vacant > 0
	}
	return missing <= vacant
}

// convincingSeamCount is how many seams inside files are too many to be a coincidence.
const convincingSeamCount = 3

// noteMissedTombstones collects evidence that the holder has missed tombstones. A seam inside a file is such
// evidence, because a disk fault doesn't neatly remove batches or records. But kafsck salvage does, when it leaves
// out damaged batches. So a seam only counts if several replicas lack its values, if there are several
// such seams, or if the log is old enough for a tombstone to have expired.
func (v *seamCauses) noteMissedTombstones(at *seam, holder int) {
	count := &at.byHolder[holder]
	if count.values == 0 || at.id.kind == gapBetweenFiles || !v.tombstonesFit(at, count, count.values) {
		return
	}
	v.seamsInsideFiles[holder]++
	manySeams := v.seamsInsideFiles[holder] >= convincingSeamCount
	if count.severalReplicasLackValue || manySeams || v.cleaners.mayHaveExpiredSince(at.time) {
		v.missedTombstones |= setOf(holder)
	}
}

// lostOrDeleted classifies a seam that either a loss or missed tombstones could explain.
func (v *seamCauses) lostOrDeleted(holder int, at *seam) seamCause {
	// The holder was away if it fetched the offsets after the seam only when its leader had already compacted them.
	// The tombstones there may have expired by then.
	wasAway := v.cleaners.fetchedCleanedAfter(holder, at.First) || v.missedEpochStart(holder, at.First)
	suggestsDeletion := wasAway || at.byHolder[holder].severalReplicasLackValue
	// A merge drops deleted records, so it must not mistake a lost segment for them. That leaves a gap between two
	// files, and may do so in several replicas, because a follower copies its leader's gaps.
	mayBeLostFile := at.id.kind == gapBetweenFiles
	switch {
	case suggestsDeletion && !mayBeLostFile:
		return deleted
	case wasAway || v.missedTombstones.has(holder):
		return likelyDeleted
	}
	return likelyLost
}

// missedEpochStart reports whether a replica never got the first batch of a leader epoch that
// began after an offset.
// The replica's checkpoint then lacks that epoch, or has another start offset for it than the partition's
// authoritative history (Lineage).
func (v *seamCauses) missedEpochStart(replica int, after int64) bool {
	own := v.partition.Replicas[replica].epochs()
	if len(own) == 0 {
		return false
	}
	return slices.ContainsFunc(v.partition.Lineage.Epochs, func(e statefile.EpochEntry) bool {
		beganLater := max(after, own[0].StartOffset) < e.StartOffset
		reachedEpoch := e.Epoch <= own.Latest()
		return beganLater && reachedEpoch && !slices.Contains(own, e)
	})
}
