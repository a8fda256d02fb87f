package repair

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// damagedCompacted returns two compacted replicas with different holes.
func damagedCompacted(t *testing.T, more ...string) *scene {
	pictures := append([]string{".123|456|7", ".123|456|7"}, more...)
	s := kraft(t, pictures...).setting("cleanup.policy", "compact")
	for node := range pictures {
		s.write(fmt.Sprint(node, cleanerOffsets), entry(7))
	}
	return s.zero(0, 2).zero(1, 4, 5)
}

func TestDamagedCompactedLogsAreOnlyMergedOnRequest(t *testing.T) {
	damagedCompacted(t).plans("compaction? 0/t-0").offers(prefer0, prefer1, fromBackup, giveUp).recommends(prefer0)
}

func TestAJoinGivesAllReplicasAllRecords(t *testing.T) {
	damagedCompacted(t).prefer(0).repair().is("write-log 0/t-0", "write-log 1/t-0").logs(".1234567", ".1234567")
}

func TestAnUnseenReplicaComesBeforeAJoin(t *testing.T) {
	damagedCompacted(t, ".123|456|7").only("0", "1").plans(unseenReplica)
	damagedCompacted(t).digest(1).plan().asks("")
	damagedCompacted(t).digest(1).restartedSinceDigest(1).plan().asks(whoLeads)
}

func TestWithZooKeeperAJoinIsOfferedAtOnce(t *testing.T) {
	zooKeeper(t, ".123|4.56|7", ".123|4.56|7").zero(0, 2).zero(1, 4).plans("compaction? 0/t-0")
}

func TestAnIntactCompactedCopyNeedsNoJoin(t *testing.T) {
	o := damagedCompacted(t, ".123|456|7").plans("write-log 0/t-0", "write-log 1/t-0")
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "compacted part of broker 2", true)
}

func TestAnOutvotedCopyIsListedFirstButNotRecommended(t *testing.T) {
	o := damagedCompacted(t, ".123|456|7").keepsDeleted(2).plans("compaction? 0/t-0")
	o.offers(prefer2, prefer0, prefer1, fromBackup, giveUp).recommends(prefer0)
}

func TestAnIntactCopyIsRecommendedUnlessOutvoted(t *testing.T) {
	zooKeeper(t, ".123|4", ".123|4").zero(0, 2).keepsDeleted(1).plans("compaction? 0/t-0").recommends(prefer1)
}

func TestAJoinIsBasedOnACopyThatTheCoordinatorLoads(t *testing.T) {
	d := damagedCompacted(t).unloadable(0).plan().recommends(prefer1).decision()
	repairtest.Mentions(t, d.Advice, "coordinator", true)
	repairtest.Mentions(t, d.Choices[0].Instruction, "coordinator", true)
	repairtest.Mentions(t, d.Choices[0].Instruction, "doesn't load", false)
	repairtest.Mentions(t, d.Choices[1].Instruction, "doesn't load", true)
}

// afterAcceptedLoss returns a compacted replica that has given up offset 2, and an intact one.
func afterAcceptedLoss(t *testing.T) *scene {
	s := zooKeeper(t, ".123|4", ".123|4").zero(0, 2)
	s.only("0").acceptLoss().repair().logs(".1_34")
	s.options = Options{}
	return s.only("0", "1")
}

func TestGivenUpRecordsAreOfferedWhenACopyTurnsUp(t *testing.T) {
	s := afterAcceptedLoss(t)
	repairtest.Equal(t, "damage", s.plans("compaction? 0/t-0").offers(prefer1).LeavesDamage(), false)
	s.prefer(0).plans()
	s.prefer(1).plans("write-log 0/t-0")
}

func TestGivenUpRecordsAreNotOfferedAgain(t *testing.T) {
	afterAcceptedLoss(t).acceptLoss().plans()
}

func TestGivenUpRecordsAreNotOfferedFromASuspectCopy(t *testing.T) {
	s := afterAcceptedLoss(t)
	s.keepsDeleted(1).plans()
	s.assumed = nil
	s.unloadable(1).plans()
}

func TestKeysThatMayHaveBeenDeletedNeedADecision(t *testing.T) {
	s := kraft(t, "1.3|4.6|7", "123|4.6|7").setting("cleanup.policy", "compact")
	s.plans("compaction? 0/t-0").offers(prefer1, giveUp).recommends(prefer1)
}

func TestAJoinIsRecommendedAlthoughALossRemains(t *testing.T) {
	s := zooKeeper(t, ".123|4.56|78|9", ".123|4.56|78|9").zero(0, 2, 8).zero(1, 4, 8)
	repairtest.Equal(t, "no recommendation", s.plans("compaction? 0/t-0").decision().Recommended.IsZero(), false)
}

func TestProvedDamageEndsTheQuestionAboutDeletedKeys(t *testing.T) {
	s := kraft(t, "1.3|4.6|78|9", "123|4.6|78|9").setting("cleanup.policy", "compact")
	s.badIndex(0, 6).plan().recommends(prefer1)
	repairtest.Equal(t, "decisions", len(s.zero(0, 6).plan().Decisions), 0)
}
