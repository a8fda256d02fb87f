package evidence_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

var (
	t0   = logdir.PartitionDir{Topic: "t", Canonical: true}
	gone = Remove("t-0")
	// unused takes away the signs that a broker has run on the log dir.
	unused = Remove(RecoveryPoints, HighWatermarks)
)

// listedAs replaces the lines of both checkpoints by one for a topic and a partition, which needn't be valid.
func listedAs(topicAndPartition string) Change {
	return With{Write(RecoveryPoints, "0\n1\n"+topicAndPartition+" 2\n"), Copy(RecoveryPoints, HighWatermarks)}
}

// absent describes the partitions that the log dir lacks, each with its findings.
func absent(_ *Cluster, d *evidence.Dir) string {
	var texts []string
	for _, state := range d.Absent(logdir.Filter{}) {
		texts = append(texts, strings.TrimSpace(filepath.Base(state.Path)+" "+describe(state.Findings)))
	}
	return strings.Join(texts, "; ")
}

func TestAPartitionThatAKRaftBrokerLacks(t *testing.T) {
	noLines := Checkpointed(None)
	adding := func(isr ...int32) Change {
		return State(cluster.Partition{Replicas: []int32{1, 0}, ISR: isr, Leader: 1, Adding: []int32{0}})
	}
	rows{
		{"it is there", "ab", With{KRaft(0)}, ""},
		{"it is gone", "ab", With{KRaft(0), gone}, "t-0 lost 0-1"},
		{"no checkpoint lists it", "ab", With{KRaft(0), gone, noLines}, "t-0"},
		{"its records were all deleted", "ab", With{KRaft(0), gone, LogStart(2)}, "t-0 lost"},
		{"some of its records were deleted", "ab", With{KRaft(0), gone, LogStart(1)}, "t-0 lost 1-1"},
		{"it belongs to another broker", "ab", With{KRaft(1), gone}, ""},
		{"the broker's id is unknown", "ab", With{KRaft(0), gone, Remove("meta.properties")}, ""},
		{"no metadata is available", "ab", With{Formatted, gone}, ""},
		{"it is being added", "ab", With{KRaft(1), adding(1), gone}, "t-0"},
		{"it has caught up since", "ab", With{KRaft(1), adding(1, 0), gone}, "t-0 lost 0-1"},
		{"it is only out of sync", "ab", With{KRaft(1), State(cluster.Partition{Replicas: []int32{1, 0}, ISR: []int32{1}}), gone}, "t-0 lost 0-1"},

		{"it was set aside, as the only replica", "ab", With{KRaft(0), Suffix(Stray, "t-0")}, ""},
		{"it was set aside, as one of two", "ab", With{KRaft(0, 1), Stopped, Suffix(Stray, "t-0")}, "t-0 lost 0-1"},
		{"an earlier topic was set aside", "ab", With{KRaft(0), Stopped, otherTopicID, Suffix(Stray, "t-0")}, "t-0 lost 0-1"},
		{"a partition that the topic lacks was set aside", "ab", With{KRaft(0), Stopped, Rename("t-0", "t-1"+Stray)}, "t-0 lost 0-1"},
		{"its future replica is here", "ab", With{KRaft(0), Suffix(Future, "t-0")}, ""},
		{"its future replica is on another disk", "ab", With{KRaft(0), secondKRaftDisk(), Rename("t-0", "../b/t-0"+Future)}, "t-0 lost 0-1"},
		{"it is on another disk", "ab", With{KRaft(0), secondKRaftDisk(), Rename("t-0", "../b/t-0")}, ""},

		{"it is assigned to this disk of two", "ab", With{KRaft(0), secondKRaftDisk(), OnDisk("t", "0"), gone, noLines}, "t-0"},
		{"it is assigned to the other disk", "ab", With{KRaft(0), secondKRaftDisk(), OnDisk("t", "b"), gone}, ""},
		{"it is assigned to neither", "ab", With{KRaft(0), secondKRaftDisk(), gone, noLines}, ""},
		{"a high watermark of 0 shows its disk", "", With{KRaft(0), secondKRaftDisk(), gone}, "t-0"},
		{"its directory is still UNASSIGNED", "ab", With{KRaft(0), State(cluster.Partition{Replicas: []int32{0}, Directories: []cluster.UUID{{}}}), gone}, "t-0 lost 0-1"},
		{"the log dir has no directory id", "ab", With{KRaft(0), Register(0), OnDisk("t", "0"), Meta("version=1 node.id=0 cluster.id=c"), neighbor, gone}, "t-0 lost 0-1"},

		{"a disk wasn't given", "ab", With{KRaft(0), secondKRaftDisk(Withheld), gone}, "t-0 doubtful 0-1"},
		{"only the metadata puts it here", "ab", With{KRaft(0), secondKRaftDisk(Withheld), OnDisk("t", "0"), gone, noLines}, ""},
		{"the checkpoints are gone with it", "ab", With{KRaft(0), secondKRaftDisk(Withheld), OnDisk("t", "0"), gone, unused}, "t-0"},
		{"nothing puts it here", "ab", With{KRaft(0), secondKRaftDisk(Withheld), gone, unused}, ""},
		{"that disk is no longer in log.dirs", "ab", With{KRaft(0), Register(0, "0", "b"), Config(onlyVoter, "0"), gone, noLines}, "t-0"},
		{"a new disk has replaced that one", "ab", With{KRaft(0), Register(0, "0", "b"), Disk("new", Formatted), gone}, "t-0 lost 0-1"},
		{"the given disk is no new one", "ab", With{KRaft(0), Register(0, "0", "b", "c"), Disk("b", Formatted, Mkdir("u-0")), gone}, "t-0 doubtful 0-1"},
		{"this is a separate metadata.log.dir", "ab", With{Formatted, Register(0), Topic("t", 0), gone, unused}, ""},
		{"this log dir was emptied", "ab", With{KRaft(0), gone, unused}, "t-0"},
	}.check(t, absent)
}

