package align

import (
	"slices"

	"github.com/kafsck/kafsck/internal/statefile"
)

// verdict says why a replica is without the records of a seam. The strongest comes last.
type verdict uint8

const (
	// cleaned: a cleaner removes them, or may have.
	cleaned verdict = iota
	// mayBeDeleted: the replica that has them is damaged where their tombstones may have been.
	mayBeDeleted
	// deleted: the replica that has them was away, and has missed their tombstones.
	deleted
	// likelyDeleted: the same, but a loss would look like that too. A merge keeps them.
	likelyDeleted
	// mayHaveExpired: they are tombstones, and it is unknown which cleaner has passed them.
	mayHaveExpired
	// likelyLost: no cleaner removes them, unless their tombstones have expired unseen.
	likelyLost
	// lost: no cleaner removes them.
	lost
)

func (v verdict) meansDeleted() bool { return v == deleted || v == likelyDeleted }

// verdicts has the verdict on each seam. Those that it doesn't list are cleaned.
type verdicts struct {
	*survey
	bySeam map[seamID]verdict
	// cutOut counts, for each replica, the seams inside the files of others at which it has
	// values that may have been deleted. missedTombstones are those for which one is enough.
	cutOut           map[int]int
	missedTombstones replicaSet
	// outlivedSeams counts, for each replica, the seams with outlived records.
	outlivedSeams map[int]int
}

// classifySeams draws the conclusions from a survey. It reads no log.
func classifySeams(s *survey) *verdicts {
	v := &verdicts{survey: s, bySeam: map[seamID]verdict{}, cutOut: map[int]int{}, outlivedSeams: map[int]int{}}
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
			v.bySeam[id] = max(v.bySeam[id], v.byWordOf(holder, at))
		}
		if s.beyondCleaners(at) {
			v.bySeam[id] = lost
		}
	}
	return v
}

// byWordOf returns the verdict on a seam that the records of one other replica support.
func (v *verdicts) byWordOf(holder int, at *seam) verdict {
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
	case missing <= unseen && v.harmed.has(holder) && v.pastOwnCleaner(at):
		return likelyLost // or a repair would give the damaged holder this gap for its intact values
	case missing <= unseen || v.catchesUp(replica):
		return mayBeDeleted
	case !v.tombstonesFit(at, count, missing-unseen):
		return lost
	}
	return v.lostOrDeleted(holder, at)
}

// outlived returns how many records of a seam no known cleaner can have replaced. A cleaner
// that was stopped halfway removes such records and leaves no checkpoint, but it does so in
// many places, and inside batches.
func (v *verdicts) outlived(at *seam, count *needCount) int64 {
	onlyGap := at.id.kind != holds && v.outlivedSeams[at.id.replica] == 1
	switch {
	case !onlyGap, !v.cleaners.bounded(), v.partition.Replicas[at.id.replica].cleanerOffsetLowered():
		return 0
	case !v.cleanerKnown(at): // a tombstone expires without being replaced
		return count.outlived - count.outlivedTombstones
	}
	return count.outlived
}

// pastOwnCleaner reports whether a seam is between two files that show no cleaner, and that the
// replica's own hasn't reached.
func (v *verdicts) pastOwnCleaner(at *seam) bool {
	reach := v.partition.Replicas[at.id.replica].Compaction.Reach()
	return at.id.kind == passes && at.First >= reach && v.cleanerKnown(at)
}

// cleanerKnown reports whether only the checkpointed cleaner of the replica has worked on a seam.
func (v *verdicts) cleanerKnown(at *seam) bool {
	r := &v.partition.Replicas[at.id.replica]
	return r.Compaction.Checkpointed && !MayBeCleaning(r.Dir) && !v.cleaners.fetchedCleanedAfter(at.id.replica, at.First)
}

// catchesUp reports whether a replica is still fetching the cleaned part of a log that isn't
// among these. The records that replace its missing ones may then be past every end.
func (v *verdicts) catchesUp(replica int) bool {
	t := v.cleaners.beyondKnown[replica]
	r := &v.partition.Replicas[replica]
	return t.showCleaner() && t.last >= r.newestBase() && !slices.ContainsFunc(v.partition.Replicas, func(o Replica) bool { return o.newestBase() > t.last })
}

// tombstonesFit reports whether expired tombstones can explain so many missing keys. Each
// needs an offset after the seam's start that no replica has. For a transaction one is enough:
// it may have been an abort marker.
func (v *verdicts) tombstonesFit(at *seam, count *needCount, missing int64) bool {
	vacant := v.total.vacant - at.before.vacant
	if count.transactional {
		return vacant > 0
	}
	return missing <= vacant
}

// manyCutOut is the number of seams inside files that no series of accidents explains.
const manyCutOut = 3

// noteCutOut looks for the work of a cleaner in a seam: no fault of a disk cuts batches out of
// the middle of a file, or records out of a batch. A salvage does, so the log must also be old
// enough for a tombstone to expire.
func (v *verdicts) noteCutOut(at *seam, holder int) {
	count := &at.byHolder[holder]
	if count.values == 0 || at.id.kind == passes || !v.tombstonesFit(at, count, count.values) {
		return
	}
	v.cutOut[holder]++
	if count.shared || v.cutOut[holder] >= manyCutOut || v.cleaners.mayHaveExpiredSince(at.time) {
		v.missedTombstones |= only(holder)
	}
}

// lostOrDeleted decides about a seam whose records the holder may only have because it has
// missed their tombstones.
func (v *verdicts) lostOrDeleted(holder int, at *seam) verdict {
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
func (v *verdicts) missedEpochStart(replica int, after int64) bool {
	own := v.partition.Replicas[replica].epochs()
	if len(own) == 0 {
		return false
	}
	return slices.ContainsFunc(v.partition.Lineage.Epochs, func(e statefile.EpochEntry) bool {
		passed := max(after, own[0].StartOffset) < e.StartOffset && e.Epoch <= own.Latest()
		return passed && !slices.Contains(own, e)
	})
}
