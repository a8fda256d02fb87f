//go:build kafka && unix

package incidents

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
)

// threeNodes are brokers and controllers. Node N has the log dirs bN/d1, with the metadata log, and bN/d2.
type threeNodes struct {
	*page
	up     *oracle.Cluster
	topics []string
}

// TestReplacedDisks follows the advice for a new disk. The node must serve all records as their leader afterwards.
func TestReplacedDisks(t *testing.T) {
	k := oracle.Open(t)
	c := &threeNodes{page: &page{t: t, dir: t.TempDir()}, topics: []string{"t0", "t1", "t2", "t3"}}
	opts := oracle.BrokerOpts{Format: true, Quorum: true}
	for _, topic := range c.topics {
		opts.Create = append(opts.Create, oracle.Topic{Name: topic, Partitions: 1, Replicas: 3})
		opts.Produce = append(opts.Produce, records(topic, 2)...)
	}
	var roots []string
	for _, node := range []string{"b1", "b2", "b3"} {
		roots = append(roots, filepath.Join(c.dir, node, "d1")+","+filepath.Join(c.dir, node, "d2"))
	}
	c.up = k.ClusterUp(opts, roots...)
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, replacement := range []struct {
		name  string
		carry func()
	}{{"data disk", c.replaceDataDisk}, {"metadata disk", c.replaceMetadataDisk}} {
		if !t.Run(replacement.name, func(t *testing.T) {
			c.t = t
			replacement.carry()
		}) {
			t.FailNow() // the next one needs the cluster
		}
	}
}

// replaceDataDisk does so while the other nodes run.
func (c *threeNodes) replaceDataDisk() {
	want := c.up.Read(c.topics...)
	c.up.StopNode(2)
	c.replaceDisk(3, "d2")
	ask := c.line(strings.ReplaceAll(c.shell("kafsck status --config server.properties"), "\\\n", ""), `next: (kafka-topics.sh .*)`)
	c.find(c.shell(strings.Replace(ask, "HOST:PORT", c.up.Address(), 1)), `(start\? yes)`)
	c.up.StartNode(2)
	c.servesAsLeader(3, want)
}

// replaceMetadataDisk does so for the quorum's leader, while all nodes are down.
func (c *threeNodes) replaceMetadataDisk() {
	want := c.up.Read(c.topics...)
	c.up.Kill()
	leader, err := strconv.Atoi(c.find(c.shell("cat b2/d1/__cluster_metadata-0/quorum-state"), `"leaderId":(\d)`))
	if err != nil {
		c.t.Fatal(err)
	}
	c.replaceDisk(leader, "d1")
	c.find(c.shell("kafsck status b?/d?"), `next: (kafsck status --config)`)
	repair := c.line(c.shell("kafsck status --config server.properties b?/d?"), `next: (kafsck repair --apply .*)`)
	c.shell(strings.Replace(repair, "OUT", filepath.Join(c.t.TempDir(), "out"), 1))
	c.mayStart("--config server.properties b?/d?")
	c.up.LaunchNode(0)
	c.up.LaunchNode(1)
	c.up.StartNode(2)
	c.servesAsLeader(int32(leader), want)
}

// replaceDisk formats an empty directory as explain advises, and copies the node's server.properties.
func (c *threeNodes) replaceDisk(node int, disk string) {
	dir := fmt.Sprint("b", node, "/", disk)
	clusterID := c.find(c.shell("cat "+dir+"/meta.properties"), `cluster\.id=(\S+)`)
	c.find(c.shell("ls "+dir), `(t\d-0)`)
	c.shell(fmt.Sprintf("rm -r %s && mkdir %[1]s && cp %s server.properties", dir, c.up.Config(node-1)))
	format := c.explained(finding.LogDirUnformatted, `(kafka-storage\.sh format [^,]*),`)
	c.shell(strings.Replace(format, " ID", " "+clusterID, 1))
}

// servesAsLeader makes a node the leader of all topics, and requires that it has their records and accepts new ones.
func (c *threeNodes) servesAsLeader(node int32, want map[string]oracle.Served) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.up.Address()))
	if err != nil {
		c.t.Fatal(err)
	}
	defer client.Close()
	for _, topic := range c.topics {
		oracle.Wait(c.t, fmt.Sprintf("broker %d leads %s", node, topic), func() bool { return c.tryToElect(client, topic, node) })
	}
	for name, got := range c.up.Read(c.topics...) {
		if got.Records == 0 || got.Digest != want[name].Digest {
			c.t.Errorf("%s: a consumer gets %d records, and got %d before", name, got.Records, want[name].Records)
		}
	}
	for _, topic := range c.topics {
		c.up.Produce(records(topic, 1)...)
	}
}

// tryToElect makes a node the preferred leader of a topic's only partition, and reports whether it leads. Requests may fail
// while the cluster settles, so only the result counts.
func (c *threeNodes) tryToElect(client *kgo.Client, topic string, node int32) bool {
	ctx, cancel := context.WithTimeout(c.t.Context(), oracle.Patience)
	defer cancel()
	others := slices.DeleteFunc([]int32{1, 2, 3}, func(other int32) bool { return other == node })
	assign := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	assign.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic:      topic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: append([]int32{node}, others...)}},
	}}
	assign.RequestWith(ctx, client)
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}
	elect.RequestWith(ctx, client)
	describe := kmsg.NewPtrMetadataRequest()
	describe.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	answer, err := describe.RequestWith(ctx, client)
	return err == nil && len(answer.Topics[0].Partitions) == 1 && answer.Topics[0].Partitions[0].Leader == node
}