// With ZooKeeper, only the checkpoints show which partitions belong here.
func TestAPartitionThatAZooKeeperBrokerLacks(t *testing.T) {
	twoLines := With{neighbor, Remove("u-0")}
	rows{
		{"both checkpoints list it", "ab", With{neighbor, gone}, "t-0 lost 0-1"},
		{"both list it at 0", "", With{neighbor, gone}, "t-0"},
		{"only the recovery points do", "ab", With{neighbor, gone, HighWatermark(None)}, ""},
		{"only the high watermarks do", "ab", With{neighbor, gone, RecoveryPoint(None)}, ""},
		{"it waits for its deletion", "ab", With{neighbor, Suffix(Deleting, "t-0")}, ""},
		{"it was set aside", "ab", With{neighbor, Suffix(Stray, "t-0")}, ""},
		{"the line has no valid topic", "ab", With{listedAs(".. 0")}, ""},
		{"the line has no valid partition", "ab", With{listedAs("u -1")}, ""},

		{"an old release keeps the last line of a disk", "ab", With{gone}, "t-0 uncertain 0-1"},
		{"a directory id shows a newer release", "ab", With{gone, Meta("version=0 broker.id=0 directory.id=" + DiskID("0").String())}, "t-0 lost 0-1"},
		{"it doesn't keep two lines", "ab", With{gone, twoLines}, "t-0 lost 0-1; u-0 lost 0-0"},
		{"Kafka 1.0 keeps all lines", "ab", With{gone, twoLines, Release(1, 0)}, "t-0 uncertain 0-1; u-0 uncertain 0-0"},
		{"it rewrites them while a partition is left", "ab", With{gone, neighbor, Release(1, 0)}, "t-0 lost 0-1"},
		{"a migrated broker has no such release", "ab", With{gone, Topic("t", 0), Config(onlyBroker, "0")}, "t-0 lost 0-1"},
		{"Kafka 2.6 doesn't keep two", "ab", With{gone, twoLines, Release(2, 6)}, "t-0 lost 0-1; u-0 lost 0-0"},
		{"Kafka 2.6 keeps one", "ab", With{gone, Release(2, 6)}, "t-0 uncertain 0-1"},
		{"Kafka 2.7 keeps none", "ab", With{gone, Release(2, 7)}, "t-0 lost 0-1"},
		{"a person has renamed it", "ab", With{Suffix(".bak", "t-0")}, "t-0 lost 0-1"},

		{"the one disk of log.dirs is mounted elsewhere", "ab", With{neighbor, gone, Config(withZooKeeper, "x")}, "t-0 lost 0-1"},
		{"one of two disks is mounted elsewhere", "ab", With{neighbor, gone, Config(withZooKeeper, "x", "y")}, "t-0 doubtful 0-1"},
		{"the other disk was given with its backup", "ab", With{neighbor, gone, secondDisk(Has("v-0", "a")), Disk("c", Copy("../b", "."))}, "t-0 doubtful 0-1"},
	}.check(t, absent)
}

