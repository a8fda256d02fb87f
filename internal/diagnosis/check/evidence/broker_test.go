package evidence_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// namesOf lists log dirs, as in "0 b". It skips nil.
func namesOf(dirs ...*logdir.Dir) string {
	var names []string
	for _, d := range dirs {
		if d != nil {
			names = append(names, filepath.Base(d.Path))
		}
	}
	return strings.Join(names, " ")
}

// The mode comes from the configuration, the release or the files. Kafka 2.8 has introduced KRaft, and Kafka 4 has removed ZooKeeper.
// "" is an unknown mode, and "guessed" means that a migration to KRaft may have been reverted.
func TestWhatShowsTheModeOfABroker(t *testing.T) {
	rows{
		{"nothing", "a", With{noMeta}, ""},
		{"a broker.id", "a", nil, "ZooKeeper"},
		{"a node.id", "a", With{Formatted}, "KRaft"},
		{"a bootstrap.checkpoint", "a", With{noMeta, Write("bootstrap.checkpoint", "")}, "KRaft"},
		{"a broker.id and a metadata log", "a", With{Metadata()}, "KRaft, guessed"},
		{"Kafka 2.7", "a", With{noMeta, Release(2, 7)}, "ZooKeeper"},
		{"Kafka 2.8 has both modes", "a", With{noMeta, Release(2, 8)}, ""},
		{"Kafka 4.0 overrides a broker.id", "a", With{Release(4, 0)}, "KRaft"},
		{"zookeeper.connect", "a", With{noMeta, Config(withZooKeeper, "0")}, "ZooKeeper"},
		{"process.roles", "a", With{noMeta, Config(onlyBroker, "0")}, "KRaft"},
		{"a configuration with neither", "a", With{noMeta, Config("broker.id=0", "0")}, ""},
		{"Graylog's journal", "ab", With{journal}, "Graylog"},
		{"a broker is configured for that journal", "ab", With{journal, Config(withZooKeeper, "0")}, "ZooKeeper"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(If(true, string(d.Broker.Mode)), If(d.Broker.ModeGuessed, "guessed"))
	})
}

// The operator gives one server.properties, but may give the log dirs of several brokers. It applies to a log dir unless it matches
// only another one, by path or by id. The result is whether it applies to the log dir of broker 0.
func TestWhetherTheConfigurationAppliesToALogDir(t *testing.T) {
	const ofBroker1 = "broker.id=1 zookeeper.connect=h:1"
	rows{
		{"the configuration has the path of the log dir", "a", With{Broker(1, "a"), Config(ofBroker1, "0")}, "true"},
		{"the configuration has the id of the log dir", "a", With{Broker(1, "a"), Config(withZooKeeper, "1")}, "true"},
		{"the configuration matches no log dir at all", "a", With{noMeta, Config(ofBroker1, "x")}, "true"},
		{"the configuration has only the id of another log dir", "a", With{Broker(1, "a"), Config(ofBroker1, "x")}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Broker.Config != nil) })
}

// A broker's log dirs are those in log.dirs, or else the given ones with its id. "0 b, given 0" means that it has the log dirs "0"
// and "b", of which the operator has only given "0".
func TestTheLogDirsOfABroker(t *testing.T) {
	rows{
		{"two disks have the broker's id", "a", With{secondDisk(neighbor)}, "0 b, given 0 b"},
		{"log.dirs has only the first", "a", With{secondDisk(neighbor), Config(withZooKeeper, "0")}, "0, given 0"},
		{"log.dirs has one that wasn't given", "a", With{secondDisk(Withheld), Config(withZooKeeper, "0", "b")}, "0 b, given 0"},
	}.check(t, func(c *Cluster, _ *evidence.Dir) string {
		s := c.Open()
		broker := s.DirEvidence(s.Dirs()[0]).Broker
		var given []*logdir.Dir
		for _, d := range s.Dirs() {
			if broker.Uses(d) {
				given = append(given, d)
			}
		}
		return namesOf(broker.Dirs...) + ", given " + namesOf(given...)
	})
}

// A broker with ZooKeeper writes a missing meta.properties, with the id from its configuration or else from another log dir
// (KafkaServer.getOrGenerateBrokerId). The result is that id, or -1 if it is unknown.
func TestTheIDOfALogDirWithoutMetaProperties(t *testing.T) {
	diskOfBroker1 := Disk("b", Meta("version=0 broker.id=1"))
	rows{
		{"nothing has an id", "a", With{noMeta}, "-1"},
		{"the configuration has the id", "a", With{noMeta, Config(withZooKeeper, "0")}, "0"},
		{"another disk has the id", "a", With{noMeta, diskOfBroker1, Config("zookeeper.connect=h:1", "0", "b")}, "1"},
		{"the configuration overrides that disk", "a", With{noMeta, diskOfBroker1, Config(withZooKeeper, "0", "b")}, "0"},
		{"a damaged file isn't written again", "a", With{Meta("version=x"), Config(withZooKeeper, "0")}, "-1"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.NodeID()) })
}

// A power cut can leave the meta.properties of a ZooKeeper broker incomplete. The result is the log dir of the same broker from which
// the file in "0" can be completed, or "" if there is none.
func TestWhichDiskHasMoreIDs(t *testing.T) {
	complete, empty := Meta("version=0 broker.id=0 cluster.id=c"), Empty("meta.properties")
	rows{
		{"both disks have all ids", "a", With{complete, Disk("b", complete)}, ""},
		{"only the other disk has the cluster id", "a", With{Disk("b", complete)}, "b"},
		{"both disks lack the cluster id", "a", With{secondDisk()}, ""},
		{"only another broker has the cluster id", "a", With{Disk("b", Meta("version=0 broker.id=1 cluster.id=c"))}, ""},
		{"KRaft completes the file itself", "a", With{Disk("b", complete), Config(onlyBroker, "0", "b")}, ""},

		// An empty file names no broker, so any disk that may belong to the same broker counts.
		{"the file is empty", "a", With{empty, secondDisk()}, "b"},
		{"a disk with the same partition is another broker's", "a", With{empty, secondDisk(Mkdir("t-0"))}, ""},
		{"the same partition doesn't count while it is being deleted", "a", With{empty, secondDisk(Mkdir("t-0" + Deleting))}, "b"},
		{"log.dirs lacks the other disk", "a", With{empty, secondDisk(), Config(withZooKeeper, "0")}, ""},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return namesOf(d.DiskWithMoreIDs()) })
}

// To confirm a loss, kafsck lists the log dir of a running broker a second time. Both listings have the same broker id and partitions,
// as a disk and its backup ("twins") do. They are one directory, so the later listing must have no twin, and must count as a log dir of
// the broker.
func TestALaterListingReplacesTheEarlierOne(t *testing.T) {
	c := Changed(t, "a")
	earlier := c.Open().Dirs()
	later := c.Open().Dirs()[0]
	d := evidence.NewDir(later, evidence.Setup{Dirs: earlier, Grouping: evidence.GroupByBroker(earlier, nil, nil)})
	if d.Twins() != nil || !d.Broker.Uses(later) {
		t.Errorf("its twins are %q, and the broker uses it: %t", namesOf(d.Twins()...), d.Broker.Uses(later))
	}
}
