package align

import (
	"slices"

	"github.com/kafsck/kafsck/internal/statefile"
)

// This file decides whether each seam is a loss. A seam is a gap without visible damage in one
// replica, where another replica, the holder, has records. Records that are the latest of their
// keys suggest a loss, unless they were deleted by tombstones that the holder missed and that have
// expired since.

// seamCause says why a replica lacks the records of a seam. Higher values are stronger evidence of
// a loss.
type seamCause uint8

const (
	// cleaned: compaction has removed the records, or may have.
	cleaned seamCause = iota
	// mayBeDeleted: the holder is damaged where tombstones for the records may have been.
	mayBeDeleted
	// deleted: the holder was offline, and has missed the tombstones for the records.
	deleted
	// likelyDeleted: like deleted, but a loss would look the same, so a merge keeps the records.
	likelyDeleted
	// mayHaveExpired: the records are tombstones, and it is unknown which cleaner has processed
	// them.
	mayHaveExpired
	// likelyLost: compaction can't have removed the records, unless tombstones for them have
	// expired.
	likelyLost
	// lost: compaction can't have removed the records.
	lost
)

func (v seamCause) meansDeleted() bool { return v == deleted || v == likelyDeleted }

// seamCauses has the cause of each seam. A seam that isn't in bySeam has the cause cleaned.
type seamCauses struct {
	*survey
	bySeam map[seamID]seamCause
	// cutOut counts, for each holder, the seams inside other replicas' files where it has values
	// that may have been deleted. missedTombstones are the holders for which that is convincing.
	cutOut           map[int]int
	missedTombstones replicaSet
	// outlivedSeams counts, for each replica, the seams with records whose replacements no cleaner
	// has reached.
	outlivedSeams map[int]int
}

// classifySeams determines the cause of each seam in a survey. It reads no log.
func classifySeams(s *survey) *seamCauses {
	v := &seamCauses{survey: s, bySeam: map[seamID]seamCause{}, cutOut: map[int]int{}, outlivedSeams: map[int]int{}}
	for _, at := range s.seams {
		if slices.ContainsFunc(at.byHolder, func(c needCount) bool { return c.outlived > 0 }) {
			v.outlivedSeams[at.id.replica]++
		}
		for holder := range at.byHolder {
			v.noteCutOut(at, holder)
		}
	}
	for id, at := range s.seams {
		for holder := range at.byHolder {
			v.bySeam[id] = max(v.bySeam[id], v.causeAccordingTo(holder, at))
		}
		if s.beyondCleaners(at) {
			v.bySeam[id] = lost
		}
	}
	return v
}

// causeAccordingTo returns the cause of a seam, judging only by the records of one holder.
func (v *seamCauses) causeAccordingTo(holder int, at *seam) seamCause {
	replica, count := at.id.replica, &at.byHolder[holder]
	missing := count.values + v.outlived(at, count)
	tombstonesCount := v.cleanerKnown(at)
	if tombstonesCount {
		missing += count.tombstones
	}
	reach := v.partition.Replicas[replica].Compaction.Reach()
	unseen := v.total.unseen[holder] - at.before.unseen[holder] + max(0, reach-v.end)
	switch {
	case missing <= unseen && missing+count.tombstones > unseen && !tombstonesCount:
		return mayHaveExpired
	case missing == 0:
		return cleaned
	case missing <= unseen && v.ends[holder] < reach:
		return cleaned // the holder only lags
	case missing <= unseen && v.withDamage.has(holder) && v.pastOwnCleaner(at):
		return likelyLost // otherwise a repair would replace the holder's intact values by this gap
	case missing <= unseen || v.catchesUp(replica):
		return mayBeDeleted
	case !v.tombstonesFit(at, count, missing-unseen):
		return lost
	}
	return v.lostOrDeleted(holder, at)
}