// A running broker creates, moves and deletes partitions by itself.
func TestAPartitionThatARunningBrokerLacks(t *testing.T) {
	rows{
		{"it is there", "ab", With{Running}, ""},
		{"both checkpoints list it", "ab", With{neighbor, gone, Running}, "t-0 doubtful 0-1"},
		{"only the recovery points do", "ab", With{neighbor, gone, HighWatermark(None), Running}, ""},
		{"its high watermark is 0", "ab", With{neighbor, gone, HighWatermark(0), Running}, "t-0 doubtful 0-1"},
		{"it had no records", "", With{neighbor, gone, Running}, ""},
		{"the line has no valid topic", "ab", With{listedAs(".. 0"), Running}, ""},
		{"the line has no valid partition", "ab", With{listedAs("u -1"), Running}, ""},
		{"it waits for its deletion", "ab", With{neighbor, Suffix(Deleting, "t-0"), Running}, ""},
		{"an old release keeps the last line of a disk", "ab", With{gone, Running}, "t-0 uncertain 0-1"},
		{"the checkpoints are older than the archive", "ab", With{neighbor, gone, Packed()}, "t-0 doubtful 0-1"},
		{"it may be newer than the archive's listing", "ab", With{neighbor, gone, Packed(RecoveryPoints)}, ""},
	}.check(t, absent)
}

func TestTheSelectionAppliesToAbsentPartitions(t *testing.T) {
	rows{
		{"a stopped broker", "ab", With{neighbor, gone}, "0 0 0"},
		{"a running broker", "ab", With{neighbor, gone, Running}, "0 0 0"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		other := logdir.Filter{Topic: "u"}
		return fmt.Sprint(len(d.Absent(other)), len(d.SuspectedAbsent(other)), len(evidence.ListedWithoutDirectory(d.Listing, other)))
	})
}

// These are the cheap suspicions, which need no metadata.
func TestSuspicionsAboutAbsentPartitions(t *testing.T) {
	rows{
		{"it is there", "ab", nil, ""},
		{"both checkpoints list it", "ab", With{gone}, "listed, lacked, suspected, may lack"},
		{"the line has no valid topic", "ab", With{listedAs(".. 0")}, ""},
		{"the line has no valid partition", "ab", With{listedAs("u -1")}, ""},
		{"both list it at 0", "", With{gone}, "lacked, suspected, may lack"},
		{"only the recovery points do", "ab", With{gone, HighWatermark(None)}, "listed"},
		{"a new partition has no recovery point", "ab", With{neighbor, gone, RecoveryPoint(None)}, "listed, lacked, suspected"},
		{"the last partition has left the disk", "ab", With{Formatted, Metadata(), Mkdir("u-0" + Deleting), gone, RecoveryPoint(None)}, "listed, lacked"},
		{"the broker has deleted it", "ab", With{neighbor, Suffix(Deleting, "t-0"), RecoveryPoint(None)}, "listed, lacked"},
		{"it is being moved here", "ab", With{Suffix(Future, "t-0")}, ""},
		{"it is on another disk", "ab", With{secondDisk(), Rename("t-0", "../b/t-0")}, "listed, lacked"},
		{"the metadata shows where it belongs", "ab", With{KRaft(0), gone}, "listed, lacked, suspected"},
		{"the broker is running", "ab", With{gone, Running}, "listed, lacked, suspected"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(
			If(len(evidence.ListedWithoutDirectory(d.Listing, logdir.Filter{})) == 1, "listed"),
			If(evidence.LacksListed(d.Listing, t0), "lacked"),
			If(len(d.SuspectedAbsent(logdir.Filter{})) == 1, "suspected"),
			If(d.MayLack(t0), "may lack"),
		)
	})
}

