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

// A KRaft node refuses a log dir without meta.properties, whereas a broker with ZooKeeper writes that file. The finding is a warning if
// the files don't prove that startup fails. "b: " marks a finding about the second log dir, b, and "" means no finding. single is the
// only node of a KRaft cluster, and unused removes the checkpoints that show that a broker has run.
func TestAnUnformattedLogDir(t *testing.T) {
	const unformatted = "log-dir-unformatted"
	rows{
		// The only log dir lacks meta.properties.
		{"a KRaft node has used the log dir", "a", With{single, noMeta}, "error " + unformatted},
		{"an unused directory may only hold copies", "a", With{single, noMeta, unused}, "warning " + unformatted},
		{"the configuration names the unused directory", "a", With{single, noMeta, unused, Config(onlyVoter, "0")}, "error " + unformatted},
		{"a running node has already passed this check", "a", With{single, noMeta, Running}, ""},
		{"the broker's mode is unknown", "a", With{noMeta}, "warning " + unformatted},
		{"the broker uses ZooKeeper", "a", With{noMeta, Config(withZooKeeper, "0")}, ""},
		{"Kafka 2.7 has no KRaft", "a", With{noMeta, Release(2, 7)}, ""},
		{"Kafka 4.0 has only KRaft", "a", With{noMeta, Release(4, 0)}, "error " + unformatted},

		// The disk b may not be mounted. A broker with ZooKeeper starts anyway, and takes b for a new disk.
		{"a KRaft disk doesn't exist", "a", With{single, wholeBroker, Config(onlyVoter, "0", "b")}, "b: error " + unformatted},
		{"a ZooKeeper disk doesn't exist", "a", With{wholeBroker, Config(withZooKeeper, "0", "b")}, "b: warning log-dir-missing"},
		{"an empty directory beside a KRaft disk", "a", With{single, wholeBroker, Disk("b")}, "b: error " + unformatted},
		{"an empty directory beside a ZooKeeper disk", "a", With{wholeBroker, Disk("b")}, "b: warning log-dir-missing"},

		// The disk b has partitions, but no meta.properties. That is an error if they show that b is a disk of the KRaft broker.
		{"all partitions in b are assigned to the KRaft broker", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor)}, "b: error " + unformatted},
		{"one partition in b isn't assigned to the broker", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor, Has("v-0", "a"))}, "b: warning " + unformatted},
		{"the unassigned partition waits for its deletion, so it doesn't count", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor, Mkdir("v-0"+Deleting))}, "b: error " + unformatted},
		{"the broker has the partition on its other disk, so b may be a copy", "a", With{single, OnDisk("t", "0"), Disk("b", Has("t-0", "a"))}, "b: warning " + unformatted},
		{"no broker has used b, so it may be a copy", "a", With{single, Topic("u", 0), OnDisk("u", "b"), Disk("b", neighbor, unused)}, "b: warning " + unformatted},
	}.check(t, mismatches)
}

// The node id in meta.properties must match the configuration and the registrations, and all nodes of a cluster must have the same
// cluster id. "1: " marks a finding about the log dir of node 1.
func TestTheIDsOfALogDir(t *testing.T) {
	const noID = "broker.id=-1 zookeeper.connect=h:1"
	ofCluster := func(id string) Change {
		return Do(func(c *Cluster) {
			c.Apply(Write("meta.properties", strings.Replace(string(c.Read(c.Path("meta.properties"))), "cluster.id=c", "cluster.id="+id, 1)))
		})
	}
	asBroker := With{Register(1, "1"), Voters(9)}
	rows{
		// The configuration has a node id.
		{"the ids match", "a", With{single, Config(onlyVoter, "0")}, ""},
		{"the configuration is for node 1, and the log dir for node 0", "a", With{Config("broker.id=1 zookeeper.connect=h:1", "0")}, "error node-id-mismatch"},
		{"the configuration is for node 0, and the log dir for node 1", "a", With{Meta("version=0 broker.id=1"), Config(withZooKeeper, "0")}, "error node-id-mismatch"},

		// The configuration has no id. Unless a meta.properties has one, the broker gets a new id, and serves none of its partitions.
		{"meta.properties has the id", "a", With{Config(noID, "0")}, ""},
		{"meta.properties is gone", "a", With{noMeta, Config(noID, "0")}, "error node-id-mismatch"},
		{"a power cut has emptied meta.properties", "a", With{Empty("meta.properties"), Config(noID, "0")}, "error node-id-mismatch"},
		{"a disk that wasn't given may have the id", "a", With{noMeta, Config(noID, "x")}, "warning node-id-mismatch"},
		{"another disk has the id", "a", With{noMeta, secondDisk(), Config(noID, "0", "b")}, ""},
		{"neither disk has the id", "a", With{noMeta, Disk("b", neighbor), Config(noID, "0", "b")}, "error node-id-mismatch"},
		{"a broker without partitions may get a new id", "a", With{noMeta, gone, Config(noID, "0")}, ""},

		// The registration of a directory id shows which broker owns the disk.
		{"broker 1 has registered the disk of node 0", "a", With{single, Register(0), Register(1, "0")}, "error node-id-mismatch"},
		{"broker 0 has registered the disk of node 1", "a", With{single, Meta("version=1 node.id=1 cluster.id=c directory.id=" + DiskID("0").String()), leadsInEpoch(0, 1)}, "error node-id-mismatch"},

		// Two nodes have different cluster ids. That is an error if a common topic id proves that they are one cluster. The node in the
		// minority gets the finding, or in a tie the later one.
		{"the nodes share a topic id", "a", With{single, peer(1, asBroker, ofCluster("x"))}, "1: error cluster-id-mismatch"},
		{"node 0 is in the minority", "a", With{single, ofCluster("x"), peer(1, asBroker), peer(2, Metadata(), Voters(9))}, "error cluster-id-mismatch"},
		{"node 1 also has a topic of its own", "a", With{single, peer(1, asBroker, ofCluster("x"), Has("a-0", "a"))}, "1: error cluster-id-mismatch"},
		{"different topic ids show two separate clusters", "a", With{single, peer(1, asBroker, ofCluster("x"), otherTopicID)}, ""},
		{"without topic ids, nothing connects the nodes", "a", With{Meta("version=0 broker.id=0 cluster.id=c"), noTopicID, Broker(1, "a", Meta("version=0 broker.id=1 cluster.id=x"), noTopicID)}, ""},
		{"node 1 has no cluster id to compare", "a", With{Meta("version=0 broker.id=0 cluster.id=c"), Broker(1, "a")}, ""},
		{"node 0 has no cluster id to compare", "a", With{Broker(1, "a", Meta("version=0 broker.id=1 cluster.id=c"))}, ""},

		// Without a common topic id, it is a warning if the metadata of one node lists the other node.
		{"the cluster of node 0 has registered node 1 as a broker", "a", With{single, Register(1), peer(1, asBroker, ofCluster("x"), otherTopicID)}, "1: warning cluster-id-mismatch"},
		{"the cluster of node 0 has registered node 1 as a controller", "a", With{single, RegisterController(1), peer(1, asBroker, ofCluster("x"), otherTopicID)}, "1: warning cluster-id-mismatch"},
		{"node 1 has node 0 as a voter", "a", With{single, peer(1, Register(1, "1"), Voters(0), ofCluster("x"), otherTopicID)}, "1: warning cluster-id-mismatch"},
	}.check(t, mismatches)
}

