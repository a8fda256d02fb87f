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
	tornMetadata  = Append(MetadataLog, batchtest.OneRecord(90)[:65])
)

// A KRaft broker sets a directory aside unless the metadata assigns it to that broker (LogManager.isStrayReplica).
func TestWhichDirectoriesBecomeStrays(t *testing.T) {
	rows{
		{"it is assigned", "a", With{KRaft(0)}, ""},
		{"the metadata has never had the topic", "a", withoutT, stray},
		{"it was never assigned to this broker", "a", With{KRaft(1)}, stray},
		{"the topic has no such partition", "a", With{KRaft(0), Rename("t-0", "t-1")}, stray},
		{"an earlier startup has set that one aside", "a", With{KRaft(0), Rename("t-0", "t-1"+Stray)}, "info stray-records"},
		{"the topic was deleted", "a", With{KRaft(0), Metadata(cluster.RemoveTopicRecord(TopicID("t")))}, retired},
		{"it was reassigned", "a", With{KRaft(0), Reassign(1)}, retired},
		{"the broker is running", "a", With{withoutT, Running}, ""},
		{"the broker's id is unknown", "a", With{withoutT, Remove("meta.properties")}, ""},
		{"it has no records", "", withoutT, ""},
		{"it has no records, but the only controller has forgotten it", "", With{withoutT, Voters(0)}, stray},
		{"it has no records, and was deleted", "", With{KRaft(0), Voters(0), Metadata(cluster.RemoveTopicRecord(TopicID("t")))}, ""},
		{"it has no records, and is assigned", "", With{KRaft(0), Voters(0)}, ""},
		{"it has neither records nor a topic id", "", With{withoutT, Voters(0), noTopicID}, ""},
		{"it has no records, and is a future replica", "", With{withoutT, Voters(0), Suffix(Future, "t-0")}, ""},

		{"it has no topic id", "a", With{KRaft(0), noTopicID}, stray},
		{"it has no topic id, before Kafka 3.7", "a", With{KRaft(0), noTopicID, Release(3, 6)}, ""},
		{"it has no topic id, with ZooKeeper", "a", With{noTopicID}, ""},
		{"its topic id is damaged", "a", With{withoutT, Write("t-0/partition.metadata", "x")}, ""},
		{"a migration may have been reverted", "a", With{withoutT, Meta("version=0 broker.id=0 cluster.id=c")}, "warning partition-stray"},
		{"the configuration shows that it was", "a", With{withoutT, Meta("version=0 broker.id=0 cluster.id=c"), Config(withZooKeeper, "0")}, ""},
		{"another node's metadata may be of a reverted one", "a", With{Meta("version=0 broker.id=0 cluster.id=c"), Broker(1, "a", KRaft(1))}, "warning partition-stray"},

		{"the metadata is damaged", "a", With{withoutT, Voters(0, 1, 2), tornMetadata}, ""},
		{"the only controller truncates that damage", "a", With{withoutT, Voters(0), tornMetadata}, stray},
		{"its metadata goes on after the damage", "a", With{withoutT, Voters(0), CorruptMetadata(1)}, ""},
		{"its snapshot is damaged", "a", With{withoutT, Voters(0), MetadataSnapshot(1, nil), Empty(MetadataDir + "/*.checkpoint")}, ""},
		{"only quorum-state is damaged", "a", With{withoutT, Write(QuorumState, "x")}, stray},
		{"the only controller was formatted again", "a", With{blankMetadata, Config(onlyVoter, "0")}, stray},
		{"one of three controllers was", "a", With{blankMetadata, Config(oneOfThree, "0")}, ""},
		{"a node without known peers was", "a", With{blankMetadata}, stray},
		{"a new disk may have peers", "a", With{blankMetadata, Remove(RecoveryPoints, HighWatermarks)}, ""},
		{"only the metadata log is on a new disk", "a", With{Formatted, Disk("b", blankMetadata)}, ""},
		{"only the partition is on a new disk", "a", With{Formatted, unused, Disk("b", blankMetadata, Stopped)}, ""},
		{"the node has run on both disks", "a", With{Formatted, Disk("b", blankMetadata, Stopped)}, stray},
		{"all three controllers were", "a", With{blankMetadata, Config(oneOfThree, "0"), Broker(1, "a", blankMetadata)}, stray},
		{"a broker's copy lacks its registration", "a", With{Formatted, Topic("u", 0), Voters(9)}, ""},
		{"a broker's copy has its registration", "a", With{withoutT, Voters(9)}, stray},
		{"another node confirms that copy", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Topic("u", 0))}, stray},
		{"a node of another cluster doesn't", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Topic("u", 0), Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"an older copy doesn't", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Metadata())}, ""},
		{"a damaged copy doesn't", "a", With{Formatted, Topic("u", 0), Voters(9), peer(1, Topic("u", 0), Topic("v", 0), tornMetadata)}, ""},

		{"it has the id of another topic", "a", With{KRaft(0), Rename("t-0", "u-0")}, "error topic-id-mismatch"},
		{"a running broker has accepted that", "a", With{KRaft(0), Rename("t-0", "u-0"), Running}, ""},
		{"no broker loads that copy", "a", With{KRaft(0), Rename("t-0", "u-0"), Remove("meta.properties")}, ""},
		{"it is a future replica with that id", "a", With{KRaft(0), Rename("t-0", "u-0"+Future)}, ""},
	}.check(t, findings)
}

