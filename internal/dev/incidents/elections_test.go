//go:build kafka && unix

package incidents

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// The indexes of the nodes. Node 1 is the controller, and has no replica of these topics.
const (
	harmedNode = 1 // broker 2
	intactNode = 2 // broker 3
)

// pair is a cluster in which two brokers share each topic.
type pair struct {
	*page
	*oracle.Cluster
	// harmedDirs are the two disks of broker 2, and intactDir is that of broker 3.
	harmedDirs []string
	intactDir  string
}

// One sector of one replica is damaged, and the intact replica is away at the worst moment: when
// the repaired broker starts. An emptied replica was elected in each of these situations.
func TestAShortReplicaIsNeverElected(t *testing.T) {
	k, base := oracle.Open(t), t.TempDir()
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	c := &pair{page: &page{t: t, dir: base}, intactDir: filepath.Join(base, "c")}
	c.harmedDirs = []string{filepath.Join(base, "b1"), filepath.Join(base, "b2")}
	// No metadata log shows this setting. The later topics turn it off.
	opts := oracle.BrokerOpts{Format: true, Properties: map[string]string{"unclean.leader.election.enable": "true"}}
	c.Cluster = k.ClusterUp(opts, filepath.Join(base, "a"), strings.Join(c.harmedDirs, ","), c.intactDir)

	c.withUncleanElections() // first, because it needs a leader for every topic while broker 2 is down
	c.afterACleanStop()
	c.afterAPowerCutAndAFailedStart()
	c.onNewDisks()
}

var cleanElections = map[string]string{"internal.segment.bytes": "1000", "min.insync.replicas": "2", "unclean.leader.election.enable": "false"}

// The broker is eligible, and only its own disks are at hand. A topic of its own waits for it.
func (c *pair) afterACleanStop() {
	c.create("lone", cleanElections, 2)
	c.create("eligible", cleanElections, 3, 2)
	want := c.Read("eligible", "lone")
	c.StopNode(harmedNode)
	replica := c.harm("eligible")
	c.repair(`Leader: 3\s+Replicas: 3,2\s+Isr: 3\s+Elr: 2\s`, c.harmedDirs...)
	if _, err := os.Stat(replica); err == nil {
		c.t.Error("the replica wasn't moved away")
	}
	c.StopNode(intactNode)
	c.startHarmedFirst(want)
}

// The broker is the last known leader, and the only eligible one has crashed too.
func (c *pair) afterAPowerCutAndAFailedStart() {
	c.create("last-known", cleanElections, 2, 3)
	want := c.Read("last-known", "eligible")
	c.KillNode(intactNode)
	c.awaitFenced(3)
	c.KillNode(harmedNode)
	c.awaitFenced(2)
	replica := c.harm("last-known")
	write(c.t, filepath.Join(replica, "leader-epoch-checkpoint"), make([]byte, 12))
	c.LaunchNode(harmedNode)
	oracle.Wait(c.t, "the start fails", func() bool { return !c.Runs(harmedNode) || c.IsActive(2) })
	c.KillNode(harmedNode) // with a second disk, it may survive
	c.awaitFenced(2)
	c.repair(`Leader: none\s+Replicas: 2,3\s+Isr:\s+Elr: 3\s+LastKnownElr: 2`, append(c.harmedDirs, c.intactDir)...)
	c.startHarmedFirst(want)
}

// The broker has missed records too, and whoever starts first leads.
func (c *pair) withUncleanElections() {
	c.create("unclean", map[string]string{"internal.segment.bytes": "1000"}, 3, 2)
	c.StopNode(harmedNode)
	c.ProduceWhileDown(records("unclean", 1)...)
	want := c.Read("unclean")
	c.StopNode(intactNode)
	c.harm("unclean")
	c.repair(`unclean.leader.election.enable=true`, append(c.harmedDirs, c.intactDir)...)
	c.startHarmedFirst(want)
}

func (c *pair) create(topic string, config map[string]string, brokers ...int32) {
	c.Create([]oracle.Topic{{Name: topic, Partitions: 1, Replicas: len(brokers), Config: config}})
	c.Move(topic, brokers...)
	c.Produce(records(topic, 4)...)
}

// harm zeroes a sector in broker 2's replica, and returns its path.
func (c *pair) harm(topic string) string {
	replicas, err := filepath.Glob(filepath.Join(c.dir, "b?", topic+"-0"))
	if err != nil || len(replicas) != 1 {
		c.t.Fatal(replicas, err)
	}
	log := logsOf(c.t, replicas[0])[1]
	write(c.t, log, slices.Concat(make([]byte, 512), read(c.t, log)[512:]))
	return replicas[0]
}

// repair asks the cluster, whose answer must match a pattern, and repairs until the start is allowed.
func (c *pair) repair(situation string, dirs ...string) {
	c.find(c.shell("kafka-topics.sh --bootstrap-server "+c.Address()+" --describe | tee topics.txt"), "("+situation+")")
	args := "--leaders topics.txt " + strings.Join(dirs, " ")
	c.shell(fmt.Sprintf("kafsck repair --apply --keep-in %s %s", filepath.Join(c.t.TempDir(), "kept"), args))
	c.mayStart(args)
}

// startHarmedFirst gives the controller every chance to elect broker 2, and then reads the topics.
func (c *pair) startHarmedFirst(want map[string]oracle.Served) {
	c.LaunchNode(harmedNode)
	oracle.Wait(c.t, "broker 2 is unfenced", func() bool { return c.IsActive(2) })
	c.StartNode(intactNode)
	for name, before := range want {
		after := c.Read(strings.TrimSuffix(name, "-0"))[name]
		if before.Records == 0 || after.Digest != before.Digest {
			c.t.Errorf("%s: a consumer gets %d records, and got %d before", name, after.Records, before.Records)
		}
	}
}

func (c *pair) awaitFenced(broker int32) {
	oracle.Wait(c.t, fmt.Sprintf("broker %d is fenced", broker), func() bool { return !c.IsActive(broker) })
}
