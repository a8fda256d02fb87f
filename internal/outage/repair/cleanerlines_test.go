package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

const noEntry = "0\n0\n"

// movedToOtherDisk moves the directory of t-0 on broker 0, and leaves all its checkpoint lines behind.
func (s *scene) movedToOtherDisk() *scene { return s.withOtherDisk().rename("0/t-0", "other/t-0") }

func (s *scene) withCleanupPolicy(policy string) *scene {
	s.settings = append(s.settings, cluster.TopicConfigRecord("t", "cleanup.policy", policy))
	return s.writeMetadata()
}

func kraftWithCompaction(t *testing.T, pictures ...string) *scene {
	return kraft(t, pictures...).withCleanupPolicy("compact")
}

func TestACleanerLineFollowsItsPartition(t *testing.T) {
	s := kraftWithCompaction(t, "ab|c").write("0"+cleanerOffsets, "0\n2\nt 0 2\nu 0 6\n").movedToOtherDisk()
	s.plans("write-checkpoint 0" + cleanerOffsets)
	s.repair().leaves("0"+cleanerOffsets, "0\n1\nu 0 6\n").leaves("other"+cleanerOffsets, entry(2))
	s.plans()
}

func TestOfTwoCleanerLinesThatOfThePartitionsDiskStays(t *testing.T) {
	s := kraftWithCompaction(t, "ab|c|d").write("0"+cleanerOffsets, entry(3)).movedToOtherDisk().write("other"+cleanerOffsets, entry(2))
	s.repair().leaves("0"+cleanerOffsets, noEntry).leaves("other"+cleanerOffsets, entry(2))
}

func TestTwoCleanerLinesOfADeletedTopicStopTheCleanerToo(t *testing.T) {
	const deleted = "0\n1\nu 0 6\n"
	s := kraft(t, "ab|c").withOtherDisk().write("0"+cleanerOffsets, deleted).write("other"+cleanerOffsets, deleted)
	s.repair().leaves("0"+cleanerOffsets, deleted).leaves("other"+cleanerOffsets, noEntry)
}

func TestAHarmlessCleanerLineStays(t *testing.T) {
	moved := func(s *scene) *scene { return s.write("0"+cleanerOffsets, entry(2)).movedToOtherDisk() }
	before41 := moved(kraftWithCompaction(t, "ab|c"))
	before41.opening.Version = kafkaversion.Version{4, 0}
	repairtest.Rows[*scene, int]{
		"before Kafka 4.1":          {In: before41},
		"the topic isn't compacted": {In: moved(kraft(t, "ab|c").withCleanupPolicy("delete"))},
		"Kafka is moving it": {In: kraftWithCompaction(t, "ab|c").write("0"+cleanerOffsets, entry(2)).
			withOtherDisk().copyDir("0/t-0", "other/t-0"+uniqueID+"-future")},
	}.Check(t, func(s *scene) int { return len(s.plan().Steps) })
}

// The release may be wrong or change, so a new log never gets a second line, even if the old one isn't reported.
func TestANewLogTakesItsCleanerLineAlong(t *testing.T) {
	for _, s := range []*scene{kraftWithCompaction(t, ".12|3", ".12|3"), zooKeeper(t, ".12|3", ".12|3")} {
		s.zero(0, 1).movedToOtherDisk().repair().leaves("0"+cleanerOffsets, noEntry).leaves("other"+cleanerOffsets, entry(3))
	}
}

func TestANewLogGetsNoCleanerLineIfAnUnseenDiskMayHaveOne(t *testing.T) {
	s := kraftWithCompaction(t, ".12|3", ".12|3").zero(0, 1).movedToOtherDisk()
	s.leaveOut(s.at("0"))
	s.write("config", "node.id=0\nlog.dirs=/disk1/elsewhere,/disk2/elsewhere\n")
	s.opening.Config = s.at("config")
	s.repair().leaves("0"+cleanerOffsets, entry(3))
	repairtest.Equal(t, "the new disk has a cleaner offset", s.exists("other"+cleanerOffsets) && s.content("other"+cleanerOffsets) != noEntry, false)
}

func TestAMovedReplicaThatIsFetchedAgainLeavesNoLines(t *testing.T) {
	s := kraftWithCompaction(t, ".12|3").zero(0, 1).movedToOtherDisk().leaders(ledByOther)
	s.repair().leaves("0"+cleanerOffsets, noEntry).leaves("0"+watermarks, noEntry)
	repairtest.Equal(t, "the new disk has a cleaner offset", s.exists("other"+cleanerOffsets) && s.content("other"+cleanerOffsets) != noEntry, false)
}