// Broker 0 has t-0 and u-0. A snapshot of another node, which has no records of changes, doesn't assign t-0 to it.
// t-0 is retired if the cluster has deleted or moved it, and a stray if that can't be so. "on" maps topics to their brokers.
func TestRetiredOrLost(t *testing.T) {
	type on = map[string]int32
	own := func(topics on) Change { return With{Formatted, neighbor, MetadataSnapshot(10, topics)} }
	noOwn := With{Formatted, neighbor}
	newer := func(end int64, topics on) Change { return peer(1, MetadataSnapshot(end, topics)) }
	rows{
		{"it was deleted", "a", With{own(on{"t": 0, "u": 0}), newer(11, on{"u": 0})}, retired},
		{"it was moved", "a", With{own(on{"t": 0, "u": 0}), newer(50, on{"t": 1, "u": 0})}, retired},
		{"the broker itself saw the deletion", "a", With{KRaft(0), Metadata(cluster.RemoveTopicRecord(TopicID("t"))), newer(50, on{"v": 1})}, retired},
		{"the other node has a record of every change", "a", With{own(on{"t": 0, "u": 0}), peer(1, withLongLog)}, stray},
		{"one of those records deletes it", "a", With{own(on{"t": 0, "u": 0}), peer(1, withLongLog, Topic("t", 0), Metadata(cluster.RemoveTopicRecord(TopicID("t"))))}, retired},
		{"its snapshot ends where the broker's copy does", "a", With{noOwn, MetadataSnapshot(9, on{"t": 0, "u": 0}), peer(1, withLongLog, MetadataSnapshot(9, on{"u": 0}))}, stray},
		{"the cluster has begun anew", "a", With{own(on{"t": 0, "u": 0}), newer(50, on{"v": 0})}, stray},
		{"the broker never had the topic", "a", With{own(on{"u": 0}), newer(50, on{"u": 0})}, stray},
		{"the broker never had the replica", "a", With{own(on{"t": 1, "u": 0}), newer(50, on{"t": 1, "u": 0})}, stray},
		{"it was moved, without the broker's own copy", "a", With{noOwn, newer(50, on{"t": 1, "u": 0})}, retired},
		{"it is gone, without the broker's own copy", "a", With{noOwn, newer(50, on{"u": 0})}, "warning partition-stray"},
		{"a copy of another cluster isn't the broker's own", "a", With{noOwn, newer(50, on{"u": 0}), Disk("x", Meta("version=1 node.id=0 cluster.id=x"), MetadataSnapshot(10, on{"t": 0}))}, "warning partition-stray"},
		{"nor is a copy of an unknown node", "a", With{noOwn, newer(50, on{"u": 0}), peer(2, MetadataSnapshot(10, on{"t": 0}), noMeta)}, "warning partition-stray"},
		{"the broker has never served it", "a", With{noOwn, HighWatermark(None), newer(50, on{"t": 1, "u": 0})}, stray},
	}.check(t, findings)
}