// A broker doesn't start with two log dirs whose meta.properties conflict. That is an error if there is evidence that one broker is
// going to use both, and otherwise a warning, because they may be two fixtures, or a disk and its backup. "b: " or "1: " names the log
// dir with the finding, unless that is the first one.
func TestLogDirsThatABrokerCantUseTogether(t *testing.T) {
	const conflict = "meta-properties-conflict"
	inC, inX := Meta("version=0 broker.id=0 cluster.id=c"), Meta("version=0 broker.id=0 cluster.id=x")
	backup := Disk("b", Copy("../0", "."))
	rows{
		// The ids match, or nothing shows that the log dirs are used together.
		{"two disks with the same ids", "a", With{inC, Disk("b", inC, neighbor)}, ""},
		{"a disk and its backup", "a", With{backup}, "b: warning " + conflict},
		{"two fixtures of different clusters", "a", With{inC, Disk("b", inX, neighbor)}, "b: warning " + conflict},

		// The cluster ids differ, or the directory ids are equal, and there is evidence that one broker will use both.
		{"log.dirs has both log dirs", "a", With{inC, Disk("b", inX, neighbor), Config(withZooKeeper, "0", "b")}, "b: error " + conflict},
		{"the second log dir has no partitions, so it is a new disk", "a", With{inC, Disk("b", inX)}, "b: error " + conflict},
		{"the first log dir has no partitions, so it is a new disk", "a", With{inC, gone, unused, Disk("b", inX, neighbor)}, "b: error " + conflict},
		{"the broker has registered several disks", "a", With{single, Register(0, "0", "b"), Disk("b", Meta("version=1 node.id=0 cluster.id=x"), neighbor, Stopped)}, "b: error " + conflict + ", warning metadata-log-missing"},
		{"only meta.properties was copied, so b is no backup", "a", With{single, Disk("b", Copy("../0/meta.properties", "meta.properties"), neighbor)}, "b: error " + conflict},

		// Other pairs of log dirs.
		{"two empty log dirs with one directory id may be a new disk and its backup", "a", With{Formatted, gone, unused, backup}, "b: warning " + conflict},
		{"one log dir lacks the cluster id, which releases before 3.7 refuse", "a", With{Disk("b", inC, neighbor)}, "warning " + conflict},
		{"a directory id shows Kafka 3.7 or later, which adds the missing cluster id", "a", With{Disk("b", Meta("version=0 broker.id=0 cluster.id=c directory.id="+DiskID("b").String()), neighbor)}, ""},
		{"each log dir has a metadata log, so they are two nodes", "a", With{single, Disk("b", Formatted, Metadata(), Voters(0))}, "b: warning " + conflict},
		{"log.dirs has the disks of two brokers", "a", With{Broker(1, "a", gone, unused), Config("zookeeper.connect=h:1", "0", "1")}, "1: error " + conflict},
		{"the configured broker.id shows which disk is wrong", "a", With{Broker(1, "a", gone, unused), Config(withZooKeeper, "0", "1")}, "1: error node-id-mismatch"},
		{"two brokers aren't used together", "a", With{Broker(1, "a")}, ""},
	}.check(t, mismatches)
}

