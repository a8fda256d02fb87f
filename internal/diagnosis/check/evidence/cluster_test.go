package evidence_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A log dir is checked against the newest copy of its cluster's metadata log. The result is the log dir that has this copy: "0" is
// the checked one, "1" another node's, and "b" a second disk. "" means that no copy fits.
func TestWhichMetadataDescribesALogDir(t *testing.T) {
	longer := With{Topic("t", 0), Topic("u", 0)} // the offsets 0 to 4, whereas KRaft writes 0 to 3
	newDisk := With{Formatted, Disk("b", KRaft(0))}
	rows{
		// The highest epoch wins, and then the highest offset. Against an intact copy, a damaged one only counts up to its damage.
		{"the log dir has the only copy", "a", With{KRaft(0)}, "0"},
		{"another node's copy is longer", "a", With{KRaft(0), peer(1, longer)}, "1"},
		{"another node's copy is equally long", "a", With{KRaft(0), peer(1, KRaft(0))}, "0"},
		{"the other copy is a snapshot of an older epoch", "a", With{Formatted, Metadata(), peer(1, MetadataSnapshot(0, map[string]int32{"t": 0}))}, "0"},
		{"the longer copy is intact no further than the log dir's own", "a", With{KRaft(0), peer(1, longer, Topic("v", 0), CorruptMetadata(4))}, "0"},
		{"the longer copy is intact further than the log dir's own", "a", With{KRaft(0), peer(1, longer, Topic("v", 0), CorruptMetadata(5))}, "1"},
		{"an intact copy wins a tie with the log dir's damaged one", "a", With{KRaft(0), Topic("u", 0), CorruptMetadata(4), peer(1, KRaft(0))}, "1"},
		{"the log dir's damaged copy is intact past the end of the other", "a", With{KRaft(0), Topic("u", 0), CorruptMetadata(5), peer(1, KRaft(0))}, "0"},
		{"both copies are damaged, and the other is longer", "a", With{KRaft(0), tornMetadata, peer(1, longer, Topic("v", 0), CorruptMetadata(2))}, "1"},
		{"both copies are damaged, and the log dir's own is longer", "a", With{KRaft(0), Topic("u", 0), CorruptMetadata(1), peer(1, KRaft(0), tornMetadata)}, "0"},

		// Another node's copy must have the same cluster id. If it has registered the broker with disks, it must know this disk.
		{"the copy is of another cluster", "a", With{Formatted, peer(1, longer, Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"the copy has registered this disk", "a", With{Formatted, peer(1, Register(0, "0"))}, "1"},
		{"the copy has registered the broker without disks", "a", With{Formatted, peer(1, Register(0))}, "1"},
		{"the copy has only registered another disk", "a", With{Formatted, peer(1, Register(0, "x"))}, ""},
		{"the copy knows this failed disk from a partition", "a", With{Formatted, peer(1, Register(0, "x"), Topic("t", 0), OnDisk("t", "0"))}, "1"},
		{"the copy only has a partition on another disk", "a", With{Formatted, peer(1, Register(0, "x"), Topic("t", 0), OnDisk("t", "x"))}, ""},
		{"a log dir without a directory id can't contradict the copy", "a", With{Meta("version=1 node.id=0 cluster.id=c"), peer(1, Register(0, "x"))}, "1"},
		{"a log dir without a cluster id can't contradict the copy", "a", With{peer(1, Metadata())}, "1"},
		{"a log dir without meta.properties can't contradict the copy", "a", With{noMeta, peer(1, Metadata())}, "1"},
		{"the log dir's own copy always fits", "a", With{Formatted, Register(0, "x")}, "0"},
		{"a copy that the operator has named always fits", "a", With{Formatted, peer(1, Register(0, "x"), namedMetadata, Withheld)}, "1"},

		// A copy without a cluster id must know a topic id of the log dir, if that has any.
		{"the copy knows a topic id of the log dir", "a", With{Formatted, peer(1, Topic("t", 0), noMeta)}, "1"},
		{"the copy only knows another topic", "a", With{Formatted, peer(1, Topic("u", 0), noMeta)}, ""},
		{"the copy knows the topic's name with another id", "a", With{Formatted, otherTopicID, peer(1, Topic("t", 0), noMeta)}, ""},
		{"the log dir has no topic ids either", "a", With{Formatted, noTopicID, peer(1, Topic("u", 0), noMeta)}, "1"},

		// No copy has registered a new disk yet. A moved partition or log.dirs must tie it to the cluster.
		{"a partition was moved to a new disk", "a", newDisk, "b"},
		{"the move has brought no topic id", "a", With{newDisk, noTopicID}, "b"},
		{"the new disk has another topic of that name", "a", With{newDisk, otherTopicID}, ""},
		{"the new disk is empty", "a", With{newDisk, gone}, ""},
		{"log.dirs ties the empty disk to the broker", "a", With{newDisk, gone, Config(onlyVoter, "b", "0")}, "b"},
		{"the disk in log.dirs is another node's", "a", With{Formatted, gone, peer(1, Register(0, "x")), Config(onlyVoter, "0", "1")}, ""},
		{"a newly formatted disk in log.dirs prefers a copy that has records", "a", With{blankMetadata, unused, peer(1, Register(0, "old")), Config(oneOfThree, "0")}, "1"},
		{"without a configuration, that disk keeps its own blank copy", "a", With{blankMetadata, unused, peer(1, Register(0, "old"))}, "0"},
		{"a disk on which a broker has run keeps its own blank copy", "a", With{blankMetadata, peer(1, Register(0, "old")), Config(oneOfThree, "0")}, "0"},

		// Two nodes of one cluster never share an id.
		{"the longer copy is of another node with the same id", "a", With{Formatted, Metadata(), Disk("b", Formatted, longer)}, "0"},
		{"the operator has named that node's copy", "a", With{Formatted, Metadata(), Disk("b", Formatted, longer, namedMetadata)}, "b"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		if d.Cluster == nil {
			return ""
		}
		return filepath.Base(filepath.Dir(d.Cluster.Path))
	})
}

// namedMetadata is --metadata.
var namedMetadata = Do(func(c *Cluster) { c.Options.Metadata = c.Path(".") })

// The picture is the metadata log. It is never compacted, so any offset that no snapshot covers must be there. "gap 2-3" is missing
// before or between its segments, "lost 2-2" at its end, and "" means that nothing is missing.
func TestWhatAMetadataLogLacks(t *testing.T) {
	metadata := With{Formatted, Rename("t-0", MetadataDir), Checkpointed(None)}
	snapshot := func(end int64) Change { return With{metadata, MetadataSnapshot(end, nil)} }
	rows{
		{"nothing is missing", "ab|cd", metadata, ""},
		{"a segment in the middle is missing", "ab..|ef", metadata, "gap 2-3"},
		{"the first segment is missing", "~~cd", metadata, "gap 0-1"},
		{"a snapshot has replaced the first segment", "~~cd", With{snapshot(2)}, ""},
		{"a snapshot has replaced only a part of the first segment", "~~cd", With{snapshot(1)}, "gap 1-1"},
		{"the first log is empty", "..|cd", metadata, "gap 0-1"},
		{"a snapshot covers the empty log", "..|cd", With{snapshot(2)}, ""},
		{"all logs are empty", "", metadata, ""},
		{"an index is past the end", "abc", With{Cut(2), noSnapshots, metadata}, "lost 2-2"},
		{"a snapshot covers that end", "abc", With{Cut(2), noSnapshots, snapshot(3)}, ""},
		{"a snapshot covers only a part of that end", "abcd", With{Cut(2), noSnapshots, snapshot(3)}, "lost 3-3"},
		{"an epoch is past the end", "ab", With{Epochs(0, 3), metadata}, "lost 2-2"},
		{"a running node has lost its newest log", "ab|", With{Remove("2.log"), metadata, Running}, "lost 2-2"},
		{"a stopped node loses no record with an empty log", "ab|", With{Remove("2.log"), metadata}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		ref, _ := d.Listing.Ref(logdir.MetadataTopic, 0)
		state, err := d.Partition(open(c, ref), evidence.Known{Doubts: true})
		c.Must(err)
		text := describe(state.Findings)
		for _, gap := range state.MetadataGaps {
			text += "gap" + offsetsOf(gap)
		}
		return text
	})
}

// A controller without quorum-state exits if another voter names it as the leader (KafkaRaftClient.maybeTransition), so the missing file
// is then an error. Node 0 is one of three voters, and lacks that file. Voters writes a quorum-state whose leader is the first id.
func TestAControllerThatHasForgottenItsLeadership(t *testing.T) {
	forgetful := With{KRaft(0), Config(oneOfThree, "0")}
	laterEpoch := Append(MetadataLog, batchtest.NewBatch(4, 1, batchtest.Record{Value: []byte{1, 20, 0, 0}}).WithEpoch(2).Encode())
	rows{
		{"another voter names node 0 as the leader", "a", With{forgetful, peer(1, Metadata(), Voters(0, 1, 2))}, "error quorum-state-malformed"},
		{"that voter names another leader", "a", With{forgetful, peer(1, Metadata(), Voters(2, 1, 0))}, ""},
		{"that voter has no quorum-state either", "a", With{forgetful, peer(1, Metadata())}, ""},
		{"that node is of another cluster", "a", With{forgetful, peer(1, Metadata(), Voters(0, 1, 2), Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"the log has a later epoch than that voter remembers", "a", With{forgetful, laterEpoch, peer(1, Metadata(), Voters(0, 1, 2))}, ""},
		{"node 0 has its quorum-state", "a", With{forgetful, Voters(0, 1, 2), peer(1, Metadata(), Voters(0, 1, 2))}, ""},
		{"a damaged file has its own finding", "a", With{forgetful, Write(QuorumState, "x"), peer(1, Metadata(), Voters(0, 1, 2))}, ""},
		{"a copy without a node id is no voter", "a", With{forgetful, peer(1, Topic("t", 0), Voters(0, 1, 2), noMeta)}, ""},
		{"node 0 is already running", "a", With{forgetful, peer(1, Metadata(), Voters(0, 1, 2)), Running}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		ref, _ := d.Listing.Ref(logdir.MetadataTopic, 0)
		state, err := d.Partition(open(c, ref), evidence.Known{})
		c.Must(err)
		return describe(state.Findings) + findings(c, d)
	})
}

// process.roles decides the role of a KRaft node. Without it, a voter is a "controller", and any other node is a "broker". "" means
// that the role is unknown.
func TestTheRoleOfANode(t *testing.T) {
	onlyMetadata := With{Formatted, gone, unused, Register(1, "1")}
	rows{
		{"ZooKeeper has no roles", "a", With{Config(withZooKeeper+" controller.quorum.voters=0@h:1", "0")}, ""},
		{"nothing lists the voters", "a", With{KRaft(0)}, ""},
		{"quorum-state lists the node", "a", With{KRaft(0), Voters(0)}, "controller"},
		{"quorum-state lists only other nodes", "a", With{KRaft(0), Voters(9)}, "broker"},
		{"the node's id is unknown", "a", With{KRaft(0), Voters(9), noMeta}, ""},
		{"process.roles overrides the voters", "a", With{KRaft(0), Config("process.roles=broker node.id=0 controller.quorum.voters=0@h:1", "0")}, "broker"},
		{"process.roles needs no voters", "a", With{KRaft(0), Config("process.roles=broker node.id=0", "0")}, "broker"},
		{"another node's quorum-state lists the node", "a", With{KRaft(0), peer(1, Metadata(), Voters(0, 1))}, "controller"},
		{"only a quorum-state of another cluster lists the node", "a", With{KRaft(0), peer(1, Metadata(), Voters(0, 1), Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"the node has registered as a controller", "a", With{KRaft(0), RegisterController(0)}, "controller"},
		{"a damaged log may lack registrations", "a", With{KRaft(0), RegisterController(9), tornMetadata}, ""},
		{"a dynamic quorum overrides quorum-state", "a", With{KRaft(0), DynamicVoters("0"), Voters(9)}, "controller"},

		// "only a controller" means that the node is no broker too, and "only metadata" that no broker loads partitions from the log dir.
		{"the node is configured as only a controller", "a", With{onlyMetadata, Config(onlyController, "0")}, "controller, only a controller, only metadata"},
		{"the node is configured with both roles", "a", With{onlyMetadata, Config(onlyVoter, "0")}, "controller"},
		{"the cluster's brokers are other nodes", "a", With{onlyMetadata, Voters(0)}, "controller, only a controller, only metadata"},
		{"the node is also a broker, whose partitions are elsewhere", "a", With{onlyMetadata, Voters(0), Register(0)}, "controller, only metadata"},
		{"the log dir has a partition", "a", With{onlyMetadata, Voters(0), Mkdir("t-0")}, "controller"},
		{"a broker has stopped here", "a", With{onlyMetadata, Voters(9), Stopped}, "broker"},
		{"the cluster has no brokers yet", "a", With{Formatted, gone, unused, Metadata(), Voters(0)}, "controller"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(
			If(d.Broker.Role == evidence.RoleBroker, "broker"), If(d.Broker.Role == evidence.RoleController, "controller"),
			If(d.OnlyController(), "only a controller"), If(d.OnlyMetadata(), "only metadata"),
		)
	})
}

// Node 2 isn't among the voters 0 and 1 of a dynamic quorum, unless damage hides that it has joined them. The result is whether it is
// known to be only a broker.
func TestANodeOutsideADynamicQuorum(t *testing.T) {
	node2 := With{Meta("version=1 node.id=2 cluster.id=c"), Metadata(), DynamicVoters("x", "y")}
	rows{
		{"the log is intact", "a", node2, "true"},
		{"the log is damaged", "a", With{node2, tornMetadata}, "false"},
		{"damage can't hide a voter of a static quorum", "a", With{Meta("version=1 node.id=2 cluster.id=c"), Metadata(), Voters(0, 1), tornMetadata}, "true"},
		{"the log is damaged, but the node has only registered as a broker", "a", With{node2, Register(2), tornMetadata}, "true"},
		{"the log is damaged, and the node has registered with both roles", "a", With{node2, Register(2), RegisterController(2), tornMetadata}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Broker.Role == evidence.RoleBroker) })
}

// "history" means that the checkpoints or the clean-shutdown marker show that a broker has run on the log dir. "past" is wider: it also
// accepts a registration of the log dir, and records in its own metadata log.
func TestWhatShowsThatANodeHasRun(t *testing.T) {
	empty := Empty(RecoveryPoints, HighWatermarks)
	rows{
		{"the checkpoints", "a", nil, "history, past"},
		{"only the high watermarks", "a", With{Remove(RecoveryPoints)}, "history, past"},
		{"only the recovery points", "a", With{Remove(HighWatermarks)}, "history, past"},
		{"only the clean-shutdown marker", "a", With{unused, Stopped}, "history, past"},
		{"restored partitions alone show nothing", "a", With{unused}, ""},
		{"empty checkpoints beside partitions may be due to a full disk", "a", With{empty}, "history, past"},
		{"empty checkpoints without partitions may be from a failed startup", "a", With{empty, gone}, ""},
		{"with KRaft, empty checkpoints never count", "a", With{Formatted, empty}, ""},
		{"a registration", "a", With{Formatted, unused, peer(1, Register(0, "0"))}, "past"},
		{"a record in the log dir's own metadata log", "a", With{Formatted, unused, Metadata()}, "past"},
		{"a metadata log that was only formatted", "a", With{blankMetadata, unused}, ""},
		{"a snapshot at 0 with topics", "a", With{Formatted, unused, MetadataSnapshot(0, map[string]int32{"t": 0})}, "past"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(If(d.HasHistory(), "history"), If(d.HasOwnPast(), "past"))
	})
}

// The result has three counts of the broker's log dirs: how many the metadata knows, how many of these weren't given to kafsck, and
// how many the operator should still give, according to log.dirs or the metadata. So "2 1 1" is two known disks, of which one wasn't
// given and is asked for. "unknown" means that neither source lists the log dirs.
func TestCountingDisks(t *testing.T) {
	twoDisks := With{KRaft(0), Register(0, "0", "b"), Topic("u", 0), OnDisk("u", "b")}
	rows{
		{"nothing lists the log dirs", "a", nil, "0 0 0, unknown"},
		{"log.dirs lists two log dirs, and one was given", "a", With{Config(withZooKeeper, "x", "y")}, "0 0 1"},
		{"without an id, nothing ties the log dir to that configuration", "a", With{noMeta, Config(withZooKeeper, "x", "y")}, "0 0 0"},
		{"the broker hasn't registered", "a", With{Formatted, Metadata()}, "0 0 0, unknown"},
		{"both registered disks were given", "a", With{twoDisks, Disk("b", Formatted)}, "2 0 0"},
		{"one of two registered disks wasn't given", "a", twoDisks, "2 1 1"},
		{"a failed disk is no longer registered, but still has a partition", "a", With{twoDisks, Register(0, "0")}, "2 1 1"},
		{"another broker's disk doesn't replace the missing one", "a", With{twoDisks, peer(1)}, "2 1 1"},
		{"an empty disk that the broker has used doesn't replace the missing one", "a", With{twoDisks, Register(0, "0", "b", "c"), Disk("c", Formatted, Stopped)}, "3 1 1"},
		{"a disk with partitions but no directory id counts as the second one", "a", With{twoDisks, Disk("b", Meta("version=1 node.id=0 cluster.id=c"), neighbor)}, "2 0 0"},
		{"an empty disk without a directory id has replaced the second one", "a", With{twoDisks, Disk("b", Meta("version=1 node.id=0 cluster.id=c"))}, "2 1 0"},
		{"a disk with partitions but no meta.properties counts as the second one", "a", With{twoDisks, Disk("b", neighbor)}, "2 0 0"},
		{"the configuration has a log dir and a metadata.log.dir, and one was given", "a", With{KRaft(0), Config(onlyVoter+" metadata.log.dir=y", "x")}, "1 0 1"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(If(true, fmt.Sprint(d.DiskCount(), d.Unseen(), d.DisksToAskFor())), If(d.MayHaveUnknownDisks(), "unknown"))
	})
}

// If the given log dirs include a disk of the broker and its backup, only log.dirs can show which one the broker uses. The result is
// whether the operator must choose.
func TestWhenTheOperatorMustChooseAmongLogDirs(t *testing.T) {
	backup := Disk("b", Copy("../0", "."))
	rows{
		{"two disks", "a", With{secondDisk(neighbor)}, "false"},
		{"a disk and its backup", "a", With{backup}, "true"},
		{"log.dirs names the disk", "a", With{backup, Config(withZooKeeper, "0")}, "false"},
		{"the other disk has a backup", "a", With{secondDisk(neighbor), Disk("c", Copy("../b", "."))}, "true"},
		{"log.dirs has the disk and its backup", "a", With{backup, Config(withZooKeeper, "0", "b")}, "false"},
		{"a copy from another cluster", "a", With{backup, Meta("version=0 broker.id=0 cluster.id=x")}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.IsBrokerUnclear()) })
}

// kafsck scrub --digest writes a summary of the metadata for use on other machines. It keeps the voters and the two settings that
// explain missing offsets, but not compression.type. Node 1's summary is newer than broker 0's metadata, and assigns t-0 to broker 1. So
// the copy of t-0 on broker 0 gets the note for a partition that was moved on purpose (retired).
func TestASummaryOfTheMetadata(t *testing.T) {
	other := Changed(t, "a", KRaft(1), Voters(0, 1), Topic("u", 0), TopicConfig("retention.ms", "5"), TopicConfig("remote.storage.enable", "true"), TopicConfig("compression.type", "zstd"))
	data, err := json.Marshal(firstDir(other).Cluster.Summary())
	other.Must(err)
	var summary evidence.Summary
	other.Must(json.Unmarshal(data, &summary))
	learned := summary.Cluster("1.kfd", "c", 1)
	configs := learned.Configs[cluster.Resource{Type: "topic", Name: "t"}]
	if len(configs) != 2 || strings.Contains(string(data), "zstd") || !slices.Equal(learned.PossibleControllers(), []int32{0, 1}) {
		t.Errorf("the summary is %s", data)
	}

	c := Changed(t, "a", KRaft(0), neighbor)
	s := c.Open()
	s.Learn(learned)
	if got := findings(c, s.DirEvidence(s.Dirs()[0])); got != retired {
		t.Errorf("a partition that was moved: got %q", got)
	}
}

// A copy of the metadata log only counts as undamaged if all of it could be read, and no batch is damaged.
func TestWhenACopyOfTheMetadataIsUndamaged(t *testing.T) {
	rows{
		{"the copy is intact", "a", With{KRaft(0)}, "true"},
		{"a batch is damaged", "a", With{KRaft(0), CorruptMetadata(2)}, "false"},
		{"a segment can't be read", "a", With{KRaft(0), Write(MetadataDir+"/4.log", "x"), Unreadable(MetadataDir + "/4.log")}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		replayed, _ := evidence.Replay(c.Context(), open(c, d.Listing.Partitions[0])) // the last row has an error
		return fmt.Sprint(replayed.Undamaged)
	})
}

// Twins are log dirs of one broker that look like a disk and its backup, unless log.dirs has both. The result is the twin of the log
// dir "0", or "" if it has none.
func TestTwins(t *testing.T) {
	backup := Disk("b", Copy("../0", "."))
	rows{
		{"the other disk has other partitions", "a", With{secondDisk(neighbor)}, ""},
		{"a backup", "a", With{backup}, "b"},
		{"log.dirs has the disk", "a", With{backup, Config(withZooKeeper, "0")}, "b"},
		{"log.dirs has the backup", "a", With{backup, Config(withZooKeeper, "b")}, "b"},
		{"log.dirs has both", "a", With{backup, Config(withZooKeeper, "0", "b")}, ""},
		{"without ids, the two log dirs may be of two brokers", "a", With{noMeta, backup}, ""},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return namesOf(d.Twins()...) })
}

// Only other files, such as the leader epochs, show that a metadata log was once longer. KRaft(0) writes the offsets 0 to 3, and the
// epoch line "2 6" says that epoch 2 began at offset 6. The result is "current" if nothing is missing, and otherwise the finding.
func TestTheLostEndOfAMetadataLog(t *testing.T) {
	rows{
		{"the log is complete", "a", With{KRaft(0), metadataEpochs("1 0")}, "current"},
		{"an epoch begins at the end of the log", "a", With{KRaft(0), metadataEpochs("1 0", "2 4")}, "current"},
		{"an epoch begins past the end of the log", "a", With{KRaft(0), metadataEpochs("1 0", "2 6")}, "lost 4-5"},
		{"only a snapshot is left", "a", With{KRaft(0), MetadataSnapshot(2, nil), withoutMetadataSegments}, "error metadata-log-missing"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		loss, isLost := evidence.LostEndOfMetadata(open(c, d.Listing.Partitions[0]), d.Cluster.LastOffset)
		return Those(If(d.Cluster.Current(), "current"), If(isLost, describe([]finding.Finding{loss})))
	})
}

// metadataEpochs writes the leader epochs of the metadata log. Each line has an epoch and its first offset.
func metadataEpochs(lines ...string) Change {
	return Write(MetadataDir+"/leader-epoch-checkpoint", fmt.Sprintf("0\n%d\n%s\n", len(lines), strings.Join(lines, "\n")))
}

// withoutMetadataSegments leaves a metadata directory that has been in use, but has no log.
var withoutMetadataSegments = With{metadataEpochs("1 0"), Remove(MetadataLog)}

// A node refuses to start if its first segment begins after its newest snapshot (KafkaMetadataLog.recoverSnapshots). The picture is a
// metadata log without snapshots. Both rows lack the offsets 0 and 1, but an empty 0.log still begins at 0, so only the first finding
// says that the node "does not start".
func TestWhichGapAtTheStartOfAMetadataLogStopsANode(t *testing.T) {
	metadata := Rename("t-0", MetadataDir)
	rows{
		{"the first segment is gone", "~~cd", With{metadata}, "does not start"},
		{"the first segment is only empty", "..|cd", With{metadata}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(evidence.MetadataGapAtStart(open(c, d.Listing.Partitions[0])).Broker, "does not start")
	})
}

// The voters and the registered controllers may be the active controller, whose dynamic settings can enable unclean elections. If the
// metadata names neither, any node with dynamic settings may be. The result lists their ids.
func TestWhichNodesMayBeTheController(t *testing.T) {
	rows{
		{"the voters", "a", With{KRaft(0), Voters(1, 2), brokerConfig("3", "log.retention.ms", "1")}, "[1 2]"},
		{"a registered controller too", "a", With{KRaft(0), Voters(1), RegisterController(2)}, "[1 2]"},
		{"without either, a node that has settings", "a", With{KRaft(0), brokerConfig("3", "log.retention.ms", "1")}, "[3]"},
		{"a topic with a number as its name is no node", "a", With{KRaft(0), Topic("3", 0), Metadata(cluster.TopicConfigRecord("3", "retention.ms", "1"))}, "[]"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Cluster.PossibleControllers()) })
}

// brokerConfig sets a dynamic config of a node.
func brokerConfig(node, name, value string) Change {
	const brokerResource = 4
	record := cluster.TopicConfigRecord(node, name, value)
	record.Get("resourceType").Int = brokerResource
	return Metadata(record)
}

// The metadata shows which brokers other than broker 0 have a replica of t-0, and the result lists their ids. The arguments of KRaft are
// the replicas.
func TestTheOtherReplicasOfAPartition(t *testing.T) {
	rows{
		{"two other brokers have a replica", "a", With{KRaft(1, 0, 2)}, "[1 2]"},
		{"this is the only replica", "a", With{KRaft(0)}, "[]"},
		{"the metadata lacks the topic", "a", withoutT, "unknown"},
		{"without the broker's id, any replica may be this one", "a", With{KRaft(0), noMeta}, "unknown"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		if copies := d.Copies("t", TopicID("t"), 0); copies.Known {
			return fmt.Sprint(copies.Others)
		}
		return "unknown"
	})
}
