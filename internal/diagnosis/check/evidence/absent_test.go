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

// absent lists the partitions that the log dir lacks. "t-0 lost 0-1" is such a partition with its finding, "t-0" is one without
// a finding, and "" means that none is absent.
func absent(_ *Cluster, d *evidence.Dir) string {
	var texts []string
	for _, state := range d.Absent(logdir.Filter{}) {
		texts = append(texts, strings.TrimSpace(filepath.Base(state.Path)+" "+describe(state.Findings)))
	}
	return strings.Join(texts, "; ")
}

// A partition is absent if the metadata assigns it to the broker, and none of the broker's log dirs has it. Its records are lost as far
// as the checkpoints prove them. "t-0 lost 0-1" is an absent partition that has lost those offsets, "t-0" one without a proven loss, and
// "" means that no partition is absent.
func TestAPartitionThatAKRaftBrokerLacks(t *testing.T) {
	noLines := Checkpointed(None)
	adding := func(isr ...int32) Change {
		return State(cluster.Partition{Replicas: []int32{1, 0}, ISR: isr, Leader: 1, Adding: []int32{0}})
	}
	rows{
		{"the partition has its directory", "ab", With{KRaft(0)}, ""},
		{"the directory is gone", "ab", With{KRaft(0), gone}, "t-0 lost 0-1"},
		{"no checkpoint shows that the partition had records", "ab", With{KRaft(0), gone, noLines}, "t-0"},
		{"all records had been deleted, so only the log start offset is lost", "ab", With{KRaft(0), gone, LogStart(2)}, "t-0 lost"},
		{"only the records from the log start on are lost", "ab", With{KRaft(0), gone, LogStart(1)}, "t-0 lost 1-1"},
		{"the partition belongs to another broker", "ab", With{KRaft(1), gone}, ""},
		{"without the broker's id, no assignment is known", "ab", With{KRaft(0), gone, Remove("meta.properties")}, ""},
		{"without metadata, no assignment is known", "ab", With{Formatted, gone}, ""},
		{"a replica that is being added may have stale checkpoints", "ab", With{KRaft(1), adding(1), gone}, "t-0"},
		{"the added replica is already in sync", "ab", With{KRaft(1), adding(1, 0), gone}, "t-0 lost 0-1"},
		{"the replica is out of sync, but isn't being added", "ab", With{KRaft(1), State(cluster.Partition{Replicas: []int32{1, 0}, ISR: []int32{1}}), gone}, "t-0 lost 0-1"},

		// Some other directories stand for the partition, so that it isn't absent.
		{"the stray directory of the only replica is reported instead", "ab", With{KRaft(0), Suffix(Stray, "t-0")}, ""},
		{"the stray directory of one of two replicas may be old, and doesn't count", "ab", With{KRaft(0, 1), Stopped, Suffix(Stray, "t-0")}, "t-0 lost 0-1"},
		{"the stray directory is of an earlier topic with that name", "ab", With{KRaft(0), Stopped, otherTopicID, Suffix(Stray, "t-0")}, "t-0 lost 0-1"},
		{"the stray directory is of a partition that the topic lacks", "ab", With{KRaft(0), Stopped, Rename("t-0", "t-1"+Stray)}, "t-0 lost 0-1"},
		{"startup keeps a future replica in this log dir", "ab", With{KRaft(0), Suffix(Future, "t-0")}, ""},
		{"startup doesn't keep a future replica on another disk", "ab", With{KRaft(0), secondKRaftDisk(), Rename("t-0", "../b/t-0"+Future)}, "t-0 lost 0-1"},
		{"the directory is on another disk", "ab", With{KRaft(0), secondKRaftDisk(), Rename("t-0", "../b/t-0")}, ""},

		// With several disks, a high watermark or the metadata must place the partition in this log dir.
		{"the metadata assigns the partition to this disk", "ab", With{KRaft(0), secondKRaftDisk(), OnDisk("t", "0"), gone, noLines}, "t-0"},
		{"the metadata assigns the partition to the other disk", "ab", With{KRaft(0), secondKRaftDisk(), OnDisk("t", "b"), gone}, ""},
		{"neither the metadata nor a checkpoint names a disk", "ab", With{KRaft(0), secondKRaftDisk(), gone, noLines}, ""},
		{"even a high watermark of 0 places the partition here", "", With{KRaft(0), secondKRaftDisk(), gone}, "t-0"},
		{"the directory id UNASSIGNED names no other disk", "ab", With{KRaft(0), State(cluster.Partition{Replicas: []int32{0}, Directories: []cluster.UUID{{}}}), gone}, "t-0 lost 0-1"},
		{"a log dir without a directory id may be the assigned disk", "ab", With{KRaft(0), Register(0), OnDisk("t", "0"), Meta("version=1 node.id=0 cluster.id=c"), neighbor, gone}, "t-0 lost 0-1"},

		// If a disk wasn't given, the partition may be there. A loss is then doubtful, and the metadata alone isn't trusted.
		{"the checkpoints list the partition, but a disk wasn't given", "ab", With{KRaft(0), secondKRaftDisk(Withheld), gone}, "t-0 doubtful 0-1"},
		{"the metadata names this disk, but its checkpoints lack the partition", "ab", With{KRaft(0), secondKRaftDisk(Withheld), OnDisk("t", "0"), gone, noLines}, ""},
		{"the metadata names this disk, whose checkpoints are gone too", "ab", With{KRaft(0), secondKRaftDisk(Withheld), OnDisk("t", "0"), gone, unused}, "t-0"},
		{"the checkpoints are gone, and the metadata names no disk", "ab", With{KRaft(0), secondKRaftDisk(Withheld), gone, unused}, ""},
		{"a disk that is no longer in log.dirs can't have the partition", "ab", With{KRaft(0), Register(0, "0", "b"), Config(onlyVoter, "0"), gone, noLines}, "t-0"},
		{"a new disk has replaced the one that wasn't given", "ab", With{KRaft(0), Register(0, "0", "b"), Disk("new", Formatted), gone}, "t-0 lost 0-1"},
		{"a disk with partitions doesn't replace the one that wasn't given", "ab", With{KRaft(0), Register(0, "0", "b", "c"), Disk("b", Formatted, Mkdir("u-0")), gone}, "t-0 doubtful 0-1"},
		{"an unregistered directory with only the metadata log is a metadata.log.dir", "ab", With{Formatted, Register(0), Topic("t", 0), gone, unused}, ""},
		{"a registered directory with only the metadata log was emptied", "ab", With{KRaft(0), gone, unused}, "t-0"},
	}.check(t, absent)
}

