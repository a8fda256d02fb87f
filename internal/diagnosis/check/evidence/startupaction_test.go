package evidence_test

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	stray   = "error partition-stray"
	retired = "info partition-stray"
)

var (
	// withoutT is a KRaft node whose metadata has another topic, and has never had t.
	withoutT = With{Formatted, Register(0, "0"), Topic("u", 0), neighbor}
	// blankMetadata is what kafka-storage.sh format leaves.
	blankMetadata = With{Formatted, MetadataSnapshot(0, nil)}
	tornMetadata  = Append(MetadataLog, tornBatch(90))
)

// A KRaft broker sets a directory aside unless the metadata assigns it to that broker (LogManager.isStrayReplica). That is an error
// (stray), or a note if the partition was deleted or moved on purpose (retired). "" means no finding.
func TestWhichDirectoriesBecomeStrays(t *testing.T) {
	rows{
		// The metadata is intact.
		{"the partition is assigned to this broker", "a", With{KRaft(0)}, ""},
		{"the metadata has never had the topic", "a", withoutT, stray},
		{"the partition was never assigned to this broker", "a", With{KRaft(1)}, stray},
		{"the topic has no such partition", "a", With{KRaft(0), Rename("t-0", "t-1")}, stray},
		{"an earlier startup has already set the directory aside", "a", With{KRaft(0), Rename("t-0", "t-1"+Stray)}, "info stray-records"},
		{"the topic was deleted", "a", With{KRaft(0), Metadata(cluster.RemoveTopicRecord(TopicID("t")))}, retired},
		{"the partition was reassigned", "a", With{KRaft(0), Reassign(1)}, retired},
		{"the broker is running", "a", With{withoutT, Running}, ""},
		{"the broker's id is unknown", "a", With{withoutT, Remove("meta.properties")}, ""},

		// A directory without records only matters if the only controller has forgotten its topic.
		{"an empty partition is unknown to a node that may have peers", "", withoutT, ""},
		{"an empty partition is unknown to the only controller", "", With{withoutT, Voters(0)}, stray},
		{"an empty partition was deleted", "", With{KRaft(0), Voters(0), Metadata(cluster.RemoveTopicRecord(TopicID("t")))}, ""},
		{"an empty partition is assigned", "", With{KRaft(0), Voters(0)}, ""},
		{"an empty partition has no topic id", "", With{withoutT, Voters(0), noTopicID}, ""},
		{"an empty partition is a future replica", "", With{withoutT, Voters(0), Suffix(Future, "t-0")}, ""},

		// Since Kafka 3.7, a KRaft broker also sets aside a directory without a topic id.
		{"the topic id is missing", "a", With{KRaft(0), noTopicID}, stray},
		{"the topic id is missing, before Kafka 3.7", "a", With{KRaft(0), noTopicID, Release(3, 6)}, ""},
		{"the topic id is missing, with ZooKeeper", "a", With{noTopicID}, ""},
		{"a damaged topic id can't be looked up", "a", With{withoutT, Write("t-0/partition.metadata", "x")}, ""},

		// meta.properties is from ZooKeeper. If the migration to KRaft was reverted, the metadata no longer applies.
		{"a migration may have been reverted", "a", With{withoutT, Meta("version=0 broker.id=0 cluster.id=c")}, "warning partition-stray"},
		{"the configuration shows that the migration was reverted", "a", With{withoutT, Meta("version=0 broker.id=0 cluster.id=c"), Config(withZooKeeper, "0")}, ""},
		{"another node's metadata may be from a reverted migration", "a", With{Meta("version=0 broker.id=0 cluster.id=c"), Broker(1, "a", KRaft(1))}, "warning partition-stray"},

		// Damaged metadata only counts if the only controller will truncate its end, and go on with the rest.
		{"one of three controllers has a torn metadata log", "a", With{withoutT, Voters(0, 1, 2), tornMetadata}, ""},
		{"the only controller has a torn metadata log", "a", With{withoutT, Voters(0), tornMetadata}, stray},
		{"the only controller's log goes on after the damage", "a", With{withoutT, Voters(0), CorruptMetadata(1)}, ""},
		{"the only controller's snapshot is damaged", "a", With{withoutT, Voters(0), MetadataSnapshot(1, nil), Empty(MetadataDir + "/*.checkpoint")}, ""},
		{"only quorum-state is damaged", "a", With{withoutT, Write(QuorumState, "x")}, stray},

		// Blank metadata doesn't count if other controllers may have the real one. A node on a new disk may have unknown peers.
		{"the only controller was formatted again", "a", With{blankMetadata, Config(onlyVoter, "0")}, stray},
		{"one of three controllers was formatted again", "a", With{blankMetadata, Config(oneOfThree, "0")}, ""},
		{"a node without known peers was formatted again", "a", With{blankMetadata}, stray},
		{"a new disk may have peers", "a", With{blankMetadata, Remove(RecoveryPoints, HighWatermarks)}, ""},
		{"only the metadata log is on a new disk", "a", With{Formatted, Disk("b", blankMetadata)}, ""},
		{"only the partition is on a new disk", "a", With{Formatted, unused, Disk("b", blankMetadata, Stopped)}, ""},
		{"the node has run on both disks", "a", With{Formatted, Disk("b", blankMetadata, Stopped)}, stray},
		{"another of the three controllers confirms the blank metadata", "a", With{blankMetadata, Config(oneOfThree, "0"), Broker(1, "a", blankMetadata)}, stray},

		// A broker's own copy may have been emptied, so it only counts with the broker's registration, or if another node confirms it.
		{"a broker's copy lacks its registration", "a", With{Formatted, Topic("u", 0), Voters(9)}, ""},
		{"a broker's copy has its registration", "a", With{withoutT, Voters(9)}, stray},
		{"another node confirms the broker's copy", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Topic("u", 0))}, stray},
		{"a node of another cluster confirms nothing", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Topic("u", 0), Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"an older copy confirms nothing", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Metadata())}, ""},
		{"a damaged copy confirms nothing", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Topic("u", 0), Topic("v", 0), tornMetadata)}, ""},

		// The directory u-0 has the topic id of t, so the broker that loads it can't apply the metadata.
		{"the directory has the id of another topic", "a", With{KRaft(0), Rename("t-0", "u-0")}, "error topic-id-mismatch"},
		{"a running broker has already accepted the directory", "a", With{KRaft(0), Rename("t-0", "u-0"), Running}, ""},
		{"without meta.properties, no broker loads the directory", "a", With{KRaft(0), Rename("t-0", "u-0"), Remove("meta.properties")}, ""},
		{"the directory is a future replica", "a", With{KRaft(0), Rename("t-0", "u-0"+Future)}, ""},
	}.check(t, findings)
}

