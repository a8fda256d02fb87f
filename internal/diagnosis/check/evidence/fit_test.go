package evidence_test

import (
	"fmt"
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

// mismatches describes the Fit of all given log dirs. What the files don't prove is a warning, and the findings about a log
// dir other than the first begin with its name.
func mismatches(c *Cluster, _ *evidence.Dir) string {
	s := c.Open()
	var texts []string
	for i, listing := range s.Dirs() {
		fit := s.DirEvidence(listing).Fit()
		text := describe(slices.Concat(fit.Faults, fit.Unverified))
		switch {
		case text == "":
		case i == 0:
			texts = append(texts, text)
		default:
			texts = append(texts, listing.Path[len(c.Root)+1:]+": "+text)
		}
	}
	return strings.Join(texts, "; ")
}

var (
	noMeta = Remove("meta.properties")
	// single is the only node of a KRaft cluster.
	single = With{KRaft(0), Voters(0)}
	// restored is what rebuild-metadata writes.
	restored = Write("bootstrap.checkpoint", cluster.AppendCheckpoint(nil, 0, 1, []cluster.Record{cluster.TopicRecord("t", TopicID("t"))}))
	// wholeBroker makes the run read a configuration as kafsck status does, with all its log dirs.
	wholeBroker = Do(func(c *Cluster) { c.Options.ConfigDirs = true })
)

// A KRaft node refuses a log dir without meta.properties. With ZooKeeper, the broker writes that file.
func TestAnUnformattedLogDir(t *testing.T) {
	const unformatted = "log-dir-unformatted"
	rows{
		{"a KRaft node has used it", "a", With{single, noMeta}, "error " + unformatted},
		{"it may only hold copies", "a", With{single, noMeta, unused}, "warning " + unformatted},
		{"the configuration names it", "a", With{single, noMeta, unused, Config(onlyVoter, "0")}, "error " + unformatted},
		{"a running node has passed that check", "a", With{single, noMeta, Running}, ""},
		{"its mode is unknown", "a", With{noMeta}, "warning " + unformatted},
		{"its broker uses ZooKeeper", "a", With{noMeta, Config(withZooKeeper, "0")}, ""},
		{"its release has no KRaft", "a", With{noMeta, Release(2, 7)}, ""},
		{"its release has only KRaft", "a", With{noMeta, Release(4, 0)}, "error " + unformatted},
		{"a KRaft disk doesn't exist", "a", With{single, wholeBroker, Config(onlyVoter, "0", "b")}, "b: error " + unformatted},
		{"a ZooKeeper disk doesn't exist", "a", With{wholeBroker, Config(withZooKeeper, "0", "b")}, "b: warning log-dir-missing"},
		{"an empty directory beside a KRaft disk", "a", With{single, wholeBroker, Disk("b")}, "b: error " + unformatted},
		{"an empty directory beside a ZooKeeper disk", "a", With{wholeBroker, Disk("b")}, "b: warning log-dir-missing"},
		{"all its partitions belong to the KRaft broker", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor)}, "b: error " + unformatted},
		{"one of them doesn't", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor, Has("v-0", "a"))}, "b: warning " + unformatted},
		{"that one waits for its deletion", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor, Mkdir("v-0"+Deleting))}, "b: error " + unformatted},
		{"the broker has them on its other disk", "a", With{single, OnDisk("t", "0"), Disk("b", Has("t-0", "a"))}, "b: warning " + unformatted},
		{"no broker has used the directory", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor, unused)}, "b: warning " + unformatted},
	}.check(t, mismatches)
}

func TestTheIDsOfALogDir(t *testing.T) {
	const noID = "broker.id=-1 zookeeper.connect=h:1"
	ofCluster := func(id string) Change {
		return Do(func(c *Cluster) {
			c.Apply(Write("meta.properties", strings.Replace(string(c.Read(c.Path("meta.properties"))), "cluster.id=c", "cluster.id="+id, 1)))
		})
	}
	asBroker := With{Register(1, "1"), Voters(9)}
	rows{
		{"all match", "a", With{single, Config(onlyVoter, "0")}, ""},
		{"the configuration is for another node", "a", With{Config("broker.id=1 zookeeper.connect=h:1", "0")}, "error node-id-mismatch"},
		{"the configuration is for node 0", "a", With{Meta("version=0 broker.id=1"), Config(withZooKeeper, "0")}, "error node-id-mismatch"},
		{"the configuration has no id", "a", With{Config(noID, "0")}, ""},
		{"neither has an id", "a", With{noMeta, Config(noID, "0")}, "error node-id-mismatch"},
		{"a power cut has emptied meta.properties", "a", With{Empty("meta.properties"), Config(noID, "0")}, "error node-id-mismatch"},
		{"a disk that wasn't given may have it", "a", With{noMeta, Config(noID, "x")}, "warning node-id-mismatch"},
		{"another disk has it", "a", With{noMeta, secondDisk(), Config(noID, "0", "b")}, ""},
		{"neither disk has it", "a", With{noMeta, Disk("b", neighbor), Config(noID, "0", "b")}, "error node-id-mismatch"},
		{"a broker without partitions may get a new id", "a", With{noMeta, gone, Config(noID, "0")}, ""},
		{"another broker has registered the disk", "a", With{single, Register(0), Register(1, "0")}, "error node-id-mismatch"},
		{"broker 0 has registered it", "a", With{single, Meta("version=1 node.id=1 cluster.id=c directory.id=" + DiskID("0").String()), leadsInEpoch(0, 1)}, "error node-id-mismatch"},

		{"two nodes share a topic id, but no cluster id", "a", With{single, peer(1, asBroker, ofCluster("x"))}, "1: error cluster-id-mismatch"},
		{"the first one is outvoted", "a", With{single, ofCluster("x"), peer(1, asBroker), peer(2, Metadata(), Voters(9))}, "error cluster-id-mismatch"},
		{"one also has a topic of its own", "a", With{single, peer(1, asBroker, ofCluster("x"), Has("a-0", "a"))}, "1: error cluster-id-mismatch"},
		{"they are two clusters", "a", With{single, peer(1, asBroker, ofCluster("x"), otherTopicID)}, ""},
		{"neither has a topic id", "a", With{Meta("version=0 broker.id=0 cluster.id=c"), noTopicID, Broker(1, "a", Meta("version=0 broker.id=1 cluster.id=x"), noTopicID)}, ""},
		{"one has no cluster id", "a", With{Meta("version=0 broker.id=0 cluster.id=c"), Broker(1, "a")}, ""},
		{"the first has none", "a", With{Broker(1, "a", Meta("version=0 broker.id=1 cluster.id=c"))}, ""},
		{"the first cluster has registered the node", "a", With{single, Register(1), peer(1, asBroker, ofCluster("x"), otherTopicID)}, "1: warning cluster-id-mismatch"},
		{"it has registered it as a controller", "a", With{single, RegisterController(1), peer(1, asBroker, ofCluster("x"), otherTopicID)}, "1: warning cluster-id-mismatch"},
		{"the node has the first one as a voter", "a", With{single, peer(1, Register(1, "1"), Voters(0), ofCluster("x"), otherTopicID)}, "1: warning cluster-id-mismatch"},
	}.check(t, mismatches)
}