// If a disk is missing or was wiped, the broker recreates its partitions without any records, so that is an error. In hadB, the only
// node of a KRaft cluster has registered the disks 0 and b, and its metadata puts u-0 on b. The last arguments of Config are log.dirs. A
// prefix such as "new: " names the log dir with the finding, unless that is 0.
func TestDisksThatAreMissing(t *testing.T) {
	const missing = "error log-dir-missing"
	hadB := With{single, Register(0, "0", "b"), Topic("u", 0), OnDisk("u", "b")}
	withoutID := Meta("version=1 node.id=0 cluster.id=c")
	rows{
		// The metadata puts u-0 on the disk b. Only log.dirs can prove that the broker will start without b.
		{"log.dirs has both disks", "a", With{hadB, Disk("b", Formatted, neighbor), Config(onlyVoter, "0", "b")}, ""},
		{"log.dirs lacks b", "a", With{hadB, Config(onlyVoter, "0")}, missing},
		{"log.dirs lacks b, although the operator has given it to kafsck", "a", With{hadB, Disk("b", Formatted, neighbor), Config(onlyVoter, "0")}, missing},
		{"Kafka has unregistered b after a failure, but u-0 is still assigned to b", "a", With{hadB, Register(0, "0"), Config(onlyVoter, "0")}, missing},
		{"without a configuration, the operator may just not have given b", "a", hadB, ""},
		{"u-0 was moved to the remaining disk", "a", With{hadB, neighbor, Config(onlyVoter, "0")}, ""},
		{"the remaining disk has only a stray of u-0", "a", With{hadB, Mkdir("u-0" + Stray), Config(onlyVoter, "0")}, missing},
		{"b had no partition", "a", With{single, Register(0, "0", "b"), Config(onlyVoter, "0")}, ""},

		// log.dirs has another disk instead of b. The finding is about the new disk if there is one, and else about the first.
		{"a new disk has replaced b", "a", With{hadB, Disk("new", Formatted), Config(onlyVoter, "0", "new")}, "new: " + missing},
		{"the new disk wasn't given", "a", With{hadB, Disk("new", Formatted, Withheld), Config(onlyVoter, "0", "new")}, missing},
		{"a broker has used the replacement before, so it isn't new", "a", With{hadB, Disk("new", Formatted, Stopped), Config(onlyVoter, "0", "new")}, missing},
		{"the other disk was registered together with b, so it isn't new", "a", With{hadB, Register(0, "0", "b", "c"), Disk("c", Formatted), Config(onlyVoter, "0", "c")}, missing},

		// If one of several disks loses its directory id, the controller takes the old id for a failed disk.
		{"b has u-0, but has lost its directory id", "a", With{hadB, Disk("b", withoutID, neighbor)}, "b: warning log-dir-unformatted"},
		{"the disk without an id has other partitions, so it isn't b", "a", With{hadB, Disk("b", withoutID, Has("v-0", "a"))}, ""},
		{"the only disk just gets a new id", "a", With{single, OnDisk("t", "0"), withoutID}, ""},

		// The log dir has neither t-0 nor checkpoints. It was wiped if nothing else is left, and it should have the only replica.
		{"the only replica was wiped", "a", With{single, gone, unused, Config(onlyVoter, "0")}, missing},
		{"without a configuration, the log dir may be a separate metadata.log.dir", "a", With{single, Register(0), gone, unused}, ""},
		{"a clean-shutdown marker is left", "a", With{single, OnDisk("t", "0"), gone, unused, Stopped}, ""},
		{"another partition is left", "a", With{single, gone, neighbor, unused}, ""},
		{"one of two replicas was wiped", "a", With{KRaft(0, 1), Voters(0), gone, unused, Config(onlyVoter, "0")}, ""},
		{"t-0 is on another disk", "a", With{single, OnDisk("t", "0"), secondKRaftDisk(Has("t-0", "a")), gone, unused}, ""},
		{"the only replica was assigned to the wiped disk", "a", With{single, OnDisk("t", "0"), gone, unused}, missing},
	}.check(t, mismatches)
}

// inner makes a subdirectory look like a log dir.
func inner(name string) Change { return Write(name+"/meta.properties", "version=0\nbroker.id=0\n") }

// log.dirs must name each log dir itself, exactly once, and no log dir may contain another one. The last arguments of Config are
// log.dirs, and inner puts a meta.properties into a subdirectory. "b: " marks a finding about the second log dir, b, and "" means no
// finding.
func TestMistakesInLogDirs(t *testing.T) {
	const wrong = "error log-dirs-wrong"
	rows{
		// A path is at the wrong level.
		{"log.dirs names the log dir", "a", With{Config(withZooKeeper, "0")}, ""},
		{"log.dirs names the directory above", "a", With{wholeBroker, Withheld, Config(withZooKeeper, ".")}, wrong},
		{"log.dirs names a partition", "a", With{wholeBroker, Withheld, Config(withZooKeeper, "0/t-0")}, wrong},

		// A log dir is listed twice.
		{"log.dirs has two spellings of the log dir", "a", With{Config(withZooKeeper, "0", "0/")}, wrong},
		{"log.dirs repeats the same path", "a", With{Config(withZooKeeper, "0", "0")}, wrong},
		{"Kafka 4.2 drops the repetition", "a", With{single, Config(onlyVoter, "0", "0"), Release(4, 2)}, ""},
		{"Kafka 4.1 refuses the repetition", "a", With{single, Config(onlyVoter, "0", "0"), Release(4, 1)}, wrong},
		{"a controller loads no partitions, so the repetition is harmless", "a", With{single, gone, Config(onlyController, "0", "0"), Release(4, 1)}, ""},
		{"metadata.log.dir has another spelling", "a", With{single, Config(onlyVoter+" metadata.log.dir=0/", "0")}, wrong},
		{"ZooKeeper ignores metadata.log.dir", "a", With{Config(withZooKeeper+" metadata.log.dir=0/", "0")}, ""},

		// A disk is left out, which matters if it has partitions of its own.
		{"log.dirs leaves out the first disk", "a", With{secondDisk(neighbor), Config(withZooKeeper, "b")}, wrong},
		{"log.dirs leaves out the second disk", "a", With{secondDisk(neighbor), Config(withZooKeeper, "0")}, "b: " + wrong},
		{"log.dirs leaves out an empty disk", "a", With{secondDisk(), Config(withZooKeeper, "0")}, ""},
		{"log.dirs leaves out a copy", "a", With{secondDisk(Copy("../0/t-0", "t-0")), Config(withZooKeeper, "0")}, ""},
		{"a deleted partition in common doesn't make the disk a copy", "a", With{secondDisk(neighbor, Mkdir("t-0"+Deleting)), Config(withZooKeeper, "0")}, "b: " + wrong},

		// A subdirectory is a log dir, as after a volume was mounted one level too high.
		{"a subdirectory has a meta.properties", "a", With{inner("data")}, wrong},
		{"a subdirectory has checkpoints", "a", With{Has("u-0", "a"), Mkdir("data"), Rename("u-0", "data/u-0"), Copy(HighWatermarks, "data/"+HighWatermarks)}, wrong},
		{"a subdirectory with only a copy of a partition is no log dir", "a", With{Copy("t-0", "old/t-0")}, ""},
		{"a subdirectory has the only partitions", "a", With{Copy("t-0", "data/t-0"), gone}, wrong},
		{"the inner log dir is named like a partition", "a", With{gone, unused, inner("data-0")}, wrong},
		{"a partition that the broker has loaded isn't searched", "a", With{inner("t-0")}, ""},
		{"the broker is running anyway", "a", With{inner("data"), Running}, ""},
		{"without meta.properties and checkpoints, the outer directory is no log dir", "a", With{inner("data"), Copied, Release(2, 7)}, ""},
		{"checkpoints show that a broker has tried to start on the outer directory", "a", With{inner("data"), noMeta, Release(2, 7)}, wrong},
		{"the configuration names the outer directory", "a", With{inner("data"), Copied, Config(withZooKeeper, "0")}, wrong},
		{"a controller loads no partitions, so it ignores the subdirectory", "a", With{single, gone, inner("data"), Config(onlyController, "0")}, ""},
	}.check(t, mismatches)
}