// Broker 0 has t-0 and u-0, but the newer metadata of node 1 doesn't assign t-0 to it. That is a note (retired) if the cluster has
// deleted or moved t-0, an error (stray) if that can't be so, and a warning if it is unknown. own and newer write the snapshots of
// broker 0 and node 1, which have only the resulting state, and so may hide a deletion. Their end offset is 10 for own, and the first
// argument for newer. "on" maps topics to brokers.
func TestRetiredOrLost(t *testing.T) {
	type on = map[string]int32
	own := func(topics on) Change { return With{Formatted, neighbor, MetadataSnapshot(10, topics)} }
	noOwn := With{Formatted, neighbor}
	newer := func(end int64, topics on) Change { return peer(1, MetadataSnapshot(end, topics)) }
	rows{
		// The broker had t-0 when it stopped, or has recorded the deletion itself.
		{"the topic was deleted since", "a", With{own(on{"t": 0, "u": 0}), newer(11, on{"u": 0})}, retired},
		{"the partition was moved since", "a", With{own(on{"t": 0, "u": 0}), newer(50, on{"t": 1, "u": 0})}, retired},
		{"the broker itself saw the deletion", "a", With{KRaft(0), Metadata(cluster.RemoveTopicRecord(TopicID("t"))), newer(50, on{"v": 1})}, retired},

		// Node 1 has a record of every change since the broker stopped, so a deletion must be among them.
		{"no record deletes the topic", "a", With{own(on{"t": 0, "u": 0}), peer(1, withLongLog)}, stray},
		{"a record deletes the topic", "a", With{own(on{"t": 0, "u": 0}), peer(1, withLongLog, Topic("t", 0), Metadata(cluster.RemoveTopicRecord(TopicID("t"))))}, retired},
		{"the snapshot ends where the broker's copy does, and so hides no change", "a", With{noOwn, MetadataSnapshot(9, on{"t": 0, "u": 0}), peer(1, withLongLog, MetadataSnapshot(9, on{"u": 0}))}, stray},

		// The metadata doesn't match what the broker has.
		{"the cluster has begun anew, and knows none of the broker's topics", "a", With{own(on{"t": 0, "u": 0}), newer(50, on{"v": 0})}, stray},
		{"the broker's own copy never had the topic", "a", With{own(on{"u": 0}), newer(50, on{"u": 0})}, stray},
		{"the broker's own copy never assigned t-0 to it", "a", With{own(on{"t": 1, "u": 0}), newer(50, on{"t": 1, "u": 0})}, stray},

		// The broker's own copy of the metadata isn't available.
		{"the topic still exists, so the partition was moved", "a", With{noOwn, newer(50, on{"t": 1, "u": 0})}, retired},
		{"the topic is gone, and may have been deleted or lost", "a", With{noOwn, newer(50, on{"u": 0})}, "warning partition-stray"},
		{"a copy of another cluster isn't the broker's own", "a", With{noOwn, newer(50, on{"u": 0}), Disk("x", Meta("version=1 node.id=0 cluster.id=x"), MetadataSnapshot(10, on{"t": 0}))}, "warning partition-stray"},
		{"a copy of an unknown node isn't the broker's own", "a", With{noOwn, newer(50, on{"u": 0}), peer(2, MetadataSnapshot(10, on{"t": 0}), noMeta)}, "warning partition-stray"},
		{"without a high watermark, the broker has never served t-0", "a", With{noOwn, HighWatermark(None), newer(50, on{"t": 1, "u": 0})}, stray},
	}.check(t, findings)
}