// With ZooKeeper, a partition without a directory is absent if both the recovery points and the high watermarks list it. One checkpoint
// alone may still list a deleted partition. "t-0 lost 0-1" is an error about those offsets, "doubtful" a warning, and "uncertain" a
// note. "t-0" alone is absent without a finding, and "" isn't absent. neighbor leaves another partition on the disk.
func TestAPartitionThatAZooKeeperBrokerLacks(t *testing.T) {
	twoLines := With{neighbor, Remove("u-0")} // the checkpoints list u-0 too, which is also gone
	rows{
		{"both checkpoints list the partition", "ab", With{neighbor, gone}, "t-0 lost 0-1"},
		{"both checkpoints have the offset 0, so no record is lost", "", With{neighbor, gone}, "t-0"},
		{"only the recovery points list the partition", "ab", With{neighbor, gone, HighWatermark(None)}, ""},
		{"only the high watermarks list the partition", "ab", With{neighbor, gone, RecoveryPoint(None)}, ""},
		{"the broker has renamed the directory for deletion", "ab", With{neighbor, Suffix(Deleting, "t-0")}, ""},
		{"the broker has renamed the directory as a stray", "ab", With{neighbor, Suffix(Stray, "t-0")}, ""},
		{"the line has no valid topic", "ab", With{listedAs(".. 0")}, ""},
		{"the line has no valid partition", "ab", With{listedAs("u -1")}, ""},

		// Before Kafka 2.7, the checkpoints keep the line of the last partition that has left a disk, and before 1.1 they keep
		// all lines. A loss from a disk without partitions is uncertain if that can explain its lines.
		{"an unknown release may have kept the last line", "ab", With{gone}, "t-0 uncertain 0-1"},
		{"a directory id shows a release that keeps no line", "ab", With{gone, Meta("version=0 broker.id=0 directory.id=" + DiskID("0").String())}, "t-0 lost 0-1"},
		{"an unknown release isn't assumed to keep two lines", "ab", With{gone, twoLines}, "t-0 lost 0-1; u-0 lost 0-0"},
		{"Kafka 1.0 keeps all lines", "ab", With{gone, twoLines, Release(1, 0)}, "t-0 uncertain 0-1; u-0 uncertain 0-0"},
		{"Kafka 1.0 rewrites the lines while a partition is left", "ab", With{gone, neighbor, Release(1, 0)}, "t-0 lost 0-1"},
		{"a broker that was migrated to KRaft is newer than 2.7", "ab", With{gone, Topic("t", 0), Config(onlyBroker, "0")}, "t-0 lost 0-1"},
		{"Kafka 2.6 doesn't keep two lines", "ab", With{gone, twoLines, Release(2, 6)}, "t-0 lost 0-1; u-0 lost 0-0"},
		{"Kafka 2.6 keeps one line", "ab", With{gone, Release(2, 6)}, "t-0 uncertain 0-1"},
		{"Kafka 2.7 keeps no line", "ab", With{gone, Release(2, 7)}, "t-0 lost 0-1"},
		{"the name t-0.bak shows that a person has taken the partition away", "ab", With{Suffix(".bak", "t-0")}, "t-0 lost 0-1"},

		// A loss is doubtful if the partition may be on a further disk of the broker.
		{"log.dirs has one disk, which is given at another path", "ab", With{neighbor, gone, Config(withZooKeeper, "x")}, "t-0 lost 0-1"},
		{"log.dirs has two disks, and only one is given", "ab", With{neighbor, gone, Config(withZooKeeper, "x", "y")}, "t-0 doubtful 0-1"},
		{"the other disk was given with its backup, so neither counts", "ab", With{neighbor, gone, secondDisk(Has("v-0", "a")), Disk("c", Copy("../b", "."))}, "t-0 doubtful 0-1"},
	}.check(t, absent)
}