// LookInto says whether the broker may need something in a subdirectory. Here that is "old", in a log dir that has t-0 up to offset 2.
// "harmless" means that old has nothing of value, and "backup" that it has a log dir with nothing that the broker lacks. "only here"
// means that it has a partition that the broker lacks, and "may be newer" that its log dir may have more committed records.
func TestLookInto(t *testing.T) {
	logDir := func(changes ...Change) Change {
		return On("0/old", Mkdir("."), Meta("version=0 broker.id=0"), With(changes))
	}
	rows{
		{"old has no files of Kafka", "ab", With{Write("old/notes.txt", "")}, "harmless"},
		{"old has a copy of t-0", "ab", With{Copy("t-0", "old/t-0")}, "harmless"},
		{"old has another partition", "ab", With{Copy("t-0", "old/u-0")}, "only here"},
		{"old has a deleted partition", "ab", With{Copy("t-0", "old/u-0"+Deleting)}, "harmless"},
		{"old has a newer log dir, and then a backup", "ab", With{On("0/old/a", Mkdir("."), Meta("version=0 broker.id=0"), Has("t-0", "abc")), On("0/old/b", Mkdir("."), Meta("version=0 broker.id=0"), Has("t-0", "ab"))}, "may be newer"},
		{"old has a log dir that is named like a partition", "ab", With{On("0/old/kafka-1", Mkdir("."), Meta("version=0 broker.id=0"), Has("t-0", "ab"))}, "backup"},
		{"old is a log dir with the same high watermark", "ab", With{logDir(Has("t-0", "ab"))}, "backup"},
		{"old has a log dir without partitions", "ab", With{On("0/old/a", Mkdir("."), Meta("version=0 broker.id=0"), HighWatermark(None))}, "backup"},
		{"old is a log dir with a higher high watermark", "ab", With{logDir(Has("t-0", "abc"))}, "may be newer"},
		{"old is a log dir without high watermarks to compare", "ab", With{logDir(Has("t-0", "a"), unused)}, "may be newer"},
		{"no broker has run on the outer log dir", "", With{unused, logDir(Has("t-0", ""))}, "may be newer"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		inside := d.LookInto(c.Path("old"))
		return Those(If(inside.Harmless(), "harmless"), If(inside.IsBackup(), "backup"), If(inside.OnlyHere != "", "only here"), If(inside.MayBeNewer, "may be newer"))
	})
}

// The configuration, the release and the log dir must agree on ZooKeeper or KRaft. The log dir is from a broker with ZooKeeper, unless
// single gives it to the only node of a KRaft cluster. onlyVoter and onlyBroker are KRaft configurations, and "" means no finding.
func TestTheModeOfALogDir(t *testing.T) {
	const mismatch = "mode-mismatch"
	withID := Meta("version=0 broker.id=0 directory.id=" + DiskID("0").String())
	rows{
		// The configuration uses ZooKeeper.
		{"ZooKeeper with Kafka 3.9", "a", With{Config(withZooKeeper, "0"), Release(3, 9)}, ""},
		{"ZooKeeper with Kafka 4", "a", With{Config(withZooKeeper, "0"), Release(4, 0)}, "error " + mismatch},
		{"ZooKeeper on a KRaft disk", "a", With{single, Config(withZooKeeper, "0")}, "error " + mismatch},
		{"ZooKeeper on a KRaft disk during a migration", "a", With{single, Config(withZooKeeper+" zookeeper.metadata.migration.enable=true", "0")}, ""},

		// The configuration uses KRaft, which knows none of the topics on a ZooKeeper disk unless they were migrated.
		{"a controller on a ZooKeeper disk", "a", With{Config(onlyVoter, "0")}, "error " + mismatch},
		{"a broker on a ZooKeeper disk, whose unseen controllers may know the topics", "a", With{Config(onlyBroker, "0")}, "warning " + mismatch},
		{"a directory id is a sign of a migration", "a", With{withID, Config(onlyBroker, "0")}, ""},
		{"the disk has no partitions to lose", "a", With{gone, Config(onlyBroker, "0")}, ""},
		{"rebuild-metadata has restored the topics", "a", With{restored, Config(onlyVoter, "0")}, ""},
		{"a metadata log is a sign of a migration", "a", With{Topic("t", 0), Voters(9), Config(onlyBroker, "0")}, ""},
		{"another node's metadata log has the topics", "a", With{Config(onlyBroker, "0"), peer(1, Topic("t", 0), Voters(9))}, ""},
	}.check(t, mismatches)
}