// withLongLog is a metadata log that has more than 10 records, and has never had t.
var withLongLog = With{Topic("u", 0), Topic("v", 1), Topic("w", 1), Topic("x", 1), Topic("y", 1), Topic("z", 1)}

// The records in a -delete or -stray directory get a finding, whose severity says how likely it is that somebody still needs them.
func TestDirectoriesThatWereSetAside(t *testing.T) {
	deleting, setAside := Suffix(Deleting, "t-0"), Suffix(Stray, "t-0")
	installing := Suffix("."+advice.InstallationID+"-delete", "t-0")
	offsetsTwice := With{Has("z-0", "a"), Mkdir("__consumer_offsets-0" + Stray)}
	rows{
		// Startup removes a -delete directory. That is only a note if the metadata shows that the partition was moved.
		{"a deleted partition", "a", With{deleting}, "warning partition-deleting"},
		{"a deleted partition without records", "", With{deleting}, ""},
		{"another broker has the partition now", "a", With{KRaft(1), deleting}, "info partition-deleting"},
		{"another disk has the partition now", "a", With{KRaft(0), Register(0, "0", "b"), deleting, Disk("b", Formatted, Has("t-0", "a"))}, "info partition-deleting"},
		{"nobody has the partition now", "a", With{KRaft(0), deleting}, "warning partition-deleting"},
		{"without a topic id, the other broker's topic may only have the same name", "a", With{KRaft(1), noTopicID, deleting}, "warning partition-deleting"},
		{"no metadata shows that the partition was moved", "a", With{deleting, Disk("b", Meta("version=0 broker.id=0"), Has("t-0", "a"))}, "warning partition-deleting"},

		// kafsck installs a copy under a -delete name. It is an error if that has stopped, and left the broker without the partition.
		{"an installation has stopped", "a", With{installing}, "error partition-deleting"},
		{"the broker has the partition on another disk", "a", With{installing, Disk("b", Meta("version=0 broker.id=0"), Has("t-0", "a"))}, "warning partition-deleting"},
		{"the installation had copied no log", "a", With{Remove("0.log"), installing}, ""},
		{"the copy is outside a log dir", "a", With{installing, Copied}, "warning partition-deleting"},
		{"the broker has been started since", "a", With{installing, Running}, "warning partition-deleting"},

		// A -stray directory is an error if it was the only replica, or if the cluster has lost its metadata.
		{"a stray without metadata", "a", With{setAside}, "info stray-records"},
		{"a stray that other brokers have", "a", With{KRaft(0, 1), setAside}, ""},
		{"a stray that was the only replica", "a", With{KRaft(0), setAside}, "error stray-records"},
		{"a stray of a topic that may have been deleted", "a", With{withoutT, setAside}, "info stray-records"},
		{"a cluster without any topics has lost its metadata", "a", With{Formatted, Register(0, "0"), setAside}, "error stray-records"},
		{"damaged metadata doesn't prove that the cluster has no topics", "a", With{Formatted, Register(0, "0"), tornMetadata, setAside}, "info stray-records"},

		// Nobody deletes an internal topic, so a stray of one next to a new directory shows that the metadata was lost.
		{"an internal topic was only set aside", "a", With{withoutT, setAside, offsetsTwice}, "info stray-records"},
		{"an internal topic was set aside and created again", "a", With{withoutT, setAside, offsetsTwice, Mkdir("__consumer_offsets-0")}, "error stray-records"},
		{"an internal topic is only in use", "a", With{withoutT, setAside, Mkdir("__consumer_offsets-0")}, "info stray-records"},
		{"an ordinary topic was set aside and created again", "a", With{withoutT, setAside, Mkdir("u-0" + Stray)}, "info stray-records"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		ref := d.Listing.DirectoriesOf(logdir.PartitionDir{Topic: "t"})[0]
		state, err := d.Partition(open(c, ref), evidence.Known{})
		c.Must(err)
		return describe(state.Findings)
	})
}

