package repair

import (
	"errors"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

func TestHowTheReplayTrustsEachCopy(t *testing.T) {
	s := kraft(t, "ab/c", "ab", "abx").inSync(0)
	standing := func(o outline) func(int32) replay.Standing {
		return func(node int32) replay.Standing {
			r := o.replica(node)
			return r.Log.Replay(replay.Copy{}).Before.Standing
		}
	}
	var ordinary replay.Standing
	repairtest.Rows[int32, replay.Standing]{
		"the leader":           {0, replay.InSync},
		"a follower that lags": {1, ordinary},
		"a former leader":      {2, replay.Behind},
	}.Check(t, standing(s.plan()))
	repairtest.Equal(t, "a former leader that may be elected", standing(zooKeeper(t, "ab/c", "abx").plan())(1), ordinary)
}

func TestOnlyAReplicaThatMayLeadNeedsAllCommittedRecords(t *testing.T) {
	o := kraft(t, "abc", "a").inSync(0).plan()
	repairtest.Equal(t, "the leader", o.replica(0).Log.Replay(replay.Copy{}).Reach, 3)
	repairtest.Equal(t, "the follower", o.replica(1).Log.Replay(replay.Copy{}).Reach, 0)
}

func TestAPreferredCopyOverrulesTheEpochsOfTheOthers(t *testing.T) {
	s := zooKeeper(t, "a", "a")
	epochs := func(node int32) int {
		r := s.plan().replica(node)
		return len(r.Log.Replay(replay.Copy{}).Before.Epochs)
	}
	repairtest.Equal(t, "without a preference", epochs(1), 1)
	s.prefer(0)
	repairtest.Equal(t, "the preferred copy", epochs(0), 1)
	repairtest.Equal(t, "the other copy", epochs(1), 0)
}

func TestTheReplayOnlySeesFetchedSegments(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c", "ab|c").digest(1).digest(2).remove("1/t-0/*2.*")
	r := s.plan().replica(0)
	repairtest.Equal(t, "other copies", len(r.Log.Replay(replay.Copy{}).Others), 0)
	r = s.from("1/t-0").plan().replica(1)
	repairtest.Equal(t, "unknown offsets", r.Log.Replay(replay.Copy{}).Before.Missing.Count(), 1)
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
	repairtest.Equal(t, "decisions", len(s.plan().Decisions), 0)
}

func TestDisplacedBatchesThatAnotherReplicaHasNeedNoDecision(t *testing.T) {
	s := zooKeeper(t, "ab|cdef|g", "ab|cdef|g").remove("0/t-0/*2.*index")
	s.rename(segmentFile(0, 2, ".log"), segmentFile(0, 5, ".log")).repair().logs("abcdefg")
}

func TestThePlanReplaysACompactedLogBeforeItIsWritten(t *testing.T) {
	r := zooKeeper(t, ".1|23|4", ".1|23|4").zero(0, 2).plan().replica(0)
	r.Log.Target.Pieces = slices.DeleteFunc(r.Log.Target.Pieces, func(piece merge.Piece) bool { return piece.Has(2) })
	_, refused := errors.AsType[*rewrite.Refusal](r.Log.Rehearse(t.Context()))
	repairtest.Equal(t, "a log that lacks a key is refused", refused, true)
}

func TestThePlanReplaysALogWithALossBeforeItIsWritten(t *testing.T) {
	r := zooKeeper(t, "abc|d", "abc|d").zero(0, 1).zero(1, 1).acceptLoss().plan().replica(0)
	r.Log.Target.Pieces = slices.DeleteFunc(r.Log.Target.Pieces, func(piece merge.Piece) bool { return piece.Has(2) })
	_, refused := errors.AsType[*rewrite.Refusal](r.Log.Rehearse(t.Context()))
	repairtest.Equal(t, "a log that lacks one more record is refused", refused, true)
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
	repairtest.Equal(t, "decisions", len(s.plan().Decisions), 0)
}

func TestDamageDoesNotHideDisplacedBatchesOfACompactedLog(t *testing.T) {
	s := zooKeeper(t, ".1|23456|7").zero(0, 2).remove("0/t-0/*2.*index").write("0"+cleanerOffsets, entry(7))
	s.rename(segmentFile(0, 2, ".log"), segmentFile(0, 6, ".log")).acceptLoss().plans("displaced? 0/t-0")
}