// A controller that starts without its metadata log knows no topics. That is an error for the only controller, and a warning if another
// voter or another disk may have the log. A node that is only a broker fetches the log again. Formatted alone is a KRaft log dir without
// a metadata log, and "" means no finding.
func TestAMissingMetadataLog(t *testing.T) {
	const missing, misplaced = "metadata-log-missing", "error metadata-log-misplaced"
	bootstrap := Write("bootstrap.checkpoint", cluster.AppendCheckpoint(nil, 0, 1, []cluster.Record{cluster.FeatureRecord("metadata.version", 21)}))
	others := peer(1, Topic("t", 0), Voters(0, 1, 2))
	rows{
		// The directory of the metadata log is gone.
		{"the only controller", "a", With{Formatted, bootstrap, Config(onlyVoter, "0")}, "error " + missing},
		{"one of three controllers", "a", With{Formatted, Config(oneOfThree, "0")}, "warning " + missing},
		{"a broker fetches the log", "a", With{Formatted, Config(onlyBroker, "0")}, ""},
		{"the configuration has no roles, so the node may be a controller", "a", With{Formatted, Config("node.id=0", "0")}, "warning " + missing},
		{"without a configuration, the log may be on another disk", "a", With{Formatted}, "warning " + missing},
		{"both disks lack the log, which is reported once", "a", With{Formatted, Disk("b", Formatted)}, "warning " + missing},
		{"another disk has the log", "a", With{Formatted, Disk("b", Formatted, Topic("t", 0), Voters(0), Stopped)}, ""},
		{"a registered disk that wasn't given has the log, or else the other voters do", "a", With{Formatted, peer(1, Register(0, "0", "b"), Voters(0, 1, 2))}, ""},
		{"a registered disk wasn't given, but there is no other voter", "a", With{Formatted, peer(1, Register(0, "0", "b"), Voters(0))}, "warning " + missing},
		{"all registered disks were given", "a", With{Formatted, peer(1, Register(0, "0"), Voters(0, 1, 2))}, "warning " + missing},
		{"rebuild-metadata has restored the topics", "a", With{Formatted, restored, Config(onlyVoter, "0")}, ""},
		{"a new node has nothing to lose", "a", With{Formatted, gone, unused}, ""},
		{"a new node in a cluster with topics", "a", With{Formatted, gone, unused, peer(1, Topic("t", 1), Voters(0, 1, 2))}, "warning " + missing},
		{"a node has run on the disk, which may have been emptied", "a", With{Formatted, gone}, "warning " + missing},
		{"the configuration shows all disks, and they have no partitions to lose", "a", With{Formatted, gone, Config(onlyVoter, "0")}, ""},

		// The directory has been in use, but has lost its segments.
		{"the only controller has no segments", "a", With{single, withoutMetadataSegments}, "error " + missing},
		{"one of three controllers has no segments", "a", With{KRaft(0), Voters(0, 1, 2), withoutMetadataSegments}, "warning " + missing},
		{"a broker fetches the segments", "a", With{KRaft(0), Voters(9), withoutMetadataSegments}, ""},

		// The node was formatted again, so its metadata log has no records.
		{"one of three controllers was formatted again", "a", With{blankMetadata, Config(oneOfThree, "0")}, "warning " + missing},
		{"the formatted controller has no partitions to lose", "a", With{blankMetadata, gone, Config(oneOfThree, "0")}, ""},
		{"another node shows that there are topics", "a", With{blankMetadata, Config(oneOfThree, "0"), others}, "warning " + missing},
		{"the formatted node is only a broker", "a", With{blankMetadata, Config(onlyBroker, "0"), peer(1, Topic("t", 0), Voters(9))}, ""},
		{"the formatted node restores the topics", "a", With{blankMetadata, restored, Config(oneOfThree, "0"), others}, ""},

		// A running node of any role must have the log, because it creates the log at startup and never removes it.
		{"a running broker has no metadata log", "a", With{Formatted, Config(onlyBroker, "0"), Running}, "error " + missing},
		{"both disks of the running broker lack the log, which is reported once", "a", With{Formatted, Disk("b", Formatted, Running), Config(onlyBroker, "0", "b"), Running}, "error " + missing},
		{"the running node may have another disk", "a", With{Formatted, Running}, ""},
		{"another configured disk has the log, so the configuration was edited since startup", "a", With{Formatted, Disk("b", Formatted, Metadata(), Running), Config(onlyBroker, "0", "b"), Running}, ""},
		{"the running node has lost its segments", "a", With{single, withoutMetadataSegments, Running}, "error " + missing},
		{"during the first startup, the directory is empty for a moment", "a", With{Formatted, gone, Mkdir(MetadataDir), Running}, ""},
		{"the migration may have been reverted, so the node may not use KRaft", "a", With{single, withoutMetadataSegments, Meta("version=0 broker.id=0"), Running}, ""},
		{"a running broker with ZooKeeper", "a", With{Config(withZooKeeper, "0"), Running}, ""},

		// A node must have only one metadata log, in metadata.log.dir, which defaults to the first of log.dirs.
		{"the log isn't in the first of log.dirs", "a", With{single, Disk("b", Formatted), Config(onlyVoter, "b", "0")}, misplaced},
		{"metadata.log.dir names the disk with the log", "a", With{single, Disk("b", Formatted, Stopped), Config(onlyVoter+" metadata.log.dir=0", "b", "0")}, ""},
		{"two registered disks each have a metadata log", "a", With{single, secondKRaftDisk(Copy("../0/"+MetadataDir, MetadataDir), Stopped)}, "b: " + misplaced},
	}.check(t, mismatches)
}