// A conflict is only a fault if there is evidence that one broker is going to use both log dirs.
func TestLogDirsThatABrokerCantUseTogether(t *testing.T) {
	const conflict = "meta-properties-conflict"
	inC, inX := Meta("version=0 broker.id=0 cluster.id=c"), Meta("version=0 broker.id=0 cluster.id=x")
	backup := Disk("b", Copy("../0", "."))
	rows{
		{"two disks", "a", With{inC, Disk("b", inC, neighbor)}, ""},
		{"a disk and its backup", "a", With{backup}, "b: warning " + conflict},
		{"two fixtures of different clusters", "a", With{inC, Disk("b", inX, neighbor)}, "b: warning " + conflict},
		{"log.dirs has both", "a", With{inC, Disk("b", inX, neighbor), Config(withZooKeeper, "0", "b")}, "b: error " + conflict},
		{"the second is a new disk", "a", With{inC, Disk("b", inX)}, "b: error " + conflict},
		{"the first is a new disk", "a", With{inC, gone, unused, Disk("b", inX, neighbor)}, "b: error " + conflict},
		{"the broker has registered several disks", "a", With{single, Register(0, "0", "b"), Disk("b", Meta("version=1 node.id=0 cluster.id=x"), neighbor, Stopped)}, "b: error " + conflict + ", warning metadata-log-missing"},
		{"only meta.properties was copied", "a", With{single, Disk("b", Copy("../0/meta.properties", "meta.properties"), neighbor)}, "b: error " + conflict},
		{"a new disk and its backup", "a", With{Formatted, gone, unused, backup}, "b: warning " + conflict},
		{"one lacks the cluster id, which old releases refuse", "a", With{Disk("b", inC, neighbor)}, "warning " + conflict},
		{"a directory id shows Kafka 3.7 or later", "a", With{Disk("b", Meta("version=0 broker.id=0 cluster.id=c directory.id="+DiskID("b").String()), neighbor)}, ""},
		{"each has a metadata log", "a", With{single, Disk("b", Formatted, Metadata(), Voters(0))}, "b: warning " + conflict},
		{"log.dirs has the disks of two brokers", "a", With{Broker(1, "a", gone, unused), Config("zookeeper.connect=h:1", "0", "1")}, "1: error " + conflict},
		{"the configuration shows which one is wrong", "a", With{Broker(1, "a", gone, unused), Config(withZooKeeper, "0", "1")}, "1: error node-id-mismatch"},
		{"two brokers", "a", With{Broker(1, "a")}, ""},
	}.check(t, mismatches)
}

