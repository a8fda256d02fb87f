package repair

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestATornTailIsLeftToStartup(t *testing.T) {
	o := kraft(t, "ab").tear(segmentFile(0, 0, ".log")).plans("startup")
	repairtest.Equal(t, "left to startup", o.LeavesAllToStartup(), true)
}

func TestATornTailBesideABadIndexIsLeftToStartup(t *testing.T) {
	o := kraft(t, "ab|c").tear(segmentFile(0, 2, ".log")).badIndex(0, 0).plans("rebuild 0/t-0", "startup")
	repairtest.Equal(t, "left to startup", o.LeavesAllToStartup(), false)
}

func TestZerosAtTheEndAreOnlyTruncatedAfterACrash(t *testing.T) {
	s, log := kraft(t, "ab"), segmentFile(0, 0, ".log")
	s.write(log, s.content(log)+strings.Repeat("\x00", 100)).plans("startup")
	s.cleanShutdown(0).plans("write-log 0/t-0")
}

func TestAFollowerIsTruncatedByStartup(t *testing.T) {
	zooKeeper(t, "abc").zero(0, 1).leaders(ledByOther).plans("startup", "refetch 0").advises(advice.ToStart, 1, byHand).objects()
}

func TestAFollowerWithDamageThatStaysIsMovedAway(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0).badIndex(0, 0).leaders(ledByOther)
	o := s.plans("move-away 0/t-0", "refetch 0").advises(advice.ToRestore, 1, repairOne)
	repairtest.Equal(t, "moved bytes", firstOf(t, o.Refetches).Moved, int64(len(s.Log(0))))
	s.repair().leaves("0"+watermarks, "0\n0\n")
	repairtest.Equal(t, "the directory exists", s.exists("0/t-0"), false)
}

func TestAMissingFollowerIsFetchedAgain(t *testing.T) {
	o := zooKeeper(t, "ab").remove("0/t-0").leaders(ledByOther).plans("startup", "refetch 0")
	repairtest.Equal(t, "fit", firstOf(t, o.Refetches).Fit(), refetch.FitUnknown)
}

func TestBrokerZeroCanBeTheRunningLeader(t *testing.T) {
	const row = "Topic: t Partition: 0 Leader: 0 Replicas: 0,1 Isr: 0 Elr: LastKnownElr:\n"
	s := zooKeeper(t, "", "ab|c").zero(1, 0).only("1")
	o := s.leaders(row).plans("move-away 1/t-0", "refetch 1").advises(advice.ToRestore, 0, repairOne)
	repairtest.Equal(t, "at stake", o.remedy().AtStake.Records, 0)
	s.leaders(unclean+row).acceptLoss().plans("unseen-replica? 1/t-0").offers(copyHere, "configs, "+askAgain)
}

func TestAnEligibleLeaderLeavesTheELRBeforeItFetches(t *testing.T) {
	s := kraft(t, "ab", "ab").only("0").cleanShutdown(0).remove("0/t-0").leaders(eligible)
	s.plans("leave-elr 0/.kafka_cleanshutdown", "startup", "refetch 0").advises(advice.ToRepair, 1, "repair").objects(finding.NeedsNoShortLeader)
	s.repair().leaves("0/.kafka_cleanshutdown", "")
}

func TestAReassignedReplicaIsNotFetchedAgain(t *testing.T) {
	summary := fmt.Sprintf("Topic: t TopicId: %s PartitionCount: 1 ReplicationFactor: 1 Configs:\n", statefile.UUID{7})
	zooKeeper(t, "ab|c").zero(0, 0).leaders(summary + "Topic: t Partition: 0 Leader: 1 Replicas: 1 Isr: 1\n").plans("move-away 0/t-0")
}

func TestAFollowerWithMalformedRecordsIsMovedAway(t *testing.T) {
	kraft(t, "ab", "ab").inSync(0).malformed(1).plans("move-away 1/t-0", "refetch 1")
}