// A node can only rejoin its quorum if its configuration, quorum-state and directory id agree with the recorded voters. single has
// recorded node 0 as the only voter, and onlyVoter configures the same. oneMore configures the voters 0 and 1, and oneOfThree 0, 1 and
// 2. "" means no finding.
func TestTheQuorumOfAController(t *testing.T) {
	const mismatch = "quorum-mismatch"
	const dynamic = "process.roles=broker,controller node.id=0 controller.quorum.bootstrap.servers=h:1"
	kafka37 := With{MetadataVersion(19), Release(3, 7)}
	oneMore := Config(onlyVoter+",1@h:1", "0")
	rows{
		// controller.quorum.voters is compared with quorum-state. Releases up to 3.7 refuse any difference.
		{"the voters are the same", "a", With{kafka37, single, Config(onlyVoter, "0")}, ""},
		{"Kafka 3.7 refuses another voter", "a", With{kafka37, single, oneMore}, "error " + mismatch},
		{"Kafka 3.7 refuses fewer voters", "a", With{kafka37, KRaft(0), Voters(0, 1), Config(onlyVoter, "0")}, "error " + mismatch},
		{"later releases accept one change", "a", With{single, oneMore}, ""},
		{"two changes allow two separate majorities", "a", With{single, Config(oneOfThree, "0")}, "warning " + mismatch},
		{"a broker doesn't vote, so two changes are harmless", "a", With{KRaft(0), Voters(8), Config(onlyBroker, "0")}, ""},

		// A controller of a static quorum needs controller.quorum.voters. Bootstrap servers alone only suit a dynamic quorum.
		{"a static quorum has only bootstrap servers", "a", With{single, Config(dynamic, "0")}, "error " + mismatch},
		{"a static quorum has both settings", "a", With{single, Config(onlyVoter+" controller.quorum.bootstrap.servers=h:1", "0")}, ""},
		{"a broker may use bootstrap servers", "a", With{kafka37, KRaft(0), Voters(9), Config(dynamic+" process.roles=broker", "0")}, ""},
		{"a dynamic quorum", "a", With{single, DynamicVoters("0"), Config(dynamic, "0")}, ""},
		{"only the version of quorum-state shows that the quorum is dynamic", "a", With{single, Write(QuorumState, `{"leaderId":0,"leaderEpoch":1,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`), Config(dynamic, "0")}, ""},
		{"neither setting is there, so there is nothing to compare", "a", With{single, Config("process.roles=broker,controller node.id=0", "0")}, ""},
		{"the controller has never run", "a", With{blankMetadata, gone, Voters(0), Config(dynamic, "0")}, ""},

		// A dynamic quorum knows a voter by its directory id, and a node with another id doesn't vote.
		{"the only voter has another directory id", "a", With{single, DynamicVoters("old")}, "error " + mismatch},
		{"one of two voters has another directory id", "a", With{single, DynamicVoters("old", "1")}, "warning " + mismatch},
		{"the quorum has no directory id for the voter", "a", With{single, DynamicVoters("")}, ""},
		{"the log dir has no id to compare", "a", With{single, DynamicVoters("0"), Meta("version=1 node.id=0 cluster.id=c")}, ""},
		{"the voter's second disk has no metadata log, so its id isn't compared", "a", With{single, DynamicVoters("0"), secondKRaftDisk(Stopped)}, ""},

		// quorum-state is gone. A controller then exits if another voter still names it as the leader.
		{"the other voters weren't given, and may name this node", "a", With{KRaft(0), Config(oneOfThree, "0")}, "warning quorum-state-malformed"},
		{"there is no other voter", "a", With{KRaft(0), Config(onlyVoter, "0")}, ""},
		{"the other voter was given, and names another leader", "a", With{KRaft(0), oneMore, peer(1, Metadata(), Voters(1, 0))}, ""},
		{"the node is only a broker", "a", With{KRaft(0), Config(onlyBroker, "0")}, ""},
		{"the metadata log is damaged, which has its own finding", "a", With{KRaft(0), tornMetadata, Config(oneOfThree, "0")}, ""},
	}.check(t, mismatches)
}

// The release that the operator names must be able to use the cluster's metadata. Here the metadata.version is 21, that of Kafka 3.9.
func TestTheReleaseOfANode(t *testing.T) {
	const mismatch = "release-mismatch"
	lowered := With{MetadataVersion(22), MetadataVersion(21)}
	rows{
		// The release must support the current metadata.version.
		{"Kafka 3.9 supports the level", "a", With{single, Release(3, 9)}, ""},
		{"Kafka 3.8 is too old", "a", With{single, Release(3, 8)}, "error " + mismatch},
		{"a running node can't be downgraded to Kafka 3.8 either", "a", With{single, Release(3, 8), Running}, "error " + mismatch},
		{"a broker with two disks gets one finding", "a", With{single, secondKRaftDisk(Stopped), Release(3, 8)}, "error " + mismatch},

		// The metadata.version was lowered from 22, which a controller still replays from the log.
		{"a controller fails at the higher level", "a", With{single, lowered, Release(3, 9)}, "error " + mismatch},
		{"a broker isn't affected", "a", With{KRaft(0), Voters(9), lowered, Release(3, 9)}, ""},
		{"the node may be a controller", "a", With{KRaft(0), lowered, Release(3, 9)}, "warning " + mismatch},
		{"without meta.properties, the log dir may be a copy, so the mismatch is a warning", "a", With{single, lowered, noMeta, Config(onlyVoter, "0"), Release(3, 9)}, "error log-dir-unformatted, warning " + mismatch},

		// Some releases refuse configs that earlier ones have accepted.
		{"Kafka 4.0 refuses a config for a broker whose name isn't a number", "a", With{single, brokerConfig("b", "log.retention.ms", "1"), Release(4, 0)}, "error " + mismatch},
		{"Kafka 3.9 accepts a config for such a broker", "a", With{single, brokerConfig("b", "log.retention.ms", "1"), Release(3, 9)}, ""},
		{"Kafka 4.1 refuses segments of one byte less than 1 MiB", "a", With{single, TopicConfig("segment.bytes", "1048575"), Release(4, 1)}, "error " + mismatch},
		{"Kafka 4.1 accepts segments of 1 MiB", "a", With{single, TopicConfig("segment.bytes", "1048576"), TopicConfig("segment.ms", "5"), Release(4, 1)}, ""},
		{"Kafka 4.0 accepts small segments", "a", With{single, TopicConfig("segment.bytes", "100"), Release(4, 0)}, ""},
	}.check(t, mismatches)
}

// Since Kafka 4.1, the cleaner's thread dies if the cleaner-offset-checkpoint files of two log dirs have a line for one partition. So a
// line on a disk without its partition is an error if the other disk has a line too, or will get one. t-0 is on the first disk. It has a
// line there if the picture has "<", and line gives it one on the disk b. "b: " marks a finding about b.
func TestSurplusCleanerLines(t *testing.T) {
	const surplus = "b: error cleaner-offset-left-behind"
	line := secondKRaftDisk(CleanedTo(1), Stopped)
	rows{
		{"only the disk with the partition has a line", "a<", With{single, secondKRaftDisk(Stopped)}, ""},
		{"both disks have a line", "a<", With{single, line}, surplus},
		{"only b has a line, but the next compaction writes a second one", "a", With{single, compacted, line}, surplus},
		{"only b has a line, and the topic isn't compacted", "a", With{single, TopicConfig("cleanup.policy", "delete"), line}, ""},
		{"both disks have a line from an earlier cleanup policy", "a<", With{single, TopicConfig("cleanup.policy", "delete"), line}, surplus},
		{"Kafka 4.0 uses either line", "a<", With{single, line, Release(4, 0)}, "b: info cleaner-offset-left-behind"},
		{"only one disk lists a partition that is gone", "a", With{single, gone, line}, ""},
		{"both disks list a partition that is gone", "a<", With{single, gone, line}, surplus},
		{"both disks have the partition, which has its own finding", "a<", With{single, line, On("b", Mkdir("t-0"))}, ""},
		{"a running broker is moving the partition to b, and moves the line too", "a<", With{single, line, On("b", Mkdir("t-0"+Future), Running)}, ""},
		{"a running broker isn't moving the partition", "a<", With{single, line, On("b", Running)}, surplus},
		{"a stopped broker was moving the partition", "a<", With{single, line, On("b", Mkdir("t-0"+Future))}, surplus},
	}.check(t, mismatches)
}

