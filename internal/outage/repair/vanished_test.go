package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestAPartitionWithoutATraceIsOnlyCreatedOnRequest(t *testing.T) {
	vanished := func() *scene { return kraft(t, "ab").remove("0/t-0", "0/*-checkpoint").cleanShutdown(0) }
	vanished().plans("lost-partition? 0/t-0").offers(byHand, fromBackup+" --fill", giveUp).recommends("")
	vanished().acceptLoss().plans("write-topic-id 0/t-0", "lose 0..-1")
	vanished().fill(0).plans("lost-partition? 0/t-0").recommends("") // the disk may only be unmounted
}

func TestAPartitionWithoutRecordsIsRestoredFromItsBackup(t *testing.T) {
	for _, base := range []int64{0, 500} {
		s := kraft(t, "a").emptiedAt(base).copyDir("0/t-0", "backup/t-0").remove("0/t-0", "0/*-checkpoint").cleanShutdown(0).from("backup")
		s.plans("empty-log-dir? 0")
		s.fill(0).repair().is("write-topic-id 0/t-0").leaves(segmentFile(0, base, ".log"), "")
	}
}

// emptiedAt leaves broker 0 with a log that has no records, as after retention.
func (s *scene) emptiedAt(base int64) *scene {
	return s.remove("0/t-0/0*", "0/*-checkpoint").write(segmentFile(0, base, ".log"), "").write("0"+leaderEpochs, "0\n0\n")
}

func TestFillGivesNothingUpBesideARunningCluster(t *testing.T) {
	s := kraft(t, "ab").newDisk(0).fill(0).leaders("Topic: t Partition: 0 Leader: none Replicas: 0 Isr: 0\n")
	s.plans("lost-partition? 0/t-0")
}

func TestAnOfflinePartitionWaitsForANewDisk(t *testing.T) {
	s := kraft(t, "ab", "ab").newDisk(0).only("0").leaders(offline)
	s.plans("lost-partition? 0/t-0").offers(byHand, "leader-election, topics", copyHere+" --fill", giveUp).recommends("")
	s.acceptLoss().plans("write-topic-id 0/t-0", "lose 0..-1")
}

// The last leader may have uploaded records that the other replica lacks, and an election would lose them.
func TestATieredPartitionIsCopiedRatherThanElected(t *testing.T) {
	s := kraft(t, "ab", "ab").tiered().newDisk(0).only("0")
	s.leaders("Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: remote.storage.enable=true\n" +
		"Topic: t Partition: 0 Leader: none Replicas: 0,1 Isr: 0 Elr: LastKnownElr:\n")
	plan := s.plans("lost-partition? 0/t-0").offers(byHand, copyHere+" --fill", "leader-election, topics", giveUp)
	if election := plan.decision().Choices[2].Instruction; !strings.Contains(election, "remote storage") {
		t.Errorf("the election has no caution: %s", election)
	}
}

// Without __remote_log_metadata, nothing shows whether the uploads go further than the other replica.
func TestACopyOfALaggingReplicaDoesNotEndTheUploads(t *testing.T) {
	s := kraft(t, "ab", "ab").tiered().newDisk(0).only("0").from("1/t-0").fill(0)
	s.leaders("Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: remote.storage.enable=true\n" +
		"Topic: t Partition: 0 Leader: none Replicas: 0,1 Isr: 0 Elr: LastKnownElr:\n")
	if download := s.plan().decision().Choices[0].Instruction; !strings.Contains(download, "any records from offset 2 on") {
		t.Errorf("the first choice is: %s", download)
	}
}

func TestAnEmptyPartitionOnANewDiskNeedsOnlyItsEmptyCopies(t *testing.T) {
	empty := func(base int64) *scene {
		s := kraft(t, "a", "a", "a").inSync(0).newDisk(0).only("0").leaders(offlineOfThree).remove("*/t-0/0*")
		return s.write(segmentFile(1, base, ".log"), "").write(segmentFile(2, base, ".log"), "").write("1"+leaderEpochs, "0\n0\n").write("2"+leaderEpochs, "0\n0\n")
	}
	empty(0).from("1/t-0").fill(0).plans("lost-partition? 0/t-0") // broker 2 may have records
	empty(0).fetchBoth().plans("empty-log-dir? 0")
	empty(0).write(segmentFile(2, 0, ".log"), garbage).fetchBoth().fill(0).plans("lost-partition? 0/t-0")
	empty(0).fetchBoth().fill(0).repair().is("write-topic-id 0/t-0")

	// Retention has deleted all records, and their offsets must not be used again.
	s := empty(500).fetchBoth().fill(0)
	s.repair().is("write-topic-id 0/t-0").leaves(segmentFile(0, 500, ".log"), "")
}

func TestStatusListsTheChoicesForAllVanishedPartitions(t *testing.T) {
	o := kraft(t, "ab").withSecondPartition().remove("0/t-?", "0/*-checkpoint").cleanShutdown(0).plan()
	step := o.NextFor(o.remedy())
	repairtest.Equal(t, "partitions", strings.Join(step.About, " "), "t-0 t-1")
	o.runs(step, byHand).runs(step.More[0], fromBackup+" --fill").runs(step.More[1], giveUp+" --accept-loss")
}