func TestDisksThatAreMissing(t *testing.T) {
	const missing = "error log-dir-missing"
	hadB := With{single, Register(0, "0", "b"), Topic("u", 0), OnDisk("u", "b")}
	withoutID := Meta("version=1 node.id=0 cluster.id=c")
	rows{
		{"log.dirs has both disks", "a", With{hadB, Disk("b", Formatted, neighbor), Config(onlyVoter, "0", "b")}, ""},
		{"log.dirs lacks a disk", "a", With{hadB, Config(onlyVoter, "0")}, missing},
		{"the operator has given that disk", "a", With{hadB, Disk("b", Formatted, neighbor), Config(onlyVoter, "0")}, missing},
		{"Kafka has unregistered that failed disk", "a", With{hadB, Register(0, "0"), Config(onlyVoter, "0")}, missing},
		{"the operator may have left it out", "a", hadB, ""},
		{"its partition is here now", "a", With{hadB, neighbor, Config(onlyVoter, "0")}, ""},
		{"only a stray of that name is here", "a", With{hadB, Mkdir("u-0" + Stray), Config(onlyVoter, "0")}, missing},
		{"it had no partition", "a", With{single, Register(0, "0", "b"), Config(onlyVoter, "0")}, ""},
		{"a new disk has replaced it", "a", With{hadB, Disk("new", Formatted), Config(onlyVoter, "0", "new")}, "new: " + missing},
		{"the new disk wasn't given", "a", With{hadB, Disk("new", Formatted, Withheld), Config(onlyVoter, "0", "new")}, missing},
		{"a broker has used that disk before", "a", With{hadB, Disk("new", Formatted, Stopped), Config(onlyVoter, "0", "new")}, missing},
		{"a third disk was there before", "a", With{hadB, Register(0, "0", "b", "c"), Disk("c", Formatted), Config(onlyVoter, "0", "c")}, missing},
		{"it has lost its directory id", "a", With{hadB, Disk("b", withoutID, neighbor)}, "b: warning log-dir-unformatted"},
		{"the disk without an id has other partitions", "a", With{hadB, Disk("b", withoutID, Has("v-0", "a"))}, ""},
		{"a single disk gets a new id", "a", With{single, OnDisk("t", "0"), withoutID}, ""},

		{"the only replica was wiped", "a", With{single, gone, unused, Config(onlyVoter, "0")}, missing},
		{"it may be a separate metadata.log.dir", "a", With{single, Register(0), gone, unused}, ""},
		{"a clean-shutdown marker is left", "a", With{single, OnDisk("t", "0"), gone, unused, Stopped}, ""},
		{"another partition is left", "a", With{single, gone, neighbor, unused}, ""},
		{"one of two replicas was wiped", "a", With{KRaft(0, 1), Voters(0), gone, unused, Config(onlyVoter, "0")}, ""},
		{"the partition is on another disk", "a", With{single, OnDisk("t", "0"), secondKRaftDisk(Has("t-0", "a")), gone, unused}, ""},
		{"the only replica was assigned to the wiped disk", "a", With{single, OnDisk("t", "0"), gone, unused}, missing},
	}.check(t, mismatches)
}

// inner makes a subdirectory look like a log dir.
func inner(name string) Change { return Write(name+"/meta.properties", "version=0\nbroker.id=0\n") }

func TestMistakesInLogDirs(t *testing.T) {
	const wrong = "error log-dirs-wrong"
	rows{
		{"it names the log dir", "a", With{Config(withZooKeeper, "0")}, ""},
		{"it names the directory above", "a", With{wholeBroker, Withheld, Config(withZooKeeper, ".")}, wrong},
		{"it names a partition", "a", With{wholeBroker, Withheld, Config(withZooKeeper, "0/t-0")}, wrong},
		{"it has two spellings", "a", With{Config(withZooKeeper, "0", "0/")}, wrong},
		{"it repeats the log dir", "a", With{Config(withZooKeeper, "0", "0")}, wrong},
		{"Kafka 4.2 drops the repetition", "a", With{single, Config(onlyVoter, "0", "0"), Release(4, 2)}, ""},
		{"Kafka 4.1 doesn't", "a", With{single, Config(onlyVoter, "0", "0"), Release(4, 1)}, wrong},
		{"a controller loads no partitions from it", "a", With{single, gone, Config(onlyController, "0", "0"), Release(4, 1)}, ""},
		{"metadata.log.dir has another spelling", "a", With{single, Config(onlyVoter+" metadata.log.dir=0/", "0")}, wrong},
		{"ZooKeeper ignores metadata.log.dir", "a", With{Config(withZooKeeper+" metadata.log.dir=0/", "0")}, ""},
		{"it leaves out a disk", "a", With{secondDisk(neighbor), Config(withZooKeeper, "b")}, wrong},
		{"it leaves out the second disk", "a", With{secondDisk(neighbor), Config(withZooKeeper, "0")}, "b: " + wrong},
		{"it leaves out an empty disk", "a", With{secondDisk(), Config(withZooKeeper, "0")}, ""},
		{"it leaves out a copy", "a", With{secondDisk(Copy("../0/t-0", "t-0")), Config(withZooKeeper, "0")}, ""},
		{"a deleted partition makes no copy", "a", With{secondDisk(neighbor, Mkdir("t-0"+Deleting)), Config(withZooKeeper, "0")}, "b: " + wrong},

		{"a subdirectory has a meta.properties", "a", With{inner("data")}, wrong},
		{"a subdirectory has checkpoints", "a", With{Has("u-0", "a"), Mkdir("data"), Rename("u-0", "data/u-0"), Copy(HighWatermarks, "data/"+HighWatermarks)}, wrong},
		{"a subdirectory has a partition", "a", With{Copy("t-0", "old/t-0")}, ""},
		{"it has the only partitions", "a", With{Copy("t-0", "data/t-0"), gone}, wrong},
		{"the subdirectory is named like a partition", "a", With{gone, unused, inner("data-0")}, wrong},
		{"a broker has loaded that as a partition", "a", With{inner("t-0")}, ""},
		{"the broker is running anyway", "a", With{inner("data"), Running}, ""},
		{"the outer directory is only a folder", "a", With{inner("data"), Copied, Release(2, 7)}, ""},
		{"a broker has failed to start on it", "a", With{inner("data"), noMeta, Release(2, 7)}, wrong},
		{"the configuration names it", "a", With{inner("data"), Copied, Config(withZooKeeper, "0")}, wrong},
		{"a controller loads nothing from it", "a", With{single, gone, inner("data"), Config(onlyController, "0")}, ""},
	}.check(t, mismatches)
}