// A running broker creates, moves and deletes partitions by itself, and its checkpoints lag behind. So if both checkpoints list a
// partition without a directory, its offsets get at most a warning ("doubtful") or a note ("uncertain"), and "" means that it isn't
// reported. Packed makes an archive, and its argument is a file that the broker wrote during the copy.
func TestAPartitionThatARunningBrokerLacks(t *testing.T) {
	rows{
		{"the partition has its directory", "ab", With{Running}, ""},
		{"both checkpoints list the partition", "ab", With{neighbor, gone, Running}, "t-0 doubtful 0-1"},
		{"only the recovery points list the partition", "ab", With{neighbor, gone, HighWatermark(None), Running}, ""},
		{"the high watermark is 0, but the recovery point shows records", "ab", With{neighbor, gone, HighWatermark(0), Running}, "t-0 doubtful 0-1"},
		{"the partition had no records", "", With{neighbor, gone, Running}, ""},
		{"the line has no valid topic", "ab", With{listedAs(".. 0"), Running}, ""},
		{"the line has no valid partition", "ab", With{listedAs("u -1"), Running}, ""},
		{"the broker has renamed the directory for deletion", "ab", With{neighbor, Suffix(Deleting, "t-0"), Running}, ""},
		{"a release before 2.7 keeps the line of a disk's last partition", "ab", With{gone, Running}, "t-0 uncertain 0-1"},
		{"the checkpoints are older than the archive", "ab", With{neighbor, gone, Packed()}, "t-0 doubtful 0-1"},
		{"a checkpoint from during the copy may list a new partition", "ab", With{neighbor, gone, Packed(RecoveryPoints)}, ""},
	}.check(t, absent)
}

// The directory of t-0 is gone, which Absent, SuspectedAbsent and ListedWithoutDirectory would each report. The operator has selected
// only the topic u, so each of the three returns 0 partitions.
func TestTheSelectionAppliesToAbsentPartitions(t *testing.T) {
	rows{
		{"a stopped broker", "ab", With{neighbor, gone}, "0 0 0"},
		{"a running broker", "ab", With{neighbor, gone, Running}, "0 0 0"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		other := logdir.Filter{Topic: "u"}
		return fmt.Sprint(len(d.Absent(other)), len(d.SuspectedAbsent(other)), len(evidence.ListedWithoutDirectory(d.Listing, other)))
	})
}