// A broker keeps the indexes that it has downloaded from remote storage. A damaged one harms consumers, and fails startup if all three
// indexes of its segment are there, because only then does startup check them. The result lists the effect of each finding.
func TestCachedRemoteIndexes(t *testing.T) {
	name := "remote-log-index-cache/0_" + DiskID("segment").String()
	rows{
		{"an intact index", "a", With{Write(name+".index", "")}, "[]"},
		{"a damaged index without the other two", "a", With{Write(name+".index", "x")}, "[harms consumers]"},
		{"a damaged index in a complete set", "a", With{Write(name+".index", "x"), Write(name+".timeindex", ""), Write(name+".txnindex", "")}, "[fails startup]"},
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

// The finding about a read offset past the end says which offset the next message gets. Recovery may truncate a journal with messages,
// so that offset is then only an upper bound. The result has the phrases that the finding contains.
func TestTheNextOffsetOfGraylogsJournal(t *testing.T) {
	rows{
		{"the journal has two messages", "ab", With{journal, readOffset("5")}, "gets offset 2, or lower"},
		{"the journal is empty", "ab", With{journal, readOffset("5"), Empty(journalDir + "/0.log")}, "gets offset 0"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(d.Fit().Faults), "gets offset 2", "gets offset 0", "or lower")
	})
}

// Graylog's read offset is the last one that it has processed, so it must be a number below the end of the journal, which is 2.
func TestGraylogsReadOffset(t *testing.T) {
	rows{
		{"all messages are processed", "ab", With{journal, readOffset("1")}, ""},
		{"the read offset names a message that doesn't exist yet", "ab", With{journal, readOffset("2")}, "error journal-read-offset"},
		{"the read offset isn't a number", "ab", With{journal, readOffset("x")}, "error journal-read-offset"},
		{"a running Graylog isn't checked", "ab", With{journal, readOffset("2"), Running}, ""},
		{"an unreadable journal has no end to compare", "ab", With{journal, readOffset("1"), Unreadable(journalDir + "/0.log")}, ""},
	}.check(t, mismatches)
}

// A disk with less room than startup may need is a warning, and one on which no file can be written is an error.
// Startup needs 32 blocks and 16 files for the node, and 4 blocks and 2 files for each partition. A segment without indexes takes 3
// more of each. The new checkpoints take a part of one more block.
func TestRoomForStartup(t *testing.T) {
	const block = 4096
	const enoughBytes, enoughInodes = (32 + 4 + 1) * block, 16 + 2
	disk := func(space logdir.Space) Change {
		space.Size, space.Block = 1<<30, block
		return Do(func(c *Cluster) {
			c.Options.Space = func(string) (logdir.Space, error) { return space, nil }
			c.Options.User = &evidence.User{} // root, whom no file's owner can stop
		})
	}
	inodes := func(free int64) Change { return disk(logdir.Space{Free: 1 << 29, Inodes: 1000, FreeInodes: free}) }
	rows{
		{"there is just enough room", "a", With{disk(logdir.Space{Free: enoughBytes})}, ""},
		{"the new checkpoints don't fit", "a", With{disk(logdir.Space{Free: enoughBytes - block})}, "warning disk-full"},
		{"an unrelated file needs no room, because startup doesn't rewrite it", "a", With{disk(logdir.Space{Free: enoughBytes}), Zeros("notes.txt", block)}, ""},
		{"new indexes don't fit", "a", With{disk(logdir.Space{Free: enoughBytes}), Remove("0.index")}, "warning disk-full"},
		{"one block is free", "a", With{disk(logdir.Space{Free: block})}, "warning disk-full"},
		{"a segment without a log needs no index", "a|b", With{disk(logdir.Space{Free: enoughBytes}), Remove("0.log", "0.index")}, ""},
		{"less than a block is free", "a", With{disk(logdir.Space{Free: block - 1})}, "error disk-full"},
		{"root may use the reserved blocks", "a", With{disk(logdir.Space{Reserved: enoughBytes})}, ""},
		{"a full disk that is mounted read-only may be a copy", "a", With{disk(logdir.Space{ReadOnly: true})}, "warning disk-full"},
		{"there are enough inodes", "a", With{inodes(enoughInodes)}, ""},
		{"one inode is lacking", "a", With{inodes(enoughInodes - 1)}, "warning disk-full"},
		{"new indexes have no inodes", "a", With{inodes(enoughInodes), Remove("0.index")}, "warning disk-full"},
		{"no inode is free", "a", With{inodes(0)}, "error disk-full"},
	}.check(t, mismatches)
}

// A metadata record of an unknown type gets a warning, but only if the log's metadata.version rules out that a release has that type.
func TestRecordsThatApacheKafkaCantRead(t *testing.T) {
	unknownRecord := func(offset int64) []byte {
		return batchtest.NewBatch(offset, 1, batchtest.Record{Value: []byte{1, 99, 0, 0}}).WithEpoch(1).Encode() // 99 is the type
	}
	unknownType := Append(MetadataLog, unknownRecord(4))
	withLevel := func(name string, level int16) Change {
		return With{Formatted, Metadata(cluster.FeatureRecord(name, level)), Topic("t", 0), Voters(0)}
	}
	rows{
		{"the metadata.version is that of Kafka 3.9", "a", With{single, unknownType}, "warning record-undecodable"},
		{"Confluent has its own types", "a", With{withLevel("confluent.metadata.version", 100), unknownType}, ""},
		{"a release that is newer than kafsck may have the type", "a", With{withLevel("metadata.version", 999), unknownType}, ""},
		{"the log has no metadata.version", "a", With{Formatted, Voters(0), Write(MetadataLog, unknownRecord(0))}, ""},
		{"damage may hide a later metadata.version", "a", With{single, unknownType, tornMetadata}, ""},
	}.check(t, mismatches)
}

// If the metadata log has lost all its segments, but a snapshot is left, the node would start from the older state in that snapshot.
// MetadataGoesBack is only "true" if both conditions hold.
func TestANodeWithoutMetadataSegmentsGoesBackToASnapshot(t *testing.T) {
	rows{
		{"the segments are gone, and a snapshot is left", "a", With{single, MetadataSnapshot(2, nil), withoutMetadataSegments}, "true"},
		{"the segments are gone, and there is no snapshot", "a", With{single, withoutMetadataSegments}, "false"},
		{"the segments are still there", "a", With{single, MetadataSnapshot(2, nil)}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.MetadataGoesBack()) })
}