// The directory old is in the log dir, which has t-0 up to offset 2.
func TestLookInto(t *testing.T) {
	logDir := func(changes ...Change) Change {
		return On("0/old", Mkdir("."), Meta("version=0 broker.id=0"), With(changes))
	}
	rows{
		{"it has nothing of Kafka's", "ab", With{Write("old/notes.txt", "")}, "harmless"},
		{"it has a copy of the partition", "ab", With{Copy("t-0", "old/t-0")}, "harmless"},
		{"it has another partition", "ab", With{Copy("t-0", "old/u-0")}, "only here"},
		{"it has a deleted partition", "ab", With{Copy("t-0", "old/u-0"+Deleting)}, "harmless"},
		{"it has a newer log dir, and then a backup", "ab", With{On("0/old/a", Mkdir("."), Meta("version=0 broker.id=0"), Has("t-0", "abc")), On("0/old/b", Mkdir("."), Meta("version=0 broker.id=0"), Has("t-0", "ab"))}, "may be newer"},
		{"it has a log dir that is named like a partition", "ab", With{On("0/old/kafka-1", Mkdir("."), Meta("version=0 broker.id=0"), Has("t-0", "ab"))}, "backup"},
		{"it is a backup", "ab", With{logDir(Has("t-0", "ab"))}, "backup"},
		{"it has a log dir without partitions", "ab", With{On("0/old/a", Mkdir("."), Meta("version=0 broker.id=0"), HighWatermark(None))}, "backup"},
		{"it is a longer log dir", "ab", With{logDir(Has("t-0", "abc"))}, "may be newer"},
		{"it has no high watermarks", "ab", With{logDir(Has("t-0", "a"), unused)}, "may be newer"},
		{"no broker has run on the outer one", "", With{unused, logDir(Has("t-0", ""))}, "may be newer"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		inside := d.LookInto(c.Path("old"))
		return Those(If(inside.Harmless(), "harmless"), If(inside.IsBackup(), "backup"), If(inside.OnlyHere != "", "only here"), If(inside.MayBeNewer, "may be newer"))
	})
}

func TestTheModeOfALogDir(t *testing.T) {
	const mismatch = "mode-mismatch"
	withID := Meta("version=0 broker.id=0 directory.id=" + DiskID("0").String())
	rows{
		{"ZooKeeper with Kafka 3.9", "a", With{Config(withZooKeeper, "0"), Release(3, 9)}, ""},
		{"ZooKeeper with Kafka 4", "a", With{Config(withZooKeeper, "0"), Release(4, 0)}, "error " + mismatch},
		{"ZooKeeper on a KRaft disk", "a", With{single, Config(withZooKeeper, "0")}, "error " + mismatch},
		{"that broker is being migrated", "a", With{single, Config(withZooKeeper+" zookeeper.metadata.migration.enable=true", "0")}, ""},
		{"a controller on a ZooKeeper disk", "a", With{Config(onlyVoter, "0")}, "error " + mismatch},
		{"a KRaft broker on a ZooKeeper disk", "a", With{Config(onlyBroker, "0")}, "warning " + mismatch},
		{"the disk has a directory id", "a", With{withID, Config(onlyBroker, "0")}, ""},
		{"the disk has no partitions", "a", With{gone, Config(onlyBroker, "0")}, ""},
		{"rebuild-metadata has restored its topics", "a", With{restored, Config(onlyVoter, "0")}, ""},
		{"it has a metadata log", "a", With{Topic("t", 0), Voters(9), Config(onlyBroker, "0")}, ""},
		{"the controllers have its topics", "a", With{Config(onlyBroker, "0"), peer(1, Topic("t", 0), Voters(9))}, ""},
	}.check(t, mismatches)
}