// withLongLog is a metadata log that has more than 10 records, and has never had t.
var withLongLog = With{Topic("u", 0), Topic("v", 1), Topic("w", 1), Topic("x", 1), Topic("y", 1), Topic("z", 1)}

func TestDirectoriesThatWereSetAside(t *testing.T) {
	deleting, setAside := Suffix(Deleting, "t-0"), Suffix(Stray, "t-0")
	installing := Suffix("."+advice.InstallationID+"-delete", "t-0")
	offsetsTwice := With{Has("z-0", "a"), Mkdir("__consumer_offsets-0" + Stray)}
	rows{
		{"a deleted partition", "a", With{deleting}, "warning partition-deleting"},
		{"a deleted partition without records", "", With{deleting}, ""},
		{"another broker has it now", "a", With{KRaft(1), deleting}, "info partition-deleting"},
		{"another disk has it now", "a", With{KRaft(0), Register(0, "0", "b"), deleting, Disk("b", Formatted, Has("t-0", "a"))}, "info partition-deleting"},
		{"nobody has it now", "a", With{KRaft(0), deleting}, "warning partition-deleting"},
		{"only its name shows the topic", "a", With{KRaft(1), noTopicID, deleting}, "warning partition-deleting"},
		{"no metadata shows that it was moved", "a", With{deleting, Disk("b", Meta("version=0 broker.id=0"), Has("t-0", "a"))}, "warning partition-deleting"},

		{"an installation has stopped", "a", With{installing}, "error partition-deleting"},
		{"it has left the broker its partition", "a", With{installing, Disk("b", Meta("version=0 broker.id=0"), Has("t-0", "a"))}, "warning partition-deleting"},
		{"it had copied no log", "a", With{Remove("0.log"), installing}, ""},
		{"it is outside a log dir", "a", With{installing, Copied}, "warning partition-deleting"},
		{"the broker has been started since", "a", With{installing, Running}, "warning partition-deleting"},

		{"a stray without metadata", "a", With{setAside}, "info stray-records"},
		{"a stray that other brokers have", "a", With{KRaft(0, 1), setAside}, ""},
		{"a stray that was the only replica", "a", With{KRaft(0), setAside}, "error stray-records"},
		{"a stray of a topic that may have been deleted", "a", With{withoutT, setAside}, "info stray-records"},
		{"a stray in a cluster without topics", "a", With{Formatted, Register(0, "0"), setAside}, "error stray-records"},
		{"that metadata is damaged", "a", With{Formatted, Register(0, "0"), tornMetadata, setAside}, "info stray-records"},
		{"an internal topic was set aside", "a", With{withoutT, setAside, offsetsTwice}, "info stray-records"},
		{"an internal topic was created again", "a", With{withoutT, setAside, offsetsTwice, Mkdir("__consumer_offsets-0")}, "error stray-records"},
		{"an internal topic is only in use", "a", With{withoutT, setAside, Mkdir("__consumer_offsets-0")}, "info stray-records"},
		{"another topic was created again", "a", With{withoutT, setAside, Mkdir("u-0" + Stray)}, "info stray-records"},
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

// The result has the log dirs of the directories, with the one that the broker serves first.
func TestDuplicates(t *testing.T) {
	copied := Copy("../0/t-0", "t-0")
	rows{
		{"one directory", "a", With{secondDisk()}, ""},
		{"two disks have it", "a", With{secondDisk(copied)}, "0 b: startup fails"},
		{"another broker has it", "a", With{Broker(1, "a")}, ""},
		{"the other is a future replica", "a", With{secondDisk(copied, Suffix(Future, "t-0"))}, ""},
		{"both wait for their deletion", "a", With{Suffix(Deleting, "t-0"), secondDisk(Mkdir("t-0" + Deleting))}, ""},
		{"log.dirs has one directory twice", "a", With{Config(withZooKeeper, "0", "0/")}, ""},
		{"the other lacks its topic id", "a", With{KRaft(0), secondKRaftDisk(copied, noTopicID)}, "0 b"},
		{"this one lacks its topic id", "a", With{KRaft(0), secondKRaftDisk(copied), noTopicID}, "b 0"},
		{"the cluster has deleted the other's topic", "a", With{KRaft(0), secondKRaftDisk(copied, otherTopicID)}, ""},
		{"the cluster has deleted this one's topic", "a", With{KRaft(0), secondKRaftDisk(copied), otherTopicID}, ""},
		{"Kafka 3.6 loads both before it knows that", "a", With{KRaft(0), secondKRaftDisk(copied, otherTopicID), Release(3, 6)}, "0 b: startup fails"},
		{"the other is in metadata.log.dir", "a", With{Formatted, Disk("b", Formatted, copied), Config(onlyVoter+" metadata.log.dir=b", "0")}, ""},
		{"this one is in metadata.log.dir", "a", With{Formatted, Disk("b", Formatted, copied), Config(onlyVoter+" metadata.log.dir=0", "b")}, ""},
		{"KRaft renames a future replica beside it", "a", With{KRaft(0), Copy("t-0", "t-0"+Future)}, "0 0: startup fails"},
		{"a running broker is past that", "a", With{KRaft(0), Copy("t-0", "t-0"+Future), Running}, ""},
		{"the future replica is on another disk", "a", With{KRaft(0), secondKRaftDisk(copied, Suffix(Future, "t-0"))}, ""},
		{"the log dir has no directory id", "a", With{KRaft(0), Meta("version=1 node.id=0 cluster.id=c"), Copy("t-0", "t-0"+Future)}, ""},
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

// The other log dir is checked too, and two directories are one fault.
func TestWhichDuplicateHasTheFinding(t *testing.T) {
	copied := Copy("../0/t-0", "t-0")
	rows{
		{"there is no other", "a", nil, "false"},
		{"the one that is served", "a", With{KRaft(0), secondKRaftDisk(copied, noTopicID)}, "false"},
		{"the one that is set aside", "a", With{KRaft(0), secondKRaftDisk(copied), noTopicID}, "true"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		_, exists := stateOf(c, d, evidence.Known{}).Duplicates.Finding(func(*logdir.Dir) bool { return true })
		return fmt.Sprint(exists)
	})
}

// Somebody has moved t-0 from the disk b, whose checkpoint still has its log start offset 2.
func TestALogStartOnAnotherDisk(t *testing.T) {
	const leftBehind = "error log-start-left-behind"
	old := secondDisk(LogStart(2))
	lastUsedThere := With{Checkpointed(None), secondDisk(LogStart(2), neighbor, Checkpointed(2))}
	rows{
		{"its epochs confirm that offset", "abc", With{old, Epochs(2)}, leftBehind},
		{"the line may be of a deleted topic", "abc", With{old}, ""},
		{"the broker has last used it there", "ab", lastUsedThere, leftBehind},
		{"its epochs were left there too", "ab", With{lastUsedThere, noEpochs}, leftBehind},
		{"its epochs show another start", "ab", With{lastUsedThere, Epochs(1)}, ""},
		{"the offset is past its end", "ab", With{lastUsedThere, On("b", LogStart(3))}, ""},
		{"this disk has the offset too", "abc", With{old, Epochs(2), LogStart(2)}, ""},
		{"the log begins there anyway", "~~c", With{old}, ""},
		{"this disk has no checkpoint", "abc", With{old, Epochs(2), Remove(LogStarts)}, leftBehind},
		{"this disk's checkpoint is damaged", "abc", With{old, Epochs(2), Write(LogStarts, "x")}, ""},
		{"the other disk has the partition too", "abc", With{secondDisk(LogStart(2), Mkdir("t-0")), Epochs(2)}, ""},
		{"it is a future replica", "abc", With{old, Epochs(2), Suffix(Future, "t-0")}, ""},
		{"the broker is running", "abc", With{old, Epochs(2), Running}, ""},
	}.check(t, findings)
}

// Recovery renames all segments after damage to .deleted, and so does a follower that truncates its log.
func TestTruncatedSegments(t *testing.T) {
	cutOff := With{noSnapshots, Suffix(".deleted", "2.*"), Checkpointed(2)}
	outOfSync := State(cluster.Partition{Replicas: []int32{0, 1}, ISR: []int32{0}})
	rows{
		{"the only replica", "ab|cd", With{KRaft(0), cutOff}, "warning segments-truncated"},
		{"another replica is in sync", "ab|cd", With{KRaft(0, 1), cutOff}, ""},
		{"that replica may be this one", "ab|cd", With{KRaft(0), noMeta, cutOff}, "info segments-truncated"},
		{"the other replica is out of sync", "ab|cd", With{KRaft(0, 1), outOfSync, cutOff}, "info segments-truncated"},
		{"a broker with ZooKeeper", "ab|cd", With{cutOff, Config(withZooKeeper, "0")}, "info segments-truncated"},
		{"a single broker with ZooKeeper", "ab|cd", With{cutOff, Config(withZooKeeper+" offsets.topic.replication.factor=1", "0")}, "warning segments-truncated"},
		{"an empty log has taken its name", "ab|cd", With{cutOff, Write("2.log", "")}, "info segments-truncated"},
		{"it was empty", "ab|", With{cutOff}, ""},
		{"it has only zeros", "ab|", With{Zeros("2.log", 100), cutOff}, ""},
		{"it can't be read", "ab|", With{Zeros("2.log", 100), cutOff, Unreadable("2.log.deleted")}, "info segments-truncated"},
		{"only its indexes are left", "ab|cd", With{cutOff, Remove("2.log.deleted")}, ""},
		{"it has another suffix", "ab|cd", With{cutOff, Rename("2.log.deleted", "2.log.cleaned")}, ""},
		{"the broker is running", "ab|cd", With{cutOff, Running}, ""},
		{"it is a future replica", "ab|cd", With{cutOff, Suffix(Future, "t-0")}, ""},
	}.check(t, findings)
}

// The time index of the deleted segment dates it to 1970, although its records are an hour old.
func TestSegmentsThatExpiredEarly(t *testing.T) {
	misdated := With{Write("0.timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: 1, Offset: 1})), Suffix(".deleted", "0.*"), Epochs(2)}
	rows{
		{"retention has believed it", "ab|c", misdated, "info expired-early"},
		{"the time index is right", "ab|c", With{Suffix(".deleted", "0.*"), Epochs(2)}, ""},
		{"the time index is gone", "ab|c", With{misdated, Remove("0.timeindex.deleted")}, ""},
		{"the log was empty", "ab|c", With{misdated, Empty("0.log.deleted")}, ""},
		{"the log is gone", "ab|c", With{misdated, Remove("0.log.deleted")}, ""},
		{"the cleaner has replaced the segment", "ab|c", With{misdated, Copy("0.log.deleted", "0.log"), Epochs(0)}, ""},
		{"no retention applies", "ab|c", With{misdated, KRaft(0), compacted}, ""},
		{"the topic is tiered", "ab|c", With{misdated, KRaft(0), TopicConfig("remote.storage.enable", "true")}, ""},
		{"the broker is running", "ab|c", With{misdated, Running}, ""},
	}.check(t, findings)
}

// After a clean shutdown without a snapshot, a broker doesn't replay the log (UnifiedLog.rebuildProducerState).
func TestForgottenProducers(t *testing.T) {
	const forgotten = "warning snapshot-missing"
	rows{
		{"the first batch has a producer", "*bc", With{Stopped, noSnapshots}, forgotten},
		{"the last batch has one", "ab*", With{Stopped, noSnapshots}, forgotten},
		{"an older segment has one", "*|b", With{Stopped, noSnapshots}, forgotten},
		{"no batch has one", "abc", With{Stopped, noSnapshots}, ""},
		{"a snapshot is left", "*", With{Stopped}, ""},
		{"after a crash, the log is replayed", "*", With{noSnapshots}, ""},
		{"all records were purged", "**", With{Stopped, noSnapshots, LogStart(2)}, ""},
		{"all records but one were purged", "**", With{Stopped, noSnapshots, LogStart(1)}, forgotten},
		{"it is a future replica", "*", With{Stopped, noSnapshots, Suffix(Future, "t-0")}, ""},
		{"it becomes a stray", "*", With{Stopped, noSnapshots, withoutT}, stray},
	}.check(t, findings)
}

// recordWithoutTime replaces a log by one record whose producer has sent no timestamp.
func recordWithoutTime(offset int64) Change {
	return Write(fmt.Sprint(offset, ".log"), batchtest.NewBatch(offset, -1, batchtest.KV("k", "v")).Encode())
}

// An earlier repair has written placeholders without records, and without timestamps.
func TestPlaceholdersThatHarmABroker(t *testing.T) {
	const hangs, undated = "error coordinator-hangs", "error segment-undated"
	dated := With{Write("1.log", placeholder(1)), Empty("1.*index")}
	noTime := With{Write("1.log", evidence.Placeholder("t-0", 1, 0, -1)), Empty("1.*index")}
	transactions, uploads := Rename("t-0", "__transaction_state-0"), Rename("t-0", "__remote_log_metadata-0")
	rows{
		{"an ordinary topic", "a|b|c", dated, ""},
		{"the transaction log", "a|b|c", With{dated, transactions}, hangs},
		{"the transaction log with Kafka 4", "a|b|c", With{dated, transactions, Release(4, 0)}, ""},
		{"the metadata rules out older releases", "a|b|c", With{dated, Formatted, MetadataVersion(22), Write("t-0/partition.metadata", "x"), transactions}, ""},
		{"a transaction log that nobody reads", "a|b|c", With{dated, Rename("t-0", "__transaction_state-0"+Stray)}, "info stray-records"},
		{"the middle of the list of uploads", "a|b|c", With{dated, uploads}, ""},
		{"the end of the list of uploads", "a|b", With{dated, uploads}, hangs},
		{"a log without batches follows", "a|b|", With{dated, Zeros("2.log", 100), uploads}, hangs},
		{"that end was deleted", "a|b", With{dated, uploads, Line(LogStarts, "__remote_log_metadata-0", 2)}, ""},

		{"a closed segment has no timestamp", "a|b|c", noTime, undated},
		{"the active segment has none", "a|b", noTime, ""},
		{"the batch is a producer's", "a|b|c", With{recordWithoutTime(1), noIndexes}, ""},
		{"the earlier records have none either", "a|b|c", With{noTime, recordWithoutTime(0), noIndexes}, ""},
		{"the later records have none either", "~b|c", With{noTime, recordWithoutTime(2), noIndexes}, ""},
		{"the later records have one", "~b|c", noTime, undated},
		{"the cleaner may have left that batch", "a|b|<c", noTime, ""},
		{"the cleaner hasn't reached it", "a|<b|c", noTime, undated},
		{"the operator rules compaction out", "a|b|<c", With{noTime, Policy(evidence.PolicyDelete)}, undated},
		{"nobody reads the directory", "a|b|c", With{noTime, Suffix(Stray, "t-0")}, "info stray-records"},
	}.check(t, findings)
}

func TestAPartitionMayComeFromAnUnseenDisk(t *testing.T) {
	unlisted := With{neighbor, Checkpointed(None)}
	rows{
		{"the metadata log is on another disk", "a", With{unlisted, Formatted}, "true"},
		{"this disk has its high watermark", "a", With{Formatted}, "false"},
		{"the configuration has only this disk", "a", With{unlisted, Formatted, Config(onlyBroker, "0")}, "false"},
		{"the broker has registered only this disk", "a", With{unlisted, KRaft(0)}, "false"},
		{"it has registered another one", "a", With{unlisted, KRaft(0), Register(0, "0", "b")}, "true"},
		{"no broker has used this disk", "a", With{Formatted, unused}, "false"},
		{"with ZooKeeper", "a", With{unlisted}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(d.MayComeFromUnseenDisk(firstPartition(c, d)))
	})
}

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

func TestWhatStartupDoesWithAStray(t *testing.T) {
	rows{
		{"since 3.7", "a", With{KRaft(1), Release(3, 7)}, "renames"},
		{"before 3.7", "a", With{KRaft(1), Release(3, 6)}, "deletes"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(stateOf(c, d, evidence.Known{}).Findings[0].Broker, "renames", "deletes")
	})
}

func TestWhatAStrayHolds(t *testing.T) {
	rows{
		{"records", "ab", With{withoutT, Voters(0)}, "the offsets 0 to 1"},
		{"none", "", With{withoutT, Voters(0)}, "no records"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(stateOf(c, d, evidence.Known{}).Findings[0].Message, "the offsets 0 to 1", "no records")
	})
}

// The time indexes of the deleted segments date them to 1970.
func TestOneFindingCoversAllSegmentsThatExpiredEarly(t *testing.T) {
	misdated := func(base int64) Change {
		index := batchtest.AppendTimeIndex(nil, base, batchtest.TimeEntry{Timestamp: 1, Offset: base + 1})
		return Write(fmt.Sprint(base, ".timeindex"), index)
	}
	deleted := With{Suffix(".deleted", "0.*", "2.*"), Epochs(4)}
	rows{
		{"the first", "ab|cd|e", With{misdated(0), deleted}, " 0-1"},
		{"the second", "ab|cd|e", With{misdated(2), deleted}, " 2-3"},
		{"both", "ab|cd|e", With{misdated(0), misdated(2), deleted}, " 0-3"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return offsetsOf(stateOf(c, d, evidence.Known{}).Findings[0])
	})
}

func TestTheLogsThatARepairCanBringBack(t *testing.T) {
	cutOff := Suffix(".deleted", "2.*")
	rows{
		{"it has records", "ab|cd", With{cutOff}, "1"},
		{"it is empty", "ab|", With{cutOff}, "0"},
		{"it is in a future replica", "ab|cd", With{cutOff, Suffix(Future, "t-0")}, "0"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(len(evidence.TruncatedLogs(firstPartition(c, d), nil)))
	})
}

// The broker replays the log after a crash, whatever the clean-shutdown marker says.
func TestNoProducerIsForgottenIfTheCallerAssumesACrash(t *testing.T) {
	c := Changed(t, "*", Stopped, noSnapshots)
	if got := describe(stateOf(c, firstDir(c), evidence.Known{Unclean: true}).Findings); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestWhatStartupDoesWithDuplicates(t *testing.T) {
	copied := Copy("../0/t-0", "t-0")
	rows{
		{"one lacks its topic id", "a", With{KRaft(0), secondKRaftDisk(copied, noTopicID)}, "serves only"},
		{"both lack it", "a", With{KRaft(0), noTopicID, secondKRaftDisk(copied)}, "begins empty"},
		{"a future replica is beside it", "a", With{KRaft(0), Copy("t-0", "t-0"+Future)}, "DirectoryNotEmptyException"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		f, _ := stateOf(c, d, evidence.Known{}).Duplicates.Finding(func(*logdir.Dir) bool { return false })
		return Phrases(f.Broker, "serves only", "begins empty", "DirectoryNotEmptyException")
	})
}