// secondDisk is another log dir of a broker with ZooKeeper.
func secondDisk(changes ...Change) Change {
	return Disk("b", Meta("version=0 broker.id=0"), With(changes))
}

// secondKRaftDisk is another log dir that a KRaft broker has registered.
func secondKRaftDisk(changes ...Change) Change {
	return With{Register(0, "0", "b"), Disk("b", Formatted, With(changes))}
}

// Startup fails if a broker loads two directories of one partition. A directory that it sets aside for lack of a topic id is a
// duplicate too, but startup succeeds.
// The result has the log dirs ("0" and "b") of the duplicates, beginning with the one that the broker serves, or is "" for none.
func TestDuplicates(t *testing.T) {
	copied := Copy("../0/t-0", "t-0")
	rows{
		// Only directories without a suffix, on different disks of one broker, are duplicates.
		{"one disk has the partition", "a", With{secondDisk()}, ""},
		{"two disks have the partition", "a", With{secondDisk(copied)}, "0 b: startup fails"},
		{"another broker has the partition", "a", With{Broker(1, "a")}, ""},
		{"the second directory is a future replica", "a", With{secondDisk(copied, Suffix(Future, "t-0"))}, ""},
		{"both directories wait for their deletion", "a", With{Suffix(Deleting, "t-0"), secondDisk(Mkdir("t-0" + Deleting))}, ""},
		{"log.dirs has one directory twice", "a", With{Config(withZooKeeper, "0", "0/")}, ""},

		// A KRaft broker sets aside a directory without a topic id, or with that of a deleted topic.
		{"the directory in b lacks its topic id", "a", With{KRaft(0), secondKRaftDisk(copied, noTopicID)}, "0 b"},
		{"the directory in 0 lacks its topic id", "a", With{KRaft(0), secondKRaftDisk(copied), noTopicID}, "b 0"},
		{"the directory in b is of a deleted topic", "a", With{KRaft(0), secondKRaftDisk(copied, otherTopicID)}, ""},
		{"the directory in 0 is of a deleted topic", "a", With{KRaft(0), secondKRaftDisk(copied), otherTopicID}, ""},
		{"Kafka 3.6 loads both before it notices the deleted topic", "a", With{KRaft(0), secondKRaftDisk(copied, otherTopicID), Release(3, 6)}, "0 b: startup fails"},

		// No partitions are loaded from a separate metadata.log.dir.
		{"b is the metadata.log.dir", "a", With{Formatted, Disk("b", Formatted, copied), Config(onlyVoter+" metadata.log.dir=b", "0")}, ""},
		{"0 is the metadata.log.dir", "a", With{Formatted, Disk("b", Formatted, copied), Config(onlyVoter+" metadata.log.dir=0", "b")}, ""},

		// KRaft startup gives an abandoned future replica the partition's name, which fails if that exists in the same log dir.
		{"the future replica is next to the current one", "a", With{KRaft(0), Copy("t-0", "t-0"+Future)}, "0 0: startup fails"},
		{"a running broker is past that step", "a", With{KRaft(0), Copy("t-0", "t-0"+Future), Running}, ""},
		{"the future replica is on another disk", "a", With{KRaft(0), secondKRaftDisk(copied, Suffix(Future, "t-0"))}, ""},
		{"without a directory id, the future replica isn't renamed", "a", With{KRaft(0), Meta("version=1 node.id=0 cluster.id=c"), Copy("t-0", "t-0"+Future)}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		duplicates := stateOf(c, d, evidence.Known{}).Duplicates
		var disks []string
		for _, duplicate := range duplicates {
			disks = append(disks, duplicate.LogDir.Path[len(c.Root)+1:])
		}
		if duplicates.FailStartup() {
			return strings.Join(disks, " ") + ": startup fails"
		}
		return strings.Join(disks, " ")
	})
}