func TestAMissingMetadataLog(t *testing.T) {
	const missing, misplaced = "metadata-log-missing", "error metadata-log-misplaced"
	bootstrap := Write("bootstrap.checkpoint", cluster.AppendCheckpoint(nil, 0, 1, []cluster.Record{cluster.FeatureRecord("metadata.version", 21)}))
	others := peer(1, Topic("t", 0), Voters(0, 1, 2))
	rows{
		{"the only controller lacks it", "a", With{Formatted, bootstrap, Config(onlyVoter, "0")}, "error " + missing},
		{"one of three controllers lacks it", "a", With{Formatted, Config(oneOfThree, "0")}, "warning " + missing},
		{"a broker fetches it", "a", With{Formatted, Config(onlyBroker, "0")}, ""},
		{"the configuration has no roles", "a", With{Formatted, Config("node.id=0", "0")}, "warning " + missing},
		{"it may be on another disk", "a", With{Formatted}, "warning " + missing},
		{"both disks lack it", "a", With{Formatted, Disk("b", Formatted)}, "warning " + missing},
		{"another disk has it", "a", With{Formatted, Disk("b", Formatted, Topic("t", 0), Voters(0), Stopped)}, ""},
		{"a registered disk wasn't given", "a", With{Formatted, peer(1, Register(0, "0", "b"), Voters(0, 1, 2))}, ""},
		{"no other voter would have the log", "a", With{Formatted, peer(1, Register(0, "0", "b"), Voters(0))}, "warning " + missing},
		{"all registered disks were given", "a", With{Formatted, peer(1, Register(0, "0"), Voters(0, 1, 2))}, "warning " + missing},
		{"rebuild-metadata has restored the topics", "a", With{Formatted, restored, Config(onlyVoter, "0")}, ""},
		{"a new node", "a", With{Formatted, gone, unused}, ""},
		{"a new node in a cluster with topics", "a", With{Formatted, gone, unused, peer(1, Topic("t", 1), Voters(0, 1, 2))}, "warning " + missing},
		{"a node has run on the emptied disk", "a", With{Formatted, gone}, "warning " + missing},
		{"the configuration shows that nothing is lost", "a", With{Formatted, gone, Config(onlyVoter, "0")}, ""},

		{"the only controller has lost its segments", "a", With{single, withoutMetadataSegments}, "error " + missing},
		{"one of three has", "a", With{KRaft(0), Voters(0, 1, 2), withoutMetadataSegments}, "warning " + missing},
		{"a broker has", "a", With{KRaft(0), Voters(9), withoutMetadataSegments}, ""},
		{"one of three was formatted again", "a", With{blankMetadata, Config(oneOfThree, "0")}, "warning " + missing},
		{"it has no partitions", "a", With{blankMetadata, gone, Config(oneOfThree, "0")}, ""},
		{"another node shows that there are topics", "a", With{blankMetadata, Config(oneOfThree, "0"), others}, "warning " + missing},
		{"the formatted node is only a broker", "a", With{blankMetadata, Config(onlyBroker, "0"), peer(1, Topic("t", 0), Voters(9))}, ""},
		{"the formatted node restores the topics", "a", With{blankMetadata, restored, Config(oneOfThree, "0"), others}, ""},

		{"it is gone beside a running node", "a", With{Formatted, Config(onlyBroker, "0"), Running}, "error " + missing},
		{"both disks of that node are locked", "a", With{Formatted, Disk("b", Formatted, Running), Config(onlyBroker, "0", "b"), Running}, "error " + missing},
		{"the running node may have another disk", "a", With{Formatted, Running}, ""},
		{"its configuration was edited since", "a", With{Formatted, Disk("b", Formatted, Metadata(), Running), Config(onlyBroker, "0", "b"), Running}, ""},
		{"the running node has lost its segments", "a", With{single, withoutMetadataSegments, Running}, "error " + missing},
		{"it is in its first start", "a", With{Formatted, gone, Mkdir(MetadataDir), Running}, ""},
		{"its migration may have been reverted", "a", With{single, withoutMetadataSegments, Meta("version=0 broker.id=0"), Running}, ""},
		{"a running broker with ZooKeeper", "a", With{Config(withZooKeeper, "0"), Running}, ""},

		{"it isn't in the first of log.dirs", "a", With{single, Disk("b", Formatted), Config(onlyVoter, "b", "0")}, misplaced},
		{"metadata.log.dir names its disk", "a", With{single, Disk("b", Formatted, Stopped), Config(onlyVoter+" metadata.log.dir=0", "b", "0")}, ""},
		{"two registered disks have one", "a", With{single, secondKRaftDisk(Copy("../0/"+MetadataDir, MetadataDir), Stopped)}, "b: " + misplaced},
	}.check(t, mismatches)
}

func TestTheQuorumOfAController(t *testing.T) {
	const mismatch = "quorum-mismatch"
	const dynamic = "process.roles=broker,controller node.id=0 controller.quorum.bootstrap.servers=h:1"
	kafka37 := With{MetadataVersion(19), Release(3, 7)}
	oneMore := Config(onlyVoter+",1@h:1", "0")
	rows{
		{"the voters are the same", "a", With{kafka37, single, Config(onlyVoter, "0")}, ""},
		{"Kafka 3.7 refuses another voter", "a", With{kafka37, single, oneMore}, "error " + mismatch},
		{"Kafka 3.7 refuses fewer voters", "a", With{kafka37, KRaft(0), Voters(0, 1), Config(onlyVoter, "0")}, "error " + mismatch},
		{"later releases accept one change", "a", With{single, oneMore}, ""},
		{"two changes allow two majorities", "a", With{single, Config(oneOfThree, "0")}, "warning " + mismatch},
		{"a broker doesn't vote", "a", With{KRaft(0), Voters(8), Config(onlyBroker, "0")}, ""},
		{"a static quorum needs its voters", "a", With{single, Config(dynamic, "0")}, "error " + mismatch},
		{"both settings are there", "a", With{single, Config(onlyVoter+" controller.quorum.bootstrap.servers=h:1", "0")}, ""},
		{"a broker may use bootstrap servers", "a", With{kafka37, KRaft(0), Voters(9), Config(dynamic+" process.roles=broker", "0")}, ""},
		{"a dynamic quorum", "a", With{single, DynamicVoters("0"), Config(dynamic, "0")}, ""},
		{"only quorum-state shows that it is dynamic", "a", With{single, Write(QuorumState, `{"leaderId":0,"leaderEpoch":1,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`), Config(dynamic, "0")}, ""},
		{"neither setting is there", "a", With{single, Config("process.roles=broker,controller node.id=0", "0")}, ""},
		{"the controller has never run", "a", With{blankMetadata, gone, Voters(0), Config(dynamic, "0")}, ""},

		{"the only voter has another directory id", "a", With{single, DynamicVoters("old")}, "error " + mismatch},
		{"one of two voters has", "a", With{single, DynamicVoters("old", "1")}, "warning " + mismatch},
		{"the quorum has no id for it", "a", With{single, DynamicVoters("")}, ""},
		{"the log dir has no id to compare", "a", With{single, DynamicVoters("0"), Meta("version=1 node.id=0 cluster.id=c")}, ""},
		{"its other disk has no metadata log", "a", With{single, DynamicVoters("0"), secondKRaftDisk(Stopped)}, ""},

		{"quorum-state is gone, and other voters weren't given", "a", With{KRaft(0), Config(oneOfThree, "0")}, "warning quorum-state-malformed"},
		{"it is the only voter", "a", With{KRaft(0), Config(onlyVoter, "0")}, ""},
		{"the other voter was given", "a", With{KRaft(0), oneMore, peer(1, Metadata(), Voters(1, 0))}, ""},
		{"the node is only a broker", "a", With{KRaft(0), Config(onlyBroker, "0")}, ""},
		{"its metadata log is damaged anyway", "a", With{KRaft(0), tornMetadata, Config(oneOfThree, "0")}, ""},
	}.check(t, mismatches)
}