func TestAFollowerStaysIfNoReplicaCanServeIt(t *testing.T) {
	kraft(t, "ab", "ab").inSync(0).malformed(0).malformed(1).plans("record-undecodable? 0/t-0", "record-undecodable? 1/t-0")
}

func TestAFollowerStaysWhileTheCopiesConflict(t *testing.T) {
	kraft(t, "ab", "ax").inSync(0).malformed(1).plans("conflict? 0/t-0", "record-undecodable? 1/t-0")
}

func TestAPreferredFollowerIsNotMovedAway(t *testing.T) {
	kraft(t, "ab", "ab").inSync(0).malformed(1).prefer(1).plans("record-undecodable? 1/t-0")
}

func TestAFollowerStaysWhileThePartitionWaitsForADecision(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c", "ab|c").inSync(0, 2).zero(1, 0).newDisk(2)
	s.disk("1", logdir.Space{}).plans("empty-log-dir? 2", "disk-full? 1")
}

func TestADamagedFollowerWithOtherRecordsStays(t *testing.T) {
	kraft(t, "abcd|e", "axcd|e").inSync(0).zero(1, 3).plans("conflict? 0/t-0")
}

func TestAFollowerIsFilledIfTheMetadataMayChange(t *testing.T) {
	s := kraft(t, "abcd", "ab").inSync(0).controllers(0).zeroMetadata(0)
	s.malformed(1).plans(restoreMetadata0, "write-log 1/t-0", "record-undecodable? 1/t-0")
}

func TestALinkedReplicaKeepsItsDirectory(t *testing.T) {
	for _, hasID := range []bool{true, false} {
		s := zooKeeper(t, "ab|c").zero(0, 0).leaders(ledByOther)
		want := []string{s.at("0/t-0/" + batchtest.FileName(0, ".log")), s.at("0/t-0/partition.metadata")}
		if !hasID {
			s.remove("0/t-0/partition.metadata")
			want = want[:1]
		}
		o := s.link("0/t-0").repair()
		o.lists("files", s.Files(0, "*"), want)
		repairtest.Mentions(t, firstOf(t, o.Steps).Text, "link", true)
	}
}

// link moves a directory out of its log dir, and leaves a symbolic link.
func (s *scene) link(path string) *scene {
	s.rename(path, "elsewhere")
	if err := os.Symlink(s.at("elsewhere"), s.at(path)); err != nil {
		s.Skip(err)
	}
	return s
}

// withTopicU gives broker 0 an intact partition of a second topic.
func (s *scene) withTopicU() *scene {
	u := drawn.Partition("a")
	u.Topic = "u"
	u.TopicID = [16]byte{8}
	_, err := u.Write(s.Dirs[0])
	s.Must(err)
	return s
}

func TestOnlyDamagedReplicasOfADeletedTopicAreMovedAway(t *testing.T) {
	const summary = "Topic: %s TopicId: %s PartitionCount: 1 ReplicationFactor: 2 Configs:\n"
	output := fmt.Sprintf(summary+ledByOther+summary+otherTopic, "t", statefile.UUID{9}, "u", statefile.UUID{8})
	s := zooKeeper(t, "ab|c").withTopicU().leaders(output)
	s.plans()
	s.tear(segmentFile(0, 2, ".log")).plans()
	s.badIndex(0, 2).plans()
	s.zero(0, 0).plans("move-away 0/t-0").advises(advice.ToRepair, nobody, repairOne)
}

func TestATornTailDoesNotHideOverruledRecords(t *testing.T) {
	kraft(t, "ax", "ab").tear(segmentFile(0, 0, ".log")).prefer(1).plans("write-log 0/t-0")
}

func TestATornTailDoesNotHideDisputedRecords(t *testing.T) {
	s := zooKeeper(t, "abcd", "ab").write("1"+leaderEpochs, twoEpochs).tear(segmentFile(0, 0, ".log"))
	s.plans("conflict? 0/t-0")
}

