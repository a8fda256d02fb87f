package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/statefile"
)

const twoEpochs = "0\n2\n0 0\n1 2\n"

func TestLeaderEpochsAreRebuiltFromTheLog(t *testing.T) {
	s := zooKeeper(t, "ab/c")
	s.remove("0"+leaderEpochs).repair().is("rebuild 0/t-0").leaves("0"+leaderEpochs, twoEpochs)
	s.write("0"+leaderEpochs, garbage).repair().is("rebuild 0/t-0").leaves("0"+leaderEpochs, twoEpochs)
}

func TestAnEmptyLogNeedsNoLeaderEpochs(t *testing.T) {
	s := zooKeeper(t, "")
	s.remove("0" + leaderEpochs).plans()
	s.write("0"+leaderEpochs, garbage).plans("rebuild 0/t-0")
}

func TestCopiedRecordsBringTheirEpochs(t *testing.T) {
	zooKeeper(t, "a", "ab/c").catchUp().repair().is("write-log 0/t-0").leaves("0"+leaderEpochs, twoEpochs)
}

func TestAFormerLeaderKeepsTheEpochOfItsOwnTail(t *testing.T) {
	zooKeeper(t, "abx", "ab/cd").remove("0"+leaderEpochs).repair().leaves("0"+leaderEpochs, "0\n1\n0 0\n")
}

func TestNoEpochBeginsBeforeTheFirstSegment(t *testing.T) {
	s := zooKeeper(t, "ab|cd", "ab|cd").remove("0/t-0", "1/t-0/*00.*").write("1"+leaderEpochs, "0\n1\n0 2\n")
	s.repair().leaves("0"+leaderEpochs, "0\n1\n0 2\n")
}

func TestALostFirstBatchGetsTheFirstKnownEpoch(t *testing.T) {
	zooKeeper(t, "/abc|d").zero(0, 0).remove("0"+leaderEpochs).acceptLoss().repair().logs("_bcd").leaves("0"+leaderEpochs, "0\n1\n1 0\n")
}

// uploaded returns tiered replicas whose first segment is only in remote storage.
func uploaded(t *testing.T, pictures ...string) *scene {
	return kraft(t, pictures...).tiered().remove("*/t-0/*00.*").write("0"+leaderEpochs, garbage)
}

func TestRemoteEpochsComeFromAnotherReplica(t *testing.T) {
	uploaded(t, "ab/c|d", "ab/c|d").repair().leaves("0"+leaderEpochs, twoEpochs)
}

func TestRemoteOffsetsBeforeEpochZeroHaveEpochZero(t *testing.T) {
	uploaded(t, "abc|d").repair().leaves("0"+leaderEpochs, "0\n1\n0 0\n")
}

func TestUnknownRemoteEpochsAreNotGuessed(t *testing.T) {
	uploaded(t, "ab/c|d").repair().offers(byHand).leaves("0"+leaderEpochs, garbage)
}

func TestContinuedHistory(t *testing.T) {
	later := leaderepoch.History{{Epoch: 2, StartOffset: 10}}
	type e = statefile.EpochEntry
	rows[e, string]{
		"an earlier epoch":             {e{Epoch: 1, StartOffset: 5}, "0\n2\n1 5\n2 10\n"},
		"the same epoch began earlier": {e{Epoch: 2, StartOffset: 5}, "0\n1\n2 5\n"},
		"an epoch of another history":  {e{Epoch: 3, StartOffset: 5}, "0\n1\n2 10\n"},
		"an epoch without records":     {e{Epoch: 1, StartOffset: 10}, "0\n1\n2 10\n"},
	}.check(t, func(earlier e) string {
		return string(statefile.AppendLeaderEpochs(nil, continued(leaderepoch.History{earlier}, later)))
	})
}