// Kafka 3.9 has the metadata.version 21.
func TestTheReleaseOfANode(t *testing.T) {
	const mismatch = "release-mismatch"
	lowered := With{MetadataVersion(22), MetadataVersion(21)}
	rows{
		{"it has the metadata.version", "a", With{single, Release(3, 9)}, ""},
		{"it is too old", "a", With{single, Release(3, 8)}, "error " + mismatch},
		{"a running node can't be moved to it", "a", With{single, Release(3, 8), Running}, "error " + mismatch},
		{"the broker has two disks", "a", With{single, secondKRaftDisk(Stopped), Release(3, 8)}, "error " + mismatch},
		{"a controller replays a higher level", "a", With{single, lowered, Release(3, 9)}, "error " + mismatch},
		{"a broker doesn't", "a", With{KRaft(0), Voters(9), lowered, Release(3, 9)}, ""},
		{"the node may be a controller", "a", With{KRaft(0), lowered, Release(3, 9)}, "warning " + mismatch},
		{"without meta.properties, it may be a copy", "a", With{single, lowered, noMeta, Config(onlyVoter, "0"), Release(3, 9)}, "error log-dir-unformatted, warning " + mismatch},
		{"Kafka 4.0 refuses a broker's name that is no number", "a", With{single, brokerConfig("b", "log.retention.ms", "1"), Release(4, 0)}, "error " + mismatch},
		{"Kafka 3.9 accepts that name", "a", With{single, brokerConfig("b", "log.retention.ms", "1"), Release(3, 9)}, ""},
		{"Kafka 4.1 refuses small segments", "a", With{single, TopicConfig("segment.bytes", "1048575"), Release(4, 1)}, "error " + mismatch},
		{"it accepts 1 MiB", "a", With{single, TopicConfig("segment.bytes", "1048576"), TopicConfig("segment.ms", "5"), Release(4, 1)}, ""},
		{"Kafka 4.0 accepts small segments", "a", With{single, TopicConfig("segment.bytes", "100"), Release(4, 0)}, ""},
	}.check(t, mismatches)
}

// Since Kafka 4.1, the cleaner's thread dies if two log dirs have a line for one partition.
func TestSurplusCleanerLines(t *testing.T) {
	const surplus = "b: error cleaner-offset-left-behind"
	line := secondKRaftDisk(CleanedTo(1), Stopped)
	rows{
		{"the line is with its partition", "a<", With{single, secondKRaftDisk(Stopped)}, ""},
		{"both disks have it", "a<", With{single, line}, surplus},
		{"the next compaction repeats it", "a", With{single, compacted, line}, surplus},
		{"the topic isn't compacted", "a", With{single, TopicConfig("cleanup.policy", "delete"), line}, ""},
		{"it was compacted earlier", "a<", With{single, TopicConfig("cleanup.policy", "delete"), line}, surplus},
		{"Kafka 4.0 uses either line", "a<", With{single, line, Release(4, 0)}, "b: info cleaner-offset-left-behind"},
		{"only one disk lists a partition that is gone", "a", With{single, gone, line}, ""},
		{"both list a partition that is gone", "a<", With{single, gone, line}, surplus},
		{"both have the partition", "a<", With{single, line, On("b", Mkdir("t-0"))}, ""},
		{"a running broker is moving it", "a<", With{single, line, On("b", Mkdir("t-0"+Future), Running)}, ""},
		{"a running broker isn't", "a<", With{single, line, On("b", Running)}, surplus},
		{"a stopped broker was moving it", "a<", With{single, line, On("b", Mkdir("t-0"+Future))}, surplus},
	}.check(t, mismatches)
}

func TestCachedRemoteIndexes(t *testing.T) {
	name := "remote-log-index-cache/0_" + DiskID("segment").String()
	rows{
		{"an intact index", "a", With{Write(name+".index", "")}, "[]"},
		{"a damaged index", "a", With{Write(name+".index", "x")}, "[harms consumers]"},
		{"startup checks a complete set", "a", With{Write(name+".index", "x"), Write(name+".timeindex", ""), Write(name+".txnindex", "")}, "[fails startup]"},
		{"an intact set", "a", With{Write(name+".index", ""), Write(name+".timeindex", ""), Write(name+".txnindex", "")}, "[]"},
		{"an index can't be read", "a", With{Write(name+".index", ""), Unreadable(name + ".index")}, "[unread]"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		var effects []string
		for _, f := range d.Fit().Faults {
			switch {
			case f.Code == finding.IOError:
				effects = append(effects, "unread")
			case f.Detail.Harms == nil:
				effects = append(effects, "harms consumers")
			default:
				effects = append(effects, "fails startup")
			}
		}
		return fmt.Sprint(effects)
	})
}