var otherTopicID = Write("t-0/partition.metadata", batchtest.PartitionMetadata(TopicID("old")))

// Two directories are one fault, so if both log dirs are checked, the directory that the broker serves has no finding. The result is
// whether the directory in the first log dir has one.
func TestWhichDuplicateHasTheFinding(t *testing.T) {
	copied := Copy("../0/t-0", "t-0")
	rows{
		{"there is no duplicate", "a", nil, "false"},
		{"the directory is served", "a", With{KRaft(0), secondKRaftDisk(copied, noTopicID)}, "false"},
		{"the directory is set aside", "a", With{KRaft(0), secondKRaftDisk(copied), noTopicID}, "true"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		_, exists := stateOf(c, d, evidence.Known{}).Duplicates.Finding(func(*logdir.Dir) bool { return true })
		return fmt.Sprint(exists)
	})
}

// Somebody has moved t-0 by hand from the disk b, whose checkpoint still has its log start offset 2. The broker won't find that line,
// and serves deleted records again, which is an error. The line may also be of a deleted topic, so there is no finding ("") unless other
// files confirm it.
func TestALogStartOnAnotherDisk(t *testing.T) {
	const leftBehind = "error log-start-left-behind"
	old := secondDisk(LogStart(2))
	// Only the checkpoints of b have the recovery point and the high watermark of t-0.
	lastUsedThere := With{Checkpointed(None), secondDisk(LogStart(2), neighbor, Checkpointed(2))}
	rows{
		// The leader epochs confirm the line, or the checkpoints show that the broker has last used t-0 on b.
		{"the epochs begin at that offset", "abc", With{old, Epochs(2)}, leftBehind},
		{"nothing confirms the line", "abc", With{old}, ""},
		{"the broker has last used t-0 on b", "ab", lastUsedThere, leftBehind},
		{"t-0 was last used on b, and has no epochs", "ab", With{lastUsedThere, noEpochs}, leftBehind},
		{"t-0 was last used on b, but its epochs show another start", "ab", With{lastUsedThere, Epochs(1)}, ""},
		{"t-0 was last used on b, but the line is past its end", "ab", With{lastUsedThere, On("b", LogStart(3))}, ""},

		// The line is confirmed. It matters if a stopped broker will serve t-0 from an earlier offset.
		{"this disk has the offset too", "abc", With{old, Epochs(2), LogStart(2)}, ""},
		{"the offsets 0-1 are gone, so nothing can come back", "~~c", With{old}, ""},
		{"this disk has no checkpoint", "abc", With{old, Epochs(2), Remove(LogStarts)}, leftBehind},
		{"this disk's checkpoint is damaged, which has its own finding", "abc", With{old, Epochs(2), Write(LogStarts, "x")}, ""},
		{"b has t-0 too, so the line belongs to that directory", "abc", With{secondDisk(LogStart(2), Mkdir("t-0")), Epochs(2)}, ""},
		{"a future replica serves no consumers", "abc", With{old, Epochs(2), Suffix(Future, "t-0")}, ""},
		{"a running broker writes its checkpoints again", "abc", With{old, Epochs(2), Running}, ""},
	}.check(t, findings)
}

// Recovery renames all segments after damage to .deleted, and so does a follower that truncates its log. Their records get a warning if
// the replica can't have been a follower, no finding if another replica is in sync, and otherwise a note. cutOff renames the newest
// segment that way.
func TestTruncatedSegments(t *testing.T) {
	cutOff := With{noSnapshots, Suffix(".deleted", "2.*"), Checkpointed(2)}
	outOfSync := State(cluster.Partition{Replicas: []int32{0, 1}, ISR: []int32{0}})
	rows{
		// What is known about other replicas decides the severity.
		{"the only replica", "ab|cd", With{KRaft(0), cutOff}, "warning segments-truncated"},
		{"another replica is in sync", "ab|cd", With{KRaft(0, 1), cutOff}, ""},
		{"without a node id, the replica in the metadata may be this one or another", "ab|cd", With{KRaft(0), noMeta, cutOff}, "info segments-truncated"},
		{"the other replica is out of sync", "ab|cd", With{KRaft(0, 1), outOfSync, cutOff}, "info segments-truncated"},
		{"a broker with ZooKeeper", "ab|cd", With{cutOff, Config(withZooKeeper, "0")}, "info segments-truncated"},
		{"a replication factor of 1 suggests a single broker with ZooKeeper", "ab|cd", With{cutOff, Config(withZooKeeper+" offsets.topic.replication.factor=1", "0")}, "warning segments-truncated"},

		// There must be a .log.deleted that may have records.
		{"an empty log has taken the deleted log's name", "ab|cd", With{cutOff, Write("2.log", "")}, "info segments-truncated"},
		{"the deleted log is empty", "ab|", With{cutOff}, ""},
		{"the deleted log has only zeros", "ab|", With{Zeros("2.log", 100), cutOff}, ""},
		{"the deleted log can't be read, so it may have records", "ab|", With{Zeros("2.log", 100), cutOff, Unreadable("2.log.deleted")}, "info segments-truncated"},
		{"only the deleted indexes are left", "ab|cd", With{cutOff, Remove("2.log.deleted")}, ""},
		{"the log has another suffix", "ab|cd", With{cutOff, Rename("2.log.deleted", "2.log.cleaned")}, ""},

		// Only a partition that a stopped broker will serve is checked.
		{"the broker is running", "ab|cd", With{cutOff, Running}, ""},
		{"the directory is a future replica", "ab|cd", With{cutOff, Suffix(Future, "t-0")}, ""},
	}.check(t, findings)
}

