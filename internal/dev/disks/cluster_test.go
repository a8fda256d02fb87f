//go:build unix

package disks

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	nodeCount      = 3
	recordsPerLog  = 4
	metadataLevel  = 21
	leadersFile    = "topics.txt"
	quorumFile     = "quorum.txt"
	configFile     = "server.properties"
	failedNode     = 1
	quorumOfOthers = "NodeId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status\n" +
		"2 9000 0 4000000060000 4000000060000 Leader\n" +
		"1 20 8980 4000000000000 4000000000000 Follower\n" +
		"3 9000 0 4000000060000 4000000060000 Follower\n"
)

// trio is a stopped KRaft cluster of three nodes that are brokers and controllers. Node 1 was the quorum's last leader.
type trio struct {
	*scenes.Scene
	random *rand.Rand
	disks  []*nodeDisk
	topics []*replicatedTopic
	// configured are the log dirs in the server.properties of node 1. The first one has the metadata log.
	configured []*nodeDisk
}

type nodeDisk struct {
	node int32
	path string
	id   cluster.UUID
	// onlyMetadata means that it is a metadata.log.dir outside of log.dirs.
	onlyMetadata bool
}

// replicatedTopic has one partition.
type replicatedTopic struct {
	// lagsOnFailedNode means that node 1 had left the ISR before it stopped.
	lagsOnFailedNode bool
	name             string
	id               cluster.UUID
	// disks have its replicas, which are all in sync. The first is of node 1.
	disks []*nodeDisk
}

func generateTrio(t *testing.T, seed uint64) *trio {
	c := &trio{Scene: scenes.New(t), random: rand.New(rand.NewPCG(seed, nodeCount))}
	c.Remove("data")
	layouts := [][]string{{"d1", "d2"}, {"d1"}, {"meta", "d1"}, {"d1", "d2", "d3"}}
	for node := range int32(nodeCount) {
		for i, name := range layouts[seed%uint64(len(layouts))] {
			c.disks = append(c.disks, &nodeDisk{node + 1, fmt.Sprint("b", node+1, "/", name), cluster.UUID{9, byte(node), byte(i)}, name == "meta"})
		}
	}
	c.configured = c.disksOf(failedNode)
	for i := range 3 + c.random.IntN(2) {
		topic := &replicatedTopic{name: fmt.Sprint("t", i), id: cluster.UUID{1, byte(i)}, lagsOnFailedNode: i >= 2}
		for node := range 2 + c.random.Int32N(2) {
			dataDisks := slices.DeleteFunc(c.disksOf(node+1), func(d *nodeDisk) bool { return d.onlyMetadata })
			topic.disks = append(topic.disks, dataDisks[i%len(dataDisks)])
		}
		c.topics = append(c.topics, topic)
	}
	isClean := c.random.IntN(2) == 0
	for _, d := range c.disks {
		c.writeDisk(d, isClean)
	}
	c.writeMetadata()
	c.Write(quorumFile, quorumOfOthers)
	t.Chdir(c.Root)
	return c
}

func (c *trio) disksOf(node int32) []*nodeDisk {
	return slices.DeleteFunc(slices.Clone(c.disks), func(d *nodeDisk) bool { return d.node != node })
}

func (c *trio) writeDisk(d *nodeDisk, isClean bool) {
	if d.onlyMetadata {
		c.writeMetaProperties(d)
		return
	}
	dir := batchtest.LogDir{NodeID: int(d.node), ClusterID: scenes.OtherID, DirectoryID: d.id, Clean: isClean}
	for _, t := range c.topics {
		if !slices.Contains(t.disks, d) {
			continue
		}
		p := &batchtest.Partition{Topic: t.name, TopicID: t.id}
		for base := int64(0); base < recordsPerLog; base += perSegment {
			batch := batchtest.NewBatch(base, scenes.Written.UnixMilli(), batchtest.KV("a", "1"), batchtest.KV("b", "2"))
			p.Segments = append(p.Segments, batchtest.NewSegment(base, batch))
		}
		dir.Partitions = append(dir.Partitions, p)
	}
	c.Must(dir.Write(c.At(d.path)))
}

func (c *trio) writeMetaProperties(d *nodeDisk) {
	c.Write(d.path+"/meta.properties", string(batchtest.MetaProperties(int(d.node), scenes.OtherID, d.id)))
}