// journal turns the log dir into Graylog's journal, with the offsets 0 and 1.
var journal = With{Copied, Legacy(0, 2), noSnapshots, Rename("t-0", journalDir)}

const journalDir = logdir.GraylogTopic + "-0"

func readOffset(content string) Change { return Write(logdir.GraylogReadOffset, content) }

// Recovery may truncate the journal, so that its end is only an upper bound.
func TestTheNextOffsetOfGraylogsJournal(t *testing.T) {
	rows{
		{"it has messages", "ab", With{journal, readOffset("5")}, "gets offset 2, or lower"},
		{"it is empty", "ab", With{journal, readOffset("5"), Empty(journalDir + "/0.log")}, "gets offset 0"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(d.Fit().Faults), "gets offset 2", "gets offset 0", "or lower")
	})
}

func TestGraylogsReadOffset(t *testing.T) {
	rows{
		{"all messages are processed", "ab", With{journal, readOffset("1")}, ""},
		{"it is at the next message", "ab", With{journal, readOffset("2")}, "error journal-read-offset"},
		{"it is no number", "ab", With{journal, readOffset("x")}, "error journal-read-offset"},
		{"Graylog is running", "ab", With{journal, readOffset("2"), Running}, ""},
		{"the end of the journal can't be read", "ab", With{journal, readOffset("1"), Unreadable(journalDir + "/0.log")}, ""},
	}.check(t, mismatches)
}

// Startup needs 32 blocks and 16 files for the node, and 4 blocks and 2 files for each partition. A segment without
// indexes takes 3 more of each. A block has 4096 bytes.
func TestRoomForStartup(t *testing.T) {
	const block = 4096
	disk := func(space logdir.Space) Change {
		space.Size, space.Block = 1<<30, block
		return Do(func(c *Cluster) {
			c.Options.Space = func(string) (logdir.Space, error) { return space, nil }
			c.Options.User = &evidence.User{} // root, whom no file's owner can stop
		})
	}
	inodes := func(free int64) Change { return disk(logdir.Space{Free: 1 << 29, Inodes: 1000, FreeInodes: free}) }
	rows{
		{"there is room", "a", With{disk(logdir.Space{Free: 37 * block})}, ""},
		{"the new checkpoints don't fit", "a", With{disk(logdir.Space{Free: 36 * block})}, "warning disk-full"},
		{"other files aren't written again", "a", With{disk(logdir.Space{Free: 37 * block}), Zeros("notes.txt", block)}, ""},
		{"new indexes don't fit", "a", With{disk(logdir.Space{Free: 37 * block}), Remove("0.index")}, "warning disk-full"},
		{"one block is free", "a", With{disk(logdir.Space{Free: block})}, "warning disk-full"},
		{"a segment without a log needs no index", "a|b", With{disk(logdir.Space{Free: 37 * block}), Remove("0.log", "0.index")}, ""},
		{"no block is free", "a", With{disk(logdir.Space{Free: block - 1})}, "error disk-full"},
		{"root may use the reserved blocks", "a", With{disk(logdir.Space{Reserved: 37 * block})}, ""},
		{"a read-only mount may be a copy", "a", With{disk(logdir.Space{ReadOnly: true})}, "warning disk-full"},
		{"there are enough inodes", "a", With{inodes(18)}, ""},
		{"one inode is lacking", "a", With{inodes(17)}, "warning disk-full"},
		{"new indexes have no inodes", "a", With{inodes(18), Remove("0.index")}, "warning disk-full"},
		{"no inode is free", "a", With{inodes(0)}, "error disk-full"},
	}.check(t, mismatches)
}

func TestRecordsThatApacheKafkaCantRead(t *testing.T) {
	unknownRecord := func(offset int64) []byte {
		return batchtest.NewBatch(offset, 1, batchtest.Record{Value: []byte{1, 99, 0, 0}}).WithEpoch(1).Encode()
	}
	unknownType := Append(MetadataLog, unknownRecord(4))
	withLevel := func(name string, level int16) Change {
		return With{Formatted, Metadata(cluster.FeatureRecord(name, level)), Topic("t", 0), Voters(0)}
	}
	rows{
		{"an unknown type", "a", With{single, unknownType}, "warning record-undecodable"},
		{"Confluent has its own types", "a", With{withLevel("confluent.metadata.version", 100), unknownType}, ""},
		{"a newer release may have it", "a", With{withLevel("metadata.version", 999), unknownType}, ""},
		{"the log has no metadata.version", "a", With{Formatted, Voters(0), Write(MetadataLog, unknownRecord(0))}, ""},
		{"damage may hide a later metadata.version", "a", With{single, unknownType, tornMetadata}, ""},
	}.check(t, mismatches)
}

func TestANodeWithoutMetadataSegmentsGoesBackToASnapshot(t *testing.T) {
	rows{
		{"it has one", "a", With{single, MetadataSnapshot(2, nil), withoutMetadataSegments}, "true"},
		{"it has none", "a", With{single, withoutMetadataSegments}, "false"},
		{"it has its segments", "a", With{single, MetadataSnapshot(2, nil)}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.MetadataGoesBack()) })
}