func TestATornTailDoesNotHideGivenUpRecords(t *testing.T) {
	afterLostElection(t).tear(segmentFile(1, 0, ".log")).acceptLoss().repair().logs("ab.._", "ab")
}

func TestAFollowerWithoutItsLastSegmentFetchesItAgain(t *testing.T) {
	s := zooKeeper(t, "ab|cd").cleanShutdown(0).remove("0/t-0/*2.*").leaders(ledByOther)
	s.plans("startup", "refetch 0")
	// Startup would continue at a log start that nothing confirms, and never fetch the records before it.
	s.write("0"+logStarts, entry(3)).plans("move-away 0/t-0", "refetch 0")
	s.write("0"+leaderEpochs, "0\n1\n0 3\n").plans("startup", "refetch 0")
}

func TestNobodyFetchesFromAHistoryThatIsInQuestion(t *testing.T) {
	supplier := func(s *scene) int32 {
		return refetch.Supplier(s.inSync(0).plan().replica(0).Partition)
	}
	repairtest.Rows[*scene, int32]{
		"intact batches differ":              {kraft(t, "ab", "ax"), nobody},
		"the leader lacks committed records": {kraft(t, "ab", "abcd").write("0"+leaderEpochs, twoEpochs), nobody},
	}.Check(t, supplier)
}

func TestTheTargetOfAMoveIsNeverMovedAway(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).zero(1, 0).leaders(ledByOther)
	s.write("1/meta.properties", s.content("0/meta.properties")).rename("1/t-0", "1/t-0"+uniqueID+"-future")
	s.plans("move-away 0/t-0", "unseen-replica? 1/t-0"+uniqueID+"-future", "refetch 0")
}

func TestAnEligibleLeaderWithoutATraceLeavesTheELR(t *testing.T) {
	s := kraft(t, "ab", "ab").only("0").cleanShutdown(0).remove("0/t-0", "0/*-checkpoint").leaders(eligible)
	s.plans("leave-elr 0/.kafka_cleanshutdown", "startup", "refetch 0")
}

func TestAFollowerFetchesRemoteSegmentsItself(t *testing.T) {
	zooKeeper(t, "abc", "abc").zero(0, 1).digest(1).leaders("Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 2\n").plans("startup", "refetch 0")
}

func TestATruncatedFollowerIsFilledIfACopyIsAvailable(t *testing.T) {
	zooKeeper(t, "abc", "abc").zero(0, 1).from("1").leaders(ledByOther).plans("write-log 0/t-0")
}

func TestAFollowerIsMovedAwayIfItsFillIsRefused(t *testing.T) {
	zooKeeper(t, "abc|d", "xbc|d").zero(0, 1).from("1").leaders(ledByOther).plans("move-away 0/t-0", "refetch 0")
}

func TestAnIntactFollowerStaysWhileAnotherReplicaWaits(t *testing.T) {
	kraft(t, "ab", "ab", "ab").inSync(0, 2).newDisk(2).plans("empty-log-dir? 2")
}

func TestATornTailIsNoReasonToCatchUp(t *testing.T) {
	kraft(t, "ab", "ab").tear(segmentFile(0, 0, ".log")).catchUp().plans("startup")
}

func TestOnlyTheRunningClusterBarsAReplicaIfTheMetadataMayChange(t *testing.T) {
	s := zooKeeper(t, "a").leaders(ledByOther)
	o := s.plan()
	r := o.replica(0)
	o.elections.ISRMayChange = true
	repairtest.Equal(t, "it stays a follower", o.elections.StaysFollower(r.Partition.Seen, r.Seen), true)
}

func TestNoFollowerIsMovedAwayWhileAControllerIsRestored(t *testing.T) {
	s := kraft(t, "ab", "ab", "ab").inSync(0).controllers(0, 1, 2).zeroMetadata(0).malformed(1)
	s.plans(restoreMetadata0, "record-undecodable? 1/t-0")
}