func (c *trio) writeMetadata() {
	const quorumState = `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"data_version":0}`
	log := batchtest.NewSegment(0)
	for offset, r := range c.metadataRecords() {
		log.Add(batchtest.NewBatch(int64(offset), scenes.Written.UnixMilli(), batchtest.Record{Value: topics.AppendFramed(nil, &r)}).WithEpoch(1))
	}
	p := batchtest.Partition{
		Topic: logdir.MetadataTopic, TopicID: cluster.UUID{15: 1}, Segments: []*batchtest.Segment{log},
		Files: map[string][]byte{"quorum-state": []byte(quorumState)},
	}
	for node := range int32(nodeCount) {
		_, err := p.Write(c.At(c.disksOf(node + 1)[0].path))
		c.Must(err)
	}
}

func (c *trio) metadataRecords() []cluster.Record {
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", metadataLevel)}
	for node := range int32(nodeCount) {
		var ids [][16]byte
		for _, d := range c.disksOf(node + 1) {
			if !d.onlyMetadata {
				ids = append(ids, d.id)
			}
		}
		registration := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
		registration.Get("brokerId").Int = int64(node + 1)
		registration.Get("brokerEpoch").Int = int64(node + 1)
		registration.Get("incarnationId").Bytes = ids[0][:]
		message.SetUUIDs(registration.Get("logDirs"), ids)
		records = append(records, registration)
	}
	for _, t := range c.topics {
		state := &cluster.Partition{Replicas: t.nodes(), ISR: t.nodes(), Leader: failedNode}
		if t.lagsOnFailedNode {
			state.ISR = slices.DeleteFunc(state.ISR, func(node int32) bool { return node == failedNode })
			state.Leader = state.ISR[0]
		}
		for _, d := range t.disks {
			state.Directories = append(state.Directories, d.id)
		}
		records = append(records, cluster.TopicRecord(t.name, t.id), cluster.PartitionRecord(t.id, 0, state),
			cluster.TopicConfigRecord(t.name, "retention.ms", "-1"))
	}
	return records
}

func (t *replicatedTopic) nodes() (nodes []int32) {
	for _, d := range t.disks {
		nodes = append(nodes, d.node)
	}
	return nodes
}

// format leaves in a log dir of node 1 what kafka-storage.sh format writes. Depending on the release and the kind of
// quorum, that includes a metadata log without records.
func (c *trio) format(d *nodeDisk) {
	c.Remove(d.path)
	c.writeMetaProperties(&nodeDisk{node: d.node, path: d.path, id: cluster.UUID{7, d.id[2]}})
	if d != c.configured[0] {
		return
	}
	features := string(cluster.AppendCheckpoint(nil, 0, 1, []cluster.Record{cluster.FeatureRecord("metadata.version", metadataLevel)}))
	file := "/bootstrap.checkpoint"
	if c.random.IntN(3) > 0 {
		file = "/" + evidence.MetadataDir + "/00000000000000000000-0000000000.checkpoint"
	}
	c.Logf("the format writes %s", file)
	c.Write(d.path+file, features)
}

// configure writes the server.properties of node 1.
func (c *trio) configure() {
	settings := "process.roles=broker,controller node.id=1 controller.quorum.voters=1@h:1,2@h:2,3@h:3"
	logDirs := pathsOf(c.configured)
	if c.configured[0].onlyMetadata {
		settings += " metadata.log.dir=" + c.At(logDirs[0])
		logDirs = logDirs[1:]
	}
	c.Configure(settings, logDirs...)
}

// describe saves what the other nodes say while node 1 is down. The partition of waiting, which may be nil, has no other
// replica in sync.
func (c *trio) describe(waiting *replicatedTopic) {
	list := func(nodes []int32) string {
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(nodes), "[]"), " ", ",")
	}
	var output strings.Builder
	for _, t := range c.topics {
		leader, isr := "2", list(t.nodes()[1:])
		if t == waiting {
			leader, isr = "none", "1"
		}
		fmt.Fprintf(&output, "Topic: %s\tTopicId: %s\tPartitionCount: 1\tReplicationFactor: %d\tConfigs: retention.ms=-1\n", t.name, t.id, len(t.disks))
		fmt.Fprintf(&output, "\tTopic: %s\tPartition: 0\tLeader: %s\tReplicas: %s\tIsr: %s\n", t.name, leader, list(t.nodes()), isr)
	}
	c.Write(leadersFile, output.String())
}

func pathsOf(disks []*nodeDisk) (paths []string) {
	for _, d := range disks {
		paths = append(paths, d.path)
	}
	return paths
}
