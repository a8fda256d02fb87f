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

// Kafka 2.8 has introduced KRaft, and Kafka 4 has removed ZooKeeper.
func TestWhatShowsTheModeOfABroker(t *testing.T) {
	rows{
		{"nothing", "a", With{noMeta}, ""},
		{"a broker.id", "a", nil, "ZooKeeper"},
		{"a node.id", "a", With{Formatted}, "KRaft"},
		{"a bootstrap.checkpoint", "a", With{noMeta, Write("bootstrap.checkpoint", "")}, "KRaft"},
		{"a broker.id and a metadata log", "a", With{Metadata()}, "KRaft, guessed"},
		{"Kafka 2.7", "a", With{noMeta, Release(2, 7)}, "ZooKeeper"},
		{"Kafka 2.8", "a", With{noMeta, Release(2, 8)}, ""},
		{"Kafka 4.0", "a", With{Release(4, 0)}, "KRaft"},
		{"zookeeper.connect", "a", With{noMeta, Config(withZooKeeper, "0")}, "ZooKeeper"},
		{"process.roles", "a", With{noMeta, Config(onlyBroker, "0")}, "KRaft"},
		{"a configuration with neither", "a", With{noMeta, Config("broker.id=0", "0")}, ""},
		{"Graylog's journal", "ab", With{journal}, "Graylog"},
		{"a broker is configured for that journal", "ab", With{journal, Config(withZooKeeper, "0")}, "ZooKeeper"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string {
		return Those(If(true, string(d.Broker.Mode)), If(d.Broker.ModeGuessed, "guessed"))
	})
}

// The operator gives one server.properties, but may give the log dirs of several brokers.
func TestWhetherTheConfigurationAppliesToALogDir(t *testing.T) {
	const ofBroker1 = "broker.id=1 zookeeper.connect=h:1"
	rows{
		{"it has the path", "a", With{Broker(1, "a"), Config(ofBroker1, "0")}, "true"},
		{"it has the id", "a", With{Broker(1, "a"), Config(withZooKeeper, "1")}, "true"},
		{"it has neither, but no log dir fits better", "a", With{noMeta, Config(ofBroker1, "x")}, "true"},
		{"it has the id of another log dir", "a", With{Broker(1, "a"), Config(ofBroker1, "x")}, "false"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.Broker.Config != nil) })
}

// The result has the broker's log dirs, and those of them that were given.
func TestTheLogDirsOfABroker(t *testing.T) {
	rows{
		{"two disks with its id", "a", With{secondDisk(neighbor)}, "0 b, given 0 b"},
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

// A broker with ZooKeeper writes a missing meta.properties (KafkaServer.getOrGenerateBrokerId).
func TestTheIDOfALogDirWithoutMetaProperties(t *testing.T) {
	diskOfBroker1 := Disk("b", Meta("version=0 broker.id=1"))
	rows{
		{"nothing has an id", "a", With{noMeta}, "-1"},
		{"the configuration has it", "a", With{noMeta, Config(withZooKeeper, "0")}, "0"},
		{"another disk has it", "a", With{noMeta, diskOfBroker1, Config("zookeeper.connect=h:1", "0", "b")}, "1"},
		{"the configuration overrides that disk", "a", With{noMeta, diskOfBroker1, Config(withZooKeeper, "0", "b")}, "0"},
		{"a damaged file isn't written again", "a", With{Meta("version=x"), Config(withZooKeeper, "0")}, "-1"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return fmt.Sprint(d.NodeID()) })
}

// A power cut can leave a meta.properties incomplete. The result is the log dir from which it can be completed.
func TestWhichDiskHasMoreIDs(t *testing.T) {
	complete, empty := Meta("version=0 broker.id=0 cluster.id=c"), Empty("meta.properties")
	rows{
		{"both have all ids", "a", With{complete, Disk("b", complete)}, ""},
		{"this one lacks the cluster id", "a", With{Disk("b", complete)}, "b"},
		{"both lack it", "a", With{secondDisk()}, ""},
		{"only another broker has it", "a", With{Disk("b", Meta("version=0 broker.id=1 cluster.id=c"))}, ""},
		{"KRaft completes the file itself", "a", With{Disk("b", complete), Config(onlyBroker, "0", "b")}, ""},
		{"this one is empty", "a", With{empty, secondDisk()}, "b"},
		{"the other has a replica of the same partition", "a", With{empty, secondDisk(Mkdir("t-0"))}, ""},
		{"that replica waits for its deletion", "a", With{empty, secondDisk(Mkdir("t-0" + Deleting))}, "b"},
		{"log.dirs lacks the other", "a", With{empty, secondDisk(), Config(withZooKeeper, "0")}, ""},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return namesOf(d.DiskWithMoreIDs()) })
}

// A check lists the log dir of a running broker again to confirm a loss.
func TestALaterListingReplacesTheEarlierOne(t *testing.T) {
	c := Changed(t, "a")
	earlier := c.Open().Dirs()
	later := c.Open().Dirs()[0]
	d := evidence.NewDir(later, evidence.Setup{Dirs: earlier, Grouping: evidence.GroupByBroker(earlier, nil, nil)})
	if d.Twins() != nil || !d.Broker.Uses(later) {
		t.Errorf("its twins are %q, and the broker uses it: %t", namesOf(d.Twins()...), d.Broker.Uses(later))
	}
}