func TestAMissingDiskNamesItsOnlyReplicas(t *testing.T) {
	onB := func(replicas ...int32) Change {
		disks := []cluster.UUID{DiskID("b"), DiskID("1")}[:len(replicas)]
		return With{single, Register(0, "0", "b"), gone, neighbor, State(cluster.Partition{Replicas: replicas, ISR: replicas, Directories: disks})}
	}
	rows{
		{"one replica", "a", With{onB(0), Config(onlyVoter, "0")}, "has no disk, the only replica of t-0"},
		{"two replicas", "a", With{onB(0, 1), Config(onlyVoter, "0")}, "has no disk"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(d.Fit().Faults), "has no disk", "the only replica of t-0")
	})
}

func TestRoomRepeatsTheCheckOfOneDisk(t *testing.T) {
	c := Changed(t, "a")
	c.Options.Space = func(string) (logdir.Space, error) { return logdir.Space{Size: 1 << 30, Block: 4096}, nil }
	if d := firstDir(c); d.Room(c.Path(".")) == nil || d.Room(c.Path("../other")) != nil {
		t.Error("it reports the wrong disk")
	}
}

// The broker doesn't run as root, so it can't use the reserved blocks.
func TestTheFindingAboutAFullDisk(t *testing.T) {
	const size, block = 1 << 30, 4096
	disk := func(space logdir.Space) Change {
		return Do(func(c *Cluster) {
			c.Options.Space = func(string) (logdir.Space, error) { return space, nil }
			c.Options.User = &evidence.User{UID: 54321}
		})
	}
	rows{
		{"one block is free", "a", With{disk(logdir.Space{Size: size, Block: block, Free: block})}, "may fail"},
		{"only reserved blocks are", "a", With{disk(logdir.Space{Size: size, Block: block, Reserved: size / 20})}, "fails at its first write"},
		{"it is mounted read-only", "a", With{disk(logdir.Space{Size: size, Block: block, ReadOnly: true})}, "fails at its first write, only holds a copy"},
		{"the file system reports no size", "a", With{disk(logdir.Space{Block: block, Unmeasured: true})}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		f := d.Room(c.Path("."))
		if f == nil {
			return ""
		}
		return Phrases(f.Message+f.Broker, "may fail", "fails at its first write", "only holds a copy")
	})
}

// If a volume is mounted one level too high, the inner directory is the real log dir.
func TestWhenANestedLogDirIsTheRealOne(t *testing.T) {
	rows{
		{"the outer one has a topic", "a", With{inner("data")}, "false"},
		{"it has none", "a", With{inner("data"), gone}, "true"},
		{"it has only a metadata log", "a", With{inner("data"), gone, single}, "true"},
		{"its only partition is that volume", "a", With{inner("data-0"), gone, unused}, "true"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Fit().NoLogDir) })
}

func TestWhatShowsThatALogDirIsACopy(t *testing.T) {
	backup := Disk("b", Copy("../0", "."))
	withID := Meta("version=0 broker.id=0 directory.id=" + DiskID("0").String())
	rows{
		{"both have a directory id", "a", With{withID, backup}, "same directory.id"},
		{"the backup is from before Kafka 3.7", "a", With{backup, withID}, "same partitions"},
		{"the backup was given first", "a", With{backup, On("b", withID)}, "same partitions"},
	}.check(t, func(c *Cluster, _ *evidence.Dir) string {
		s := c.Open()
		return Phrases(s.DirEvidence(s.Dirs()[1]).Fit().Unverified[0].Message, "same directory.id", "same partitions")
	})
}

// The partitions are on the disk b, and the first log dir still has their lines.
func TestTheMessageAboutSurplusCleanerLines(t *testing.T) {
	moved := With{single, compacted, gone, CleanedTo(1)}
	rows{
		{"the other disk has no line yet", "a", With{moved, secondKRaftDisk(Has("t-0", "a"))}, "next compaction"},
		{"it has one", "a", With{moved, secondKRaftDisk(Has("t-0", "a<"))}, "and so does"},
		{"it has two", "a", With{moved, Line(CleanerOffsets, "t-1", 1), secondKRaftDisk(Has("t-0", "a<"), Has("t-1", "a<"))}, "and so does, such line"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(d.Fit().Faults), "next compaction", "and so does", "such line")
	})
}

// The feature that needs the newest release comes first, because it tells the operator what to install.
func TestOneFindingNamesAllFeaturesThatAReleaseLacks(t *testing.T) {
	rows{
		{"one", "a", With{single, Release(3, 8)}, "can't use metadata.version"},
		{"two", "a", With{single, Metadata(cluster.FeatureRecord("group.version", 1)), Release(3, 8)}, "can't use group.version, Nor can it use metadata.version"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(d.Fit().Faults[0].Message, "can't use metadata.version", "can't use group.version", "Nor can it use metadata.version")
	})
}

// The broker has moved t-0 to the first log dir after that was listed, so the line belongs there.
func TestACleanerLineMayArriveWithItsPartition(t *testing.T) {
	c := Changed(t, "a<", single, gone, secondKRaftDisk(Has("t-0", "a<")), Running)
	d := firstDir(c)
	if d.SurplusCleanerLines() == nil {
		t.Fatal("the line isn't surplus before the move")
	}
	c.Apply(Mkdir("t-0"))
	if lines := d.SurplusCleanerLines(); lines != nil {
		t.Errorf("got %v", lines)
	}
}