// outlived counts the records of a seam whose replacements no cleaner has reached, if that proves a
// loss. An interrupted cleaner can also remove such records without updating its checkpoint, but
// then in many places and inside batches. So only a replica's single gap counts.
func (v *seamCauses) outlived(at *seam, count *needCount) int64 {
	onlyGap := at.id.kind != holds && v.outlivedSeams[at.id.replica] == 1
	switch {
	case !onlyGap, !v.cleaners.bounded(), v.partition.Replicas[at.id.replica].cleanerOffsetLowered():
		return 0
	case !v.cleanerKnown(at): // a tombstone expires without being replaced
		return count.outlived - count.outlivedTombstones
	}
	return count.outlived
}

// pastOwnCleaner reports whether a seam is between two files without signs of compaction, and above
// the replica's own cleaner offset.
func (v *seamCauses) pastOwnCleaner(at *seam) bool {
	reach := v.partition.Replicas[at.id.replica].Compaction.Reach()
	return at.id.kind == passes && at.First >= reach && v.cleanerKnown(at)
}

// cleanerKnown reports whether a seam can only have been compacted by the replica's own cleaner,
// and that cleaner's checkpoint is up to date.
func (v *seamCauses) cleanerKnown(at *seam) bool {
	r := &v.partition.Replicas[at.id.replica]
	return r.Compaction.Checkpointed && !MayBeCleaning(r.Dir) && !v.cleaners.fetchedCleanedAfter(at.id.replica, at.First)
}

// catchesUp reports whether a replica is still fetching the compacted part of a leader that wasn't
// given. The records that replace its missing ones may then be past the end of all given logs.
func (v *seamCauses) catchesUp(replica int) bool {
	t := v.cleaners.beyondKnown[replica]
	r := &v.partition.Replicas[replica]
	return t.showCleaner() && t.last >= r.newestBase() && !slices.ContainsFunc(v.partition.Replicas, func(o Replica) bool { return o.newestBase() > t.last })
}

// tombstonesFit reports whether expired tombstones can explain this number of missing keys. Each
// tombstone needs an offset after the seam's start that no replica has. For a transaction one is
// enough: it may have been an abort marker.
func (v *seamCauses) tombstonesFit(at *seam, count *needCount, missing int64) bool {
	vacant := v.total.vacant - at.before.vacant
	if count.transactional {
		return vacant > 0
	}
	return missing <= vacant
}

// manyCutOut is the number of seams inside files from which coincidence is ruled out.
const manyCutOut = 3

// noteCutOut collects evidence that the holder has missed tombstones. A seam inside a file is such
// evidence, because a disk fault doesn't neatly remove batches or records. A salvage does, so one
// seam in one replica only counts if the log is old enough for a tombstone to have expired.
func (v *seamCauses) noteCutOut(at *seam, holder int) {
	count := &at.byHolder[holder]
	if count.values == 0 || at.id.kind == passes || !v.tombstonesFit(at, count, count.values) {
		return
	}
	v.cutOut[holder]++
	if count.shared || v.cutOut[holder] >= manyCutOut || v.cleaners.mayHaveExpiredSince(at.time) {
		v.missedTombstones |= only(holder)
	}
}

// lostOrDeleted classifies a seam that either a loss or missed tombstones could explain.
func (v *seamCauses) lostOrDeleted(holder int, at *seam) seamCause {
	wasAway := v.cleaners.fetchedCleanedAfter(holder, at.First) || v.missedEpochStart(holder, at.First)
	confirmed := wasAway || at.byHolder[holder].shared
	switch {
	case confirmed && at.id.kind != passes:
		return deleted
	case wasAway || v.missedTombstones.has(holder):
		return likelyDeleted
	}
	return likelyLost
}

// missedEpochStart reports whether a replica never got the first batch of a leader epoch that
// began after an offset.
func (v *seamCauses) missedEpochStart(replica int, after int64) bool {
	own := v.partition.Replicas[replica].epochs()
	if len(own) == 0 {
		return false
	}
	return slices.ContainsFunc(v.partition.Lineage.Epochs, func(e statefile.EpochEntry) bool {
		passed := max(after, own[0].StartOffset) < e.StartOffset && e.Epoch <= own.Latest()
		return passed && !slices.Contains(own, e)
	})
}