func TestHidesMissingPartitions(t *testing.T) {
	damaged := Write("meta.properties", "version=x")
	rows{
		{"meta.properties is intact", "a", With{KRaft(0)}, "false"},
		{"it is damaged", "a", With{KRaft(0), damaged}, "true"},
		{"it is missing, as in a copy", "a", With{KRaft(0), Remove("meta.properties")}, "false"},
		{"ZooKeeper needs no assignment", "a", With{damaged, Config(withZooKeeper, "0")}, "false"},
		{"nor does a running broker", "a", With{KRaft(0), damaged, Running}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.HidesMissingPartitions()) })
}

func TestAConfirmedAbsence(t *testing.T) {
	rows{
		{"it had committed records", "ab", With{KRaft(0), gone, Running}, "lost 0-1, of t"},
		{"it had none", "", With{KRaft(0), gone, Running}, "lost, of t"},
		{"no metadata has the topic", "ab", With{gone, Running}, "lost 0-1"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		state := d.ConfirmedAbsent(t0, d.Listing)
		return Those(If(true, describe(state.Findings)), If(state.TopicID == TopicID("t"), "of t"))
	})
}

func TestTheEndOfARunningLog(t *testing.T) {
	rows{
		{"it is complete", "ab", nil, ""},
		{"one offset is missing", "ab", With{HighWatermark(3)}, "lost end, about the end, before the watermark"},
		{"one offset may be missing", "ab", With{RecoveryPoint(3)}, "about the end"},
		{"an earlier offset is missing", "a.|", With{KRaft(0)}, ""},
		{"nothing was ever written", "", With{Remove("0.*")}, ""},
		{"it waits for its deletion", "ab", With{HighWatermark(3), Suffix(Deleting, "t-0")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		state := stateOf(c, d, evidence.Known{})
		return Those(
			If(state.LostEnd() != nil, "lost end"),
			If(state.Findings != nil && state.IsAboutEnd(&state.Findings[0]), "about the end"),
			If(state.EndsBeforeWatermark(firstPartition(c, d)), "before the watermark"),
		)
	})
}

// Only the partition's own files showed how much retention had deleted.
func TestTheMessageAboutAnAbsentPartition(t *testing.T) {
	rows{
		{"it had records", "ab", With{KRaft(0), Stopped, gone}, "up to 2 offsets, directory is missing"},
		{"they were all deleted", "ab", With{KRaft(0), Stopped, gone, LogStart(2)}, "all deleted"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(d.Absent(logdir.Filter{})[0].Findings[0].Message, "up to 2 offsets", "directory is missing", "all deleted")
	})
}

// The broker still has a log of the deleted directory open.
func TestAnAbsenceThatAnOpenLogProves(t *testing.T) {
	rows{
		{"the high watermark shows the offsets", "ab", With{gone, Running}, "lost 0-1"},
		{"the checkpoints were deleted too", "ab", With{gone, unused, Running}, "lost, still uses 1 log"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		found := d.AbsentWithLastCopies(t0, []logdir.DeletedLog{{Place: c.Path("0.log")}}).Findings
		return Those(If(true, describe(found)), If(strings.Contains(found[0].Message, "still uses 1 log"), "still uses 1 log"))
	})
}