// A note reports a .deleted segment that retention may have deleted only because of a wrong time index, while its records can still be
// saved. Here the time index dates the segment to 1970, although its records are an hour old.
func TestSegmentsThatExpiredEarly(t *testing.T) {
	misdated := With{Write("0.timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: 1, Offset: 1})), Suffix(".deleted", "0.*"), Epochs(2)}
	rows{
		{"retention has believed the time index", "ab|c", misdated, "info expired-early"},
		{"the time index is right", "ab|c", With{Suffix(".deleted", "0.*"), Epochs(2)}, ""},
		{"the time index is gone", "ab|c", With{misdated, Remove("0.timeindex.deleted")}, ""},
		{"the log was empty", "ab|c", With{misdated, Empty("0.log.deleted")}, ""},
		{"the log is gone", "ab|c", With{misdated, Remove("0.log.deleted")}, ""},
		{"the cleaner has replaced the segment", "ab|c", With{misdated, Copy("0.log.deleted", "0.log"), Epochs(0)}, ""},
		{"a compacted topic has no retention", "ab|c", With{misdated, KRaft(0), compacted}, ""},
		{"a tiered topic still has the records in remote storage", "ab|c", With{misdated, KRaft(0), TopicConfig("remote.storage.enable", "true")}, ""},
		{"the broker is running", "ab|c", With{misdated, Running}, ""},
	}.check(t, findings)
}

// After a clean shutdown without a producer snapshot, a broker doesn't replay the log (UnifiedLog.rebuildProducerState), and so forgets
// its producers. That is a warning if the broker will serve the partition, and a producer may still have records in it.
func TestForgottenProducers(t *testing.T) {
	const forgotten = "warning snapshot-missing"
	rows{
		{"the first batch has a producer", "*bc", With{Stopped, noSnapshots}, forgotten},
		{"the last batch has a producer", "ab*", With{Stopped, noSnapshots}, forgotten},
		{"an older segment has a producer", "*|b", With{Stopped, noSnapshots}, forgotten},
		{"no batch has a producer", "abc", With{Stopped, noSnapshots}, ""},
		{"a snapshot is left", "*", With{Stopped}, ""},
		{"after a crash, the log is replayed", "*", With{noSnapshots}, ""},
		{"all records were purged", "**", With{Stopped, noSnapshots, LogStart(2)}, ""},
		{"all records but one were purged", "**", With{Stopped, noSnapshots, LogStart(1)}, forgotten},
		{"the directory is a future replica", "*", With{Stopped, noSnapshots, Suffix(Future, "t-0")}, ""},
		{"the directory becomes a stray, which is the only finding", "*", With{Stopped, noSnapshots, withoutT}, stray},
	}.check(t, findings)
}

// recordWithoutTime replaces a log by one record whose producer has sent no timestamp.
func recordWithoutTime(offset int64) Change {
	return Write(fmt.Sprint(offset, ".log"), batchtest.NewBatch(offset, -1, batchtest.KV("k", "v")).Encode())
}

// A placeholder is a batch without records that a repair writes. Here an earlier repair has left one as the segment at offset 1, with a
// timestamp (dated) or without (noTime). It is an error if a reader of an internal topic hangs at it, or if it leaves a closed segment
// without any timestamp. "" means no finding.
func TestPlaceholdersThatHarmABroker(t *testing.T) {
	const hangs, undated = "error coordinator-hangs", "error segment-undated"
	dated := With{Write("1.log", placeholder(1)), Empty("1.*index")}
	noTime := With{Write("1.log", evidence.Placeholder("t-0", 1, 0, -1)), Empty("1.*index")}
	transactions, uploads := Rename("t-0", "__transaction_state-0"), Rename("t-0", "__remote_log_metadata-0")
	rows{
		// Before Kafka 4, a coordinator hangs at an empty batch anywhere in the transaction log.
		{"an ordinary topic", "a|b|c", dated, ""},
		{"the transaction log", "a|b|c", With{dated, transactions}, hangs},
		{"the transaction log with Kafka 4", "a|b|c", With{dated, transactions, Release(4, 0)}, ""},
		{"the metadata rules out older releases", "a|b|c", With{dated, Formatted, MetadataVersion(22), Write("t-0/partition.metadata", "x"), transactions}, ""},
		{"a transaction log that nobody reads", "a|b|c", With{dated, Rename("t-0", "__transaction_state-0"+Stray)}, "info stray-records"},

		// The reader of __remote_log_metadata, the list of uploads, only hangs if the placeholder is the last batch.
		{"the middle of the list of uploads", "a|b|c", With{dated, uploads}, ""},
		{"the end of the list of uploads", "a|b", With{dated, uploads}, hangs},
		{"only a log without batches follows the placeholder", "a|b|", With{dated, Zeros("2.log", 100), uploads}, hangs},
		{"the placeholder is below the log start", "a|b", With{dated, uploads, Line(LogStarts, "__remote_log_metadata-0", 2)}, ""},

		// A closed segment with only an undated placeholder is an error, unless the whole log is undated, or the cleaner made the batch.
		{"a closed segment has no timestamp", "a|b|c", noTime, undated},
		{"the active segment has no timestamp", "a|b", noTime, ""},
		{"the undated batch is a producer's", "a|b|c", With{recordWithoutTime(1), noIndexes}, ""},
		{"the earlier records have no timestamp either", "a|b|c", With{noTime, recordWithoutTime(0), noIndexes}, ""},
		{"the later records have no timestamp either", "~b|c", With{noTime, recordWithoutTime(2), noIndexes}, ""},
		{"the later records have a timestamp", "~b|c", noTime, undated},
		{"the cleaner may have left the batch", "a|b|<c", noTime, ""},
		{"the cleaner hasn't reached the batch", "a|<b|c", noTime, undated},
		{"the operator rules compaction out", "a|b|<c", With{noTime, Policy(evidence.PolicyDelete)}, undated},
		{"nobody reads the directory", "a|b|c", With{noTime, Suffix(Stray, "t-0")}, "info stray-records"},
	}.check(t, findings)
}

// A partition may have been moved here from a disk that wasn't given ("true") if this log dir has been used, its checkpoints don't
// list the partition, and there is a sign of another disk.
func TestAPartitionMayComeFromAnUnseenDisk(t *testing.T) {
	unlisted := With{neighbor, Checkpointed(None)}
	rows{
		{"the metadata log isn't here, so there must be another disk", "a", With{unlisted, Formatted}, "true"},
		{"this disk has the partition's high watermark", "a", With{Formatted}, "false"},
		{"the configuration has only this disk", "a", With{unlisted, Formatted, Config(onlyBroker, "0")}, "false"},
		{"the broker has registered only this disk", "a", With{unlisted, KRaft(0)}, "false"},
		{"the broker has registered another disk", "a", With{unlisted, KRaft(0), Register(0, "0", "b")}, "true"},
		{"no broker has used this disk", "a", With{Formatted, unused}, "false"},
		{"with ZooKeeper, there is no sign of another disk", "a", With{unlisted}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(d.MayComeFromUnseenDisk(firstPartition(c, d)))
	})
}

// kafsck installs a copy of a partition under a -delete name, and renames it once it is complete. A directory that the broker itself is
// deleting never gets an error, so only an error with the code for -delete directories means that an installation has stopped.
func TestWhichFindingsAreAnUnfinishedInstallation(t *testing.T) {
	for f, want := range map[*finding.Finding]bool{
		{Code: finding.PartitionDelete, Severity: finding.Error}:   true,
		{Code: finding.PartitionDelete, Severity: finding.Warning}: false,
		{Code: finding.PartitionStray, Severity: finding.Error}:    false,
		nil: false,
	} {
		if got := evidence.IsUnfinishedInstallation(f); got != want {
			t.Errorf("%+v: got %t", f, got)
		}
	}
}

// The metadata assigns t-0 only to broker 1, so its directory on broker 0 is a stray. The finding says that startup "renames" it since
// Kafka 3.7, and "deletes" it before that release.
func TestWhatStartupDoesWithAStray(t *testing.T) {
	rows{
		{"since 3.7", "a", With{KRaft(1), Release(3, 7)}, "renames"},
		{"before 3.7", "a", With{KRaft(1), Release(3, 6)}, "deletes"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(stateOf(c, d, evidence.Known{}).Findings[0].Broker, "renames", "deletes")
	})
}

// The only controller doesn't know the topic t, so startup will set t-0 aside as a stray. The message says which offsets the directory
// holds, and the result is the phrase that it contains.
func TestWhatAStrayHolds(t *testing.T) {
	rows{
		{"the directory has two records", "ab", With{withoutT, Voters(0)}, "the offsets 0 to 1"},
		{"the directory is empty", "", With{withoutT, Voters(0)}, "no records"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(stateOf(c, d, evidence.Known{}).Findings[0].Message, "the offsets 0 to 1", "no records")
	})
}

// Retention has renamed two segments to .deleted. If a wrong time index dates a segment to 1970, it was deleted too early, which gives
// the note expired-early. One note covers all such segments, and the result is its range of offsets.
func TestOneFindingCoversAllSegmentsThatExpiredEarly(t *testing.T) {
	misdated := func(base int64) Change {
		index := batchtest.AppendTimeIndex(nil, base, batchtest.TimeEntry{Timestamp: 1, Offset: base + 1})
		return Write(fmt.Sprint(base, ".timeindex"), index)
	}
	deleted := With{Suffix(".deleted", "0.*", "2.*"), Epochs(4)}
	rows{
		{"the first segment is misdated", "ab|cd|e", With{misdated(0), deleted}, " 0-1"},
		{"the second segment is misdated", "ab|cd|e", With{misdated(2), deleted}, " 2-3"},
		{"both segments are misdated", "ab|cd|e", With{misdated(0), misdated(2), deleted}, " 0-3"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return offsetsOf(stateOf(c, d, evidence.Known{}).Findings[0])
	})
}

// A truncation has renamed the newest segment to .deleted. A repair can bring that log back, unless it is empty or belongs to a future
// replica. The result is the number of logs that it can bring back.
func TestTheLogsThatARepairCanBringBack(t *testing.T) {
	cutOff := Suffix(".deleted", "2.*")
	rows{
		{"the deleted log has records", "ab|cd", With{cutOff}, "1"},
		{"the deleted log is empty", "ab|", With{cutOff}, "0"},
		{"the deleted log is in a future replica", "ab|cd", With{cutOff, Suffix(Future, "t-0")}, "0"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(len(evidence.TruncatedLogs(firstPartition(c, d), nil)))
	})
}

// After a clean shutdown without a snapshot, a broker forgets its producers, which gives the warning snapshot-missing. Known.Unclean
// tells the check to assume a crash despite the marker. The broker would then replay the log, so there is no warning.
func TestNoProducerIsForgottenIfTheCallerAssumesACrash(t *testing.T) {
	c := Changed(t, "*", Stopped, noSnapshots)
	if got := describe(stateOf(c, firstDir(c), evidence.Known{Unclean: true}).Findings); got != "" {
		t.Errorf("got %q", got)
	}
}

// A KRaft broker has two directories of t-0. The finding says that it "serves only" the one with a topic id, that the partition
// "begins empty" if neither has one, or that renaming a future replica onto the current one fails with an exception. The result is the
// phrase that it contains.
func TestWhatStartupDoesWithDuplicates(t *testing.T) {
	copied := Copy("../0/t-0", "t-0")
	rows{
		{"one directory lacks its topic id", "a", With{KRaft(0), secondKRaftDisk(copied, noTopicID)}, "serves only"},
		{"both directories lack their topic id", "a", With{KRaft(0), noTopicID, secondKRaftDisk(copied)}, "begins empty"},
		{"a future replica is next to the current one", "a", With{KRaft(0), Copy("t-0", "t-0"+Future)}, "DirectoryNotEmptyException"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		f, _ := stateOf(c, d, evidence.Known{}).Duplicates.Finding(func(*logdir.Dir) bool { return false })
		return Phrases(f.Broker, "serves only", "begins empty", "DirectoryNotEmptyException")
	})
}