// The metadata puts t-0 on the disk b, which log.dirs lacks. The finding always says that log.dirs "has no disk" with that directory id.
// It adds that the disk had "the only replica of t-0" if no other broker has one. The result has the phrases that it contains.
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

// After it has freed space, a repair calls Room with the path of a disk that was full. Here the log dir has no free block, so Room
// returns a finding for its path, and none for another path.
func TestRoomRepeatsTheCheckOfOneDisk(t *testing.T) {
	c := Changed(t, "a")
	c.Options.Space = func(string) (logdir.Space, error) { return logdir.Space{Size: 1 << 30, Block: 4096}, nil }
	if d := firstDir(c); d.Room(c.Path(".")) == nil || d.Room(c.Path("../other")) != nil {
		t.Error("Room reports the wrong disk")
	}
}

// The finding says that startup "may fail" with little room, and that the broker "fails at its first write" with none. For a read-only
// mount, it adds that the disk perhaps "only holds a copy". The result lists the phrases that were found.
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
		{"only reserved blocks are free, and the broker doesn't run as root", "a", With{disk(logdir.Space{Size: size, Block: block, Reserved: size / 20})}, "fails at its first write"},
		{"the full disk is mounted read-only", "a", With{disk(logdir.Space{Size: size, Block: block, ReadOnly: true})}, "fails at its first write, only holds a copy"},
		{"the file system reports no size, so there is no finding", "a", With{disk(logdir.Space{Block: block, Unmeasured: true})}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		f := d.Room(c.Path("."))
		if f == nil {
			return ""
		}
		return Phrases(f.Message+f.Broker, "may fail", "fails at its first write", "only holds a copy")
	})
}

// If a volume is mounted one level too high, the real log dir is a subdirectory, which inner marks with a meta.properties. kafsck
// assumes that mistake ("true") if the outer directory has no topic of its own.
func TestWhenANestedLogDirIsTheRealOne(t *testing.T) {
	rows{
		{"the outer log dir has a topic", "a", With{inner("data")}, "false"},
		{"the outer log dir has no topic", "a", With{inner("data"), gone}, "true"},
		{"the outer log dir has only a metadata log", "a", With{inner("data"), gone, single}, "true"},
		{"the only apparent partition is the inner log dir", "a", With{inner("data-0"), gone, unused}, "true"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Fit().NoLogDir) })
}

// The warning about a disk and its backup names its evidence: the same directory.id if both have one, and otherwise the same
// partitions. The result is the phrase that the message contains.
func TestWhatShowsThatALogDirIsACopy(t *testing.T) {
	backup := Disk("b", Copy("../0", "."))
	withID := Meta("version=0 broker.id=0 directory.id=" + DiskID("0").String())
	rows{
		{"both have a directory id", "a", With{withID, backup}, "same directory.id"},
		{"the second log dir has no directory id, as before Kafka 3.7", "a", With{backup, withID}, "same partitions"},
		{"the first log dir has no directory id", "a", With{backup, On("b", withID)}, "same partitions"},
	}.check(t, func(c *Cluster, _ *evidence.Dir) string {
		s := c.Open()
		return Phrases(s.DirEvidence(s.Dirs()[1]).Fit().Unverified[0].Message, "same directory.id", "same partitions")
	})
}

// t-0 was moved to the disk b, but the first log dir still lists it in its cleaner-offset-checkpoint. The message says either that the
// "next compaction" adds a second line in b, or that this checkpoint lists the partition "and so does" the one in b. For several
// partitions, it adds "it has 2 such lines". The result lists the phrases that were found.
func TestTheMessageAboutSurplusCleanerLines(t *testing.T) {
	moved := With{single, compacted, gone, CleanedTo(1)}
	rows{
		{"b has no line yet", "a", With{moved, secondKRaftDisk(Has("t-0", "a"))}, "next compaction"},
		{"b has a line too", "a", With{moved, secondKRaftDisk(Has("t-0", "a<"))}, "and so does"},
		{"b has lines for two partitions", "a", With{moved, Line(CleanerOffsets, "t-1", 1), secondKRaftDisk(Has("t-0", "a<"), Has("t-1", "a<"))}, "and so does, such line"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(d.Fit().Faults), "next compaction", "and so does", "such line")
	})
}

// The cluster has the metadata.version of Kafka 3.9, which Kafka 3.8 can't use. If the release lacks several features, one message names
// them all. The feature that needs the newest release comes first, because it tells the operator what to install. The result has the
// phrases that the message contains.
func TestOneFindingNamesAllFeaturesThatAReleaseLacks(t *testing.T) {
	rows{
		{"the release lacks one feature", "a", With{single, Release(3, 8)}, "can't use metadata.version"},
		{"the release lacks two features, and group.version is the newer one", "a", With{single, Metadata(cluster.FeatureRecord("group.version", 1)), Release(3, 8)}, "can't use group.version, Nor can it use metadata.version"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Phrases(d.Fit().Faults[0].Message, "can't use metadata.version", "can't use group.version", "Nor can it use metadata.version")
	})
}

// The cleaner-offset-checkpoint files of both disks list t-0, but only the disk b has its directory, so the first disk's line is
// surplus. If the directory appears on the first disk after that was listed, the running broker has just moved the partition there
// together with its line, which then isn't reported.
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
