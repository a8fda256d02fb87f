package repair

import (
	"errors"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/merge"
	"github.com/kafsck/kafsck/internal/repair/replay"
)

func TestHowTheReplayTrustsEachCopy(t *testing.T) {
	s := kraft(t, "ab/c", "ab", "abx").inSync(0)
	standing := func(o outline) func(int32) replay.Standing {
		return func(node int32) replay.Standing {
			p, r := o.replica(node)
			return p.inputOf(r.Replica).Standing
		}
	}
	var ordinary replay.Standing
	rows[int32, replay.Standing]{
		"the leader":           {0, replay.InSync},
		"a follower that lags": {1, ordinary},
		"a former leader":      {2, replay.Behind},
	}.check(t, standing(s.plan()))
	equal(t, "a former leader that may be elected", standing(zooKeeper(t, "ab/c", "abx").plan())(1), ordinary)
}

func TestOnlyAReplicaThatMayLeadNeedsAllCommittedRecords(t *testing.T) {
	p, leader := kraft(t, "abc", "a").inSync(0).plan().replica(0)
	equal(t, "the leader", p.reachOf(leader), 3)
	equal(t, "the follower", p.reachOf(p.replicaOn(1)), 0)
}

func TestAPreferredCopyOverrulesTheEpochsOfTheOthers(t *testing.T) {
	s := zooKeeper(t, "a", "a")
	epochs := func(node int32) int {
		p, r := s.plan().replica(node)
		return len(p.inputOf(r.Replica).Epochs)
	}
	equal(t, "without a preference", epochs(1), 1)
	s.prefer(0)
	equal(t, "the preferred copy", epochs(0), 1)
	equal(t, "the other copy", epochs(1), 0)
}

func TestTheReplayOnlySeesFetchedSegments(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c", "ab|c").digest(1).digest(2).remove("1/t-0/*2.*")
	p, r := s.plan().replica(0)
	equal(t, "other copies", len(p.availableOthers(r)), 0)
	p, r = s.from("1/t-0").plan().replica(1)
	equal(t, "unknown offsets", p.inputOf(r.Replica).Missing.Count(), 1)
}

func TestACorrectedBatchIsComparedWithTheOtherCopies(t *testing.T) {
	p, r := zooKeeper(t, "ab").plan().replica(0)
	piece := merge.Piece{Source: &r.Copy}
	compared := func() int64 {
		target := merge.Target{Writes: []merge.Segment{{Pieces: []merge.Piece{piece}}}}
		return p.mayContradict(r.Replica, &target).Count()
	}
	equal(t, "an unchanged batch", compared(), 0)
	piece.Healed = true
	equal(t, "a corrected batch", compared(), 1)
}

func TestDamageDoesNotHideDisplacedBatches(t *testing.T) {
	s := zooKeeper(t, "ab|cdefg|h").zero(0, 2).remove("0/t-0/*2.*index")
	s.rename(segmentFile(0, 2, ".log"), segmentFile(0, 6, ".log")).acceptLoss().plans("displaced? 0/t-0")
}

func TestBatchesOfAnotherLogInsideDamageAreDropped(t *testing.T) {
	s := zooKeeper(t, "ab|cd|ef|gh|i")
	log := segmentFile(0, 6, ".log")
	s.write(log, garbage+s.content(segmentFile(0, 0, ".log"))+s.content(log))
	s.remove("0/t-0/*00.*", "0/t-0/*04.*").acceptLoss()
	equal(t, "decisions", len(s.plan().Decisions), 0)
}

func TestDisplacedBatchesThatAnotherReplicaHasNeedNoDecision(t *testing.T) {
	s := zooKeeper(t, "ab|cdef|g", "ab|cdef|g").remove("0/t-0/*2.*index")
	s.rename(segmentFile(0, 2, ".log"), segmentFile(0, 5, ".log")).repair().logs("abcdefg")
}

func TestThePlanReplaysACompactedLogBeforeItIsWritten(t *testing.T) {
	p, r := zooKeeper(t, ".1|23|4", ".1|23|4").zero(0, 2).plan().replica(0)
	r.repairedLog.Pieces = slices.DeleteFunc(r.repairedLog.Pieces, func(piece merge.Piece) bool { return piece.Has(2) })
	_, refused := errors.AsType[*refusal](p.replayPlanned(t.Context(), r))
	equal(t, "a log that lacks a key is refused", refused, true)
}

func TestThePlanReplaysALogWithALossBeforeItIsWritten(t *testing.T) {
	p, r := zooKeeper(t, "abc|d", "abc|d").zero(0, 1).zero(1, 1).acceptLoss().plan().replica(0)
	r.repairedLog.Pieces = slices.DeleteFunc(r.repairedLog.Pieces, func(piece merge.Piece) bool { return piece.Has(2) })
	_, refused := errors.AsType[*refusal](p.replayPlanned(t.Context(), r))
	equal(t, "a log that lacks one more record is refused", refused, true)
}

func TestDamageDoesNotHideDisplacedBatchesOfTheFirstSegment(t *testing.T) {
	s := zooKeeper(t, "abcde|f").zero(0, 0).remove("0/t-0/*00.*index")
	s.rename(segmentFile(0, 0, ".log"), segmentFile(0, 4, ".log")).acceptLoss().plans("displaced? 0/t-0")
}

func TestBatchesThatRetentionHasDeletedAreDroppedFromDamage(t *testing.T) {
	s := zooKeeper(t, "ab|cd|e")
	log := segmentFile(0, 2, ".log")
	s.write(log, garbage+s.content(segmentFile(0, 0, ".log"))+s.content(log))
	s.remove("0/t-0/*00.*").write("0"+leaderEpochs, "0\n1\n0 2\n").acceptLoss()
	equal(t, "decisions", len(s.plan().Decisions), 0)
}

func TestDamageDoesNotHideDisplacedBatchesOfACompactedLog(t *testing.T) {
	s := zooKeeper(t, ".1|23456|7").zero(0, 2).remove("0/t-0/*2.*index").write("0"+cleanerOffsets, entry(7))
	s.rename(segmentFile(0, 2, ".log"), segmentFile(0, 6, ".log")).acceptLoss().plans("displaced? 0/t-0")
}
