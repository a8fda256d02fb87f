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

// The result is the log dir with the copy of the metadata log that describes the first one. KRaft writes four records.
func TestWhichMetadataDescribesALogDir(t *testing.T) {
	longer := With{Topic("t", 0), Topic("u", 0)}
	newDisk := With{Formatted, Disk("b", KRaft(0))}
	rows{
		{"its own", "a", With{KRaft(0)}, "0"},
		{"another node has more", "a", With{KRaft(0), peer(1, longer)}, "1"},
		{"another node has as much", "a", With{KRaft(0), peer(1, KRaft(0))}, "0"},
		{"the longer one has an older epoch", "a", With{Formatted, Metadata(), peer(1, MetadataSnapshot(0, map[string]int32{"t": 0}))}, "0"},
		{"the longer one is damaged early", "a", With{KRaft(0), peer(1, longer, Topic("v", 0), CorruptMetadata(4))}, "0"},
		{"the longer one is damaged later", "a", With{KRaft(0), peer(1, longer, Topic("v", 0), CorruptMetadata(5))}, "1"},
		{"its own is damaged after the other's end", "a", With{KRaft(0), Topic("u", 0), CorruptMetadata(4), peer(1, KRaft(0))}, "1"},
		{"its own is intact for longer", "a", With{KRaft(0), Topic("u", 0), CorruptMetadata(5), peer(1, KRaft(0))}, "0"},
		{"both are damaged, and the other is longer", "a", With{KRaft(0), tornMetadata, peer(1, longer, Topic("v", 0), CorruptMetadata(2))}, "1"},
		{"both are damaged, and its own is longer", "a", With{KRaft(0), Topic("u", 0), CorruptMetadata(1), peer(1, KRaft(0), tornMetadata)}, "0"},

		{"it is of another cluster", "a", With{Formatted, peer(1, longer, Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"it has registered the broker's disk", "a", With{Formatted, peer(1, Register(0, "0"))}, "1"},
		{"it has registered the broker without disks", "a", With{Formatted, peer(1, Register(0))}, "1"},
		{"it has registered another disk", "a", With{Formatted, peer(1, Register(0, "x"))}, ""},
		{"it has a partition on this failed disk", "a", With{Formatted, peer(1, Register(0, "x"), Topic("t", 0), OnDisk("t", "0"))}, "1"},
		{"it has a partition on another disk", "a", With{Formatted, peer(1, Register(0, "x"), Topic("t", 0), OnDisk("t", "x"))}, ""},
		{"the log dir has no directory id", "a", With{Meta("version=1 node.id=0 cluster.id=c"), peer(1, Register(0, "x"))}, "1"},
		{"the log dir has no cluster id", "a", With{peer(1, Metadata())}, "1"},
		{"the log dir has no meta.properties", "a", With{noMeta, peer(1, Metadata())}, "1"},
		{"its own copy has registered another disk", "a", With{Formatted, Register(0, "x")}, "0"},
		{"the operator has named a foreign copy", "a", With{Formatted, peer(1, Register(0, "x"), namedMetadata, Withheld)}, "1"},

		{"a copy without ids knows a topic", "a", With{Formatted, peer(1, Topic("t", 0), noMeta)}, "1"},
		{"it knows none", "a", With{Formatted, peer(1, Topic("u", 0), noMeta)}, ""},
		{"it knows the name with another id", "a", With{Formatted, otherTopicID, peer(1, Topic("t", 0), noMeta)}, ""},
		{"the log dir has no topic ids either", "a", With{Formatted, noTopicID, peer(1, Topic("u", 0), noMeta)}, "1"},

		{"a partition was moved to a new disk", "a", newDisk, "b"},
		{"the move has brought no topic id", "a", With{newDisk, noTopicID}, "b"},
		{"the new disk has another topic of that name", "a", With{newDisk, otherTopicID}, ""},
		{"the new disk is empty", "a", With{newDisk, gone}, ""},
		{"log.dirs has the empty disk", "a", With{newDisk, gone, Config(onlyVoter, "b", "0")}, "b"},
		{"the disk in log.dirs is another node's", "a", With{Formatted, gone, peer(1, Register(0, "x")), Config(onlyVoter, "0", "1")}, ""},
		{"a formatted disk replaces the only one", "a", With{blankMetadata, unused, peer(1, Register(0, "old")), Config(oneOfThree, "0")}, "1"},
		{"no configuration ties it to the cluster", "a", With{blankMetadata, unused, peer(1, Register(0, "old"))}, "0"},
		{"a broker has run on it since", "a", With{blankMetadata, peer(1, Register(0, "old")), Config(oneOfThree, "0")}, "0"},
		{"another whole node has the same id", "a", With{Formatted, Metadata(), Disk("b", Formatted, longer)}, "0"},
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

// The metadata log is never compacted. Its snapshots have all records before their offset.
func TestWhatAMetadataLogLacks(t *testing.T) {
	metadata := With{Formatted, Rename("t-0", MetadataDir), Checkpointed(None)}
	snapshot := func(end int64) Change { return With{metadata, MetadataSnapshot(end, nil)} }
	rows{
		{"nothing", "ab|cd", metadata, ""},
		{"a segment in the middle", "ab..|ef", metadata, "gap 2-3"},
		{"the first segment", "~~cd", metadata, "gap 0-1"},
		{"a snapshot has replaced it", "~~cd", With{snapshot(2)}, ""},
		{"a snapshot has replaced a part", "~~cd", With{snapshot(1)}, "gap 1-1"},
		{"the first log is empty", "..|cd", metadata, "gap 0-1"},
		{"a snapshot covers the empty log", "..|cd", With{snapshot(2)}, ""},
		{"all logs are empty", "", metadata, ""},
		{"an index is past the end", "abc", With{Cut(2), noSnapshots, metadata}, "lost 2-2"},
		{"a snapshot covers that end", "abc", With{Cut(2), noSnapshots, snapshot(3)}, ""},
		{"a snapshot covers a part of it", "abcd", With{Cut(2), noSnapshots, snapshot(3)}, "lost 3-3"},
		{"an epoch is past the end", "ab", With{Epochs(0, 3), metadata}, "lost 2-2"},
		{"a running node has lost its newest log", "ab|", With{Remove("2.log"), metadata, Running}, "lost 2-2"},
		{"a stopped node has lost an empty log", "ab|", With{Remove("2.log"), metadata}, ""},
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

// A controller without quorum-state exits if another voter names it as the leader (KafkaRaftClient.maybeTransition).
func TestAControllerThatHasForgottenItsLeadership(t *testing.T) {
	forgetful := With{KRaft(0), Config(oneOfThree, "0")}
	laterEpoch := Append(MetadataLog, batchtest.NewBatch(4, 1, batchtest.Record{Value: []byte{1, 20, 0, 0}}).WithEpoch(2).Encode())
	rows{
		{"another voter names it", "a", With{forgetful, peer(1, Metadata(), Voters(0, 1, 2))}, "error quorum-state-malformed"},
		{"that voter names another leader", "a", With{forgetful, peer(1, Metadata(), Voters(2, 1, 0))}, ""},
		{"that voter has no quorum-state either", "a", With{forgetful, peer(1, Metadata())}, ""},
		{"that node is of another cluster", "a", With{forgetful, peer(1, Metadata(), Voters(0, 1, 2), Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"the log has a later epoch", "a", With{forgetful, laterEpoch, peer(1, Metadata(), Voters(0, 1, 2))}, ""},
		{"it has the file", "a", With{forgetful, Voters(0, 1, 2), peer(1, Metadata(), Voters(0, 1, 2))}, ""},
		{"a damaged file has its own finding", "a", With{forgetful, Write(QuorumState, "x"), peer(1, Metadata(), Voters(0, 1, 2))}, ""},
		{"a copy of no known node names it", "a", With{forgetful, peer(1, Topic("t", 0), Voters(0, 1, 2), noMeta)}, ""},
		{"it is running", "a", With{forgetful, peer(1, Metadata(), Voters(0, 1, 2)), Running}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		ref, _ := d.Listing.Ref(logdir.MetadataTopic, 0)
		state, err := d.Partition(open(c, ref), evidence.Known{})
		c.Must(err)
		return describe(state.Findings) + findings(c, d)
	})
}

func TestTheRoleOfANode(t *testing.T) {
	onlyMetadata := With{Formatted, gone, unused, Register(1, "1")}
	rows{
		{"ZooKeeper has no roles", "a", With{Config(withZooKeeper+" controller.quorum.voters=0@h:1", "0")}, ""},
		{"nothing lists the voters", "a", With{KRaft(0)}, ""},
		{"quorum-state lists it", "a", With{KRaft(0), Voters(0)}, "controller"},
		{"quorum-state lists others", "a", With{KRaft(0), Voters(9)}, "broker"},
		{"its id is unknown", "a", With{KRaft(0), Voters(9), noMeta}, ""},
		{"process.roles overrides the voters", "a", With{KRaft(0), Config("process.roles=broker node.id=0 controller.quorum.voters=0@h:1", "0")}, "broker"},
		{"process.roles needs no voters", "a", With{KRaft(0), Config("process.roles=broker node.id=0", "0")}, "broker"},
		{"another node lists it", "a", With{KRaft(0), peer(1, Metadata(), Voters(0, 1))}, "controller"},
		{"a node of another cluster lists it", "a", With{KRaft(0), peer(1, Metadata(), Voters(0, 1), Meta("version=1 node.id=1 cluster.id=x"))}, ""},
		{"it has registered as a controller", "a", With{KRaft(0), RegisterController(0)}, "controller"},
		{"a damaged log may lack registrations", "a", With{KRaft(0), RegisterController(9), tornMetadata}, ""},
		{"a dynamic quorum overrides quorum-state", "a", With{KRaft(0), DynamicVoters("0"), Voters(9)}, "controller"},

		{"it is configured as only a controller", "a", With{onlyMetadata, Config(onlyController, "0")}, "controller, only a controller, only metadata"},
		{"it is configured as both", "a", With{onlyMetadata, Config(onlyVoter, "0")}, "controller"},
		{"the cluster's brokers are other nodes", "a", With{onlyMetadata, Voters(0)}, "controller, only a controller, only metadata"},
		{"it is one of the brokers", "a", With{onlyMetadata, Voters(0), Register(0)}, "controller, only metadata"},
		{"it has a partition", "a", With{onlyMetadata, Voters(0), Mkdir("t-0")}, "controller"},
		{"a broker has stopped here", "a", With{onlyMetadata, Voters(9), Stopped}, "broker"},
		{"the cluster has no brokers yet", "a", With{Formatted, gone, unused, Metadata(), Voters(0)}, "controller"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(
			If(d.Broker.Role == evidence.RoleBroker, "broker"), If(d.Broker.Role == evidence.RoleController, "controller"),
			If(d.OnlyController(), "only a controller"), If(d.OnlyMetadata(), "only metadata"),
		)
	})
}

// Node 2 isn't among the voters 0 and 1 of a dynamic quorum, unless damage hides that it has joined them.
func TestANodeOutsideADynamicQuorum(t *testing.T) {
	node2 := With{Meta("version=1 node.id=2 cluster.id=c"), Metadata(), DynamicVoters("x", "y")}
	rows{
		{"the log is intact", "a", node2, "true"},
		{"the log is damaged", "a", With{node2, tornMetadata}, "false"},
		{"damage can't hide a voter of a static quorum", "a", With{Meta("version=1 node.id=2 cluster.id=c"), Metadata(), Voters(0, 1), tornMetadata}, "true"},
		{"it has only registered as a broker", "a", With{node2, Register(2), tornMetadata}, "true"},
		{"it has registered as both", "a", With{node2, Register(2), RegisterController(2), tornMetadata}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Broker.Role == evidence.RoleBroker) })
}

func TestWhatShowsThatANodeHasRun(t *testing.T) {
	empty := Empty(RecoveryPoints, HighWatermarks)
	rows{
		{"the checkpoints", "a", nil, "history, past"},
		{"only the high watermarks", "a", With{Remove(RecoveryPoints)}, "history, past"},
		{"only the recovery points", "a", With{Remove(HighWatermarks)}, "history, past"},
		{"only the clean-shutdown marker", "a", With{unused, Stopped}, "history, past"},
		{"restored partitions", "a", With{unused}, ""},
		{"a full disk has emptied the checkpoints", "a", With{empty}, "history, past"},
		{"a failed startup has left them empty", "a", With{empty, gone}, ""},
		{"with KRaft, empty ones never count", "a", With{Formatted, empty}, ""},
		{"a registration", "a", With{Formatted, unused, peer(1, Register(0, "0"))}, "past"},
		{"a record in its metadata log", "a", With{Formatted, unused, Metadata()}, "past"},
		{"a formatted metadata log", "a", With{blankMetadata, unused}, ""},
		{"a snapshot at 0 with topics", "a", With{Formatted, unused, MetadataSnapshot(0, map[string]int32{"t": 0})}, "past"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(If(d.HasHistory(), "history"), If(d.HasOwnPast(), "past"))
	})
}

// The result has how many log dirs the broker has, how many of them weren't given, and how many the operator can give.
func TestCountingDisks(t *testing.T) {
	twoDisks := With{KRaft(0), Register(0, "0", "b"), Topic("u", 0), OnDisk("u", "b")}
	rows{
		{"nothing lists them", "a", nil, "0 0 0, unknown"},
		{"log.dirs lists them", "a", With{Config(withZooKeeper, "x", "y")}, "0 0 1"},
		{"nothing ties the log dir to that configuration", "a", With{noMeta, Config(withZooKeeper, "x", "y")}, "0 0 0"},
		{"the broker hasn't registered", "a", With{Formatted, Metadata()}, "0 0 0, unknown"},
		{"both were given", "a", With{twoDisks, Disk("b", Formatted)}, "2 0 0"},
		{"one wasn't given", "a", twoDisks, "2 1 1"},
		{"that one has failed", "a", With{twoDisks, Register(0, "0")}, "2 1 1"},
		{"another broker's disk doesn't replace it", "a", With{twoDisks, peer(1)}, "2 1 1"},
		{"nor does an empty disk that the broker has used", "a", With{twoDisks, Register(0, "0", "b", "c"), Disk("c", Formatted, Stopped)}, "3 1 1"},
		{"it has lost its directory id", "a", With{twoDisks, Disk("b", Meta("version=1 node.id=0 cluster.id=c"), neighbor)}, "2 0 0"},
		{"an empty disk without an id is a new one", "a", With{twoDisks, Disk("b", Meta("version=1 node.id=0 cluster.id=c"))}, "2 1 0"},
		{"it has lost its meta.properties", "a", With{twoDisks, Disk("b", neighbor)}, "2 0 0"},
		{"a separate metadata.log.dir is mounted elsewhere", "a", With{KRaft(0), Config(onlyVoter+" metadata.log.dir=y", "x")}, "1 0 1"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(If(true, fmt.Sprint(d.DiskCount(), d.Unseen(), d.DisksToAskFor())), If(d.MayHaveUnknownDisks(), "unknown"))
	})
}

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

// The digest of another machine has only the state of its metadata, so it hides the records of any later change.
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

func TestWhenACopyOfTheMetadataIsUndamaged(t *testing.T) {
	rows{
		{"it is intact", "a", With{KRaft(0)}, "true"},
		{"a batch is damaged", "a", With{KRaft(0), CorruptMetadata(2)}, "false"},
		{"a segment can't be read", "a", With{KRaft(0), Write(MetadataDir+"/4.log", "x"), Unreadable(MetadataDir + "/4.log")}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		replayed, _ := evidence.Replay(c.Context(), open(c, d.Listing.Partitions[0])) // the last row has an error
		return fmt.Sprint(replayed.Undamaged)
	})
}

// The result has the other log dirs that may be a backup of the first one, or its original.
func TestTwins(t *testing.T) {
	backup := Disk("b", Copy("../0", "."))
	rows{
		{"another disk", "a", With{secondDisk(neighbor)}, ""},
		{"a backup", "a", With{backup}, "b"},
		{"log.dirs has the disk", "a", With{backup, Config(withZooKeeper, "0")}, "b"},
		{"log.dirs has the backup", "a", With{backup, Config(withZooKeeper, "b")}, "b"},
		{"log.dirs has both", "a", With{backup, Config(withZooKeeper, "0", "b")}, ""},
		{"without ids, they may be two brokers", "a", With{noMeta, backup}, ""},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return namesOf(d.Twins()...) })
}

// Only other files show that a metadata log was longer. KRaft writes the offsets 0 to 3.
func TestTheLostEndOfAMetadataLog(t *testing.T) {
	rows{
		{"it is complete", "a", With{KRaft(0), metadataEpochs("1 0")}, "current"},
		{"an epoch begins at its end", "a", With{KRaft(0), metadataEpochs("1 0", "2 4")}, "current"},
		{"an epoch begins later", "a", With{KRaft(0), metadataEpochs("1 0", "2 6")}, "lost 4-5"},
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

// A node refuses to start if its first segment begins after its newest snapshot (KafkaMetadataLog.recoverSnapshots).
func TestWhichGapAtTheStartOfAMetadataLogStopsANode(t *testing.T) {
	metadata := Rename("t-0", MetadataDir)
	rows{
		{"the first segment is gone", "~~cd", With{metadata}, "does not start"},
		{"it is only empty", "..|cd", With{metadata}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(evidence.MetadataGapAtStart(open(c, d.Listing.Partitions[0])).Broker, "does not start")
	})
}

// The dynamic settings of the active controller can enable unclean elections.
func TestWhichNodesMayBeTheController(t *testing.T) {
	rows{
		{"the voters", "a", With{KRaft(0), Voters(1, 2), brokerConfig("3", "log.retention.ms", "1")}, "[1 2]"},
		{"a registered controller too", "a", With{KRaft(0), Voters(1), RegisterController(2)}, "[1 2]"},
		{"without either, a node that has settings", "a", With{KRaft(0), brokerConfig("3", "log.retention.ms", "1")}, "[3]"},
		{"a topic with such a name is no node", "a", With{KRaft(0), Topic("3", 0), Metadata(cluster.TopicConfigRecord("3", "retention.ms", "1"))}, "[]"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Cluster.PossibleControllers()) })
}

// brokerConfig sets a dynamic config of a node.
func brokerConfig(node, name, value string) Change {
	const brokerResource = 4
	record := cluster.TopicConfigRecord(node, name, value)
	record.Get("resourceType").Int = brokerResource
	return Metadata(record)
}

func TestTheOtherReplicasOfAPartition(t *testing.T) {
	rows{
		{"there are two", "a", With{KRaft(1, 0, 2)}, "[1 2]"},
		{"there is none", "a", With{KRaft(0)}, "[]"},
		{"the metadata lacks the topic", "a", withoutT, "unknown"},
		{"any replica may be this one", "a", With{KRaft(0), noMeta}, "unknown"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		if copies := d.Copies("t", TopicID("t"), 0); copies.Known {
			return fmt.Sprint(copies.Others)
		}
		return "unknown"
	})
}