// Four cheap functions suspect from the checkpoints that t-0 is absent. The result names those that do:
//
//   - "listed": either checkpoint has an offset above 0, and this log dir has no directory for the partition.
//   - "lacked": the high watermarks have a line, and this log dir has no directory.
//   - "suspected": as "lacked", but no other disk has the partition, and nothing suggests that the broker has removed it.
//   - "may lack": both checkpoints of a broker that isn't running have a line, and no metadata can decide.
func TestSuspicionsAboutAbsentPartitions(t *testing.T) {
	rows{
		{"the partition has its directory", "ab", nil, ""},
		{"both checkpoints list the partition", "ab", With{gone}, "listed, lacked, suspected, may lack"},
		{"the line has no valid topic", "ab", With{listedAs(".. 0")}, ""},
		{"the line has no valid partition", "ab", With{listedAs("u -1")}, ""},
		{"both checkpoints have the offset 0", "", With{gone}, "lacked, suspected, may lack"},
		{"only the recovery points list the partition", "ab", With{gone, HighWatermark(None)}, "listed"},
		{"a new partition has no recovery point yet", "ab", With{neighbor, gone, RecoveryPoint(None)}, "listed, lacked, suspected"},
		{"the high watermarks go stale once the last partition has left", "ab", With{Formatted, Metadata(), Mkdir("u-0" + Deleting), gone, RecoveryPoint(None)}, "listed, lacked"},
		{"the broker has renamed the directory for deletion", "ab", With{neighbor, Suffix(Deleting, "t-0"), RecoveryPoint(None)}, "listed, lacked"},
		{"a future replica counts as the directory", "ab", With{Suffix(Future, "t-0")}, ""},
		{"the directory is on another disk", "ab", With{secondDisk(), Rename("t-0", "../b/t-0")}, "listed, lacked"},
		{"the metadata can decide", "ab", With{KRaft(0), gone}, "listed, lacked, suspected"},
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

// To find the partitions that a stopped KRaft broker lacks, kafsck looks up its node id in the metadata. The result is "true" if that id
// is needed, but meta.properties is too damaged to supply it.
func TestHidesMissingPartitions(t *testing.T) {
	damaged := Write("meta.properties", "version=x")
	rows{
		{"meta.properties is intact", "a", With{KRaft(0)}, "false"},
		{"meta.properties is damaged", "a", With{KRaft(0), damaged}, "true"},
		{"a missing meta.properties is normal in a copy", "a", With{KRaft(0), Remove("meta.properties")}, "false"},
		{"with ZooKeeper, the checkpoints are used instead", "a", With{damaged, Config(withZooKeeper, "0")}, "false"},
		{"beside a running broker, the checkpoints are used instead", "a", With{KRaft(0), damaged, Running}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.HidesMissingPartitions()) })
}

// If a running broker still serves a partition whose directory is gone, it writes new records to deleted files. So that is a loss even
// if the partition had no records, and the result is then "lost" without offsets. "of t" means that the id of the topic t was found in
// the metadata.
func TestAConfirmedAbsence(t *testing.T) {
	rows{
		{"the partition had committed records", "ab", With{KRaft(0), gone, Running}, "lost 0-1, of t"},
		{"the partition had no records", "", With{KRaft(0), gone, Running}, "lost, of t"},
		{"no metadata has the topic", "ab", With{gone, Running}, "lost 0-1"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		state := d.ConfirmedAbsent(t0, d.Listing)
		return Those(If(true, describe(state.Findings)), If(state.TopicID == TopicID("t"), "of t"))
	})
}

// Before kafsck reports that a running broker has lost the end of a log, it seeks confirmation. Three methods tell it which partitions
// need that, and the result names those that are true. "lost end": offsets after the last record are proved lost. "about the end": a
// finding says that they are or may be lost. "before the watermark": the log ends before its high watermark.
func TestTheEndOfARunningLog(t *testing.T) {
	rows{
		{"the log is complete", "ab", nil, ""},
		{"the high watermark proves one more offset", "ab", With{HighWatermark(3)}, "lost end, about the end, before the watermark"},
		{"the recovery point only suggests one more offset", "ab", With{RecoveryPoint(3)}, "about the end"},
		{"a gap before the last segment isn't the end", "a.|", With{KRaft(0)}, ""},
		{"nothing was ever written", "", With{Remove("0.*")}, ""},
		{"the end of a partition that is being deleted doesn't matter", "ab", With{HighWatermark(3), Suffix(Deleting, "t-0")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		state := stateOf(c, d, evidence.Known{})
		return Those(
			If(state.LostEnd() != nil, "lost end"),
			If(state.Findings != nil && state.IsAboutEnd(&state.Findings[0]), "about the end"),
			If(state.EndsBeforeWatermark(firstPartition(c, d)), "before the watermark"),
		)
	})
}

// The directory of t-0 is gone, and the checkpoints show that it ended at offset 2. The message says that "up to 2 offsets" are lost,
// because only the missing files showed how many of them retention had already deleted. The result lists the phrases that the message
// contains.
func TestTheMessageAboutAnAbsentPartition(t *testing.T) {
	rows{
		{"the partition had records", "ab", With{KRaft(0), Stopped, gone}, "up to 2 offsets, directory is missing"},
		{"the log start shows that all records were deleted", "ab", With{KRaft(0), Stopped, gone, LogStart(2)}, "all deleted"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(d.Absent(logdir.Filter{})[0].Findings[0].Message, "up to 2 offsets", "directory is missing", "all deleted")
	})
}

// Somebody has deleted the directory of t-0, but the running broker still has 0.log open, which proves a loss. If no checkpoint shows
// the offsets, the finding is "lost" without them, and its message says that the broker "still uses 1 log".
func TestAnAbsenceThatAnOpenLogProves(t *testing.T) {
	rows{
		{"the high watermark shows the offsets", "ab", With{gone, Running}, "lost 0-1"},
		{"the checkpoints were deleted too", "ab", With{gone, unused, Running}, "lost, still uses 1 log"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		found := d.AbsentWithLastCopies(t0, []logdir.DeletedLog{{Place: c.Path("0.log")}}).Findings
		return Those(If(true, describe(found)), If(strings.Contains(found[0].Message, "still uses 1 log"), "still uses 1 log"))
	})
}
