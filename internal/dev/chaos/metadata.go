package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func (d *Day) controllers() []*Node {
	switch {
	case d.ZooKeeper:
		return nil
	case d.Quorum:
		return d.Nodes
	}
	return d.Nodes[:1]
}

// writeMetadata gives every node the same metadata log, with a batch for each record.
func (d *Day) writeMetadata() {
	const release39 = 21
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", release39)}
	for _, n := range d.Nodes {
		records = append(records, n.registration(int64(len(records)+1)))
	}
	for _, p := range d.Partitions {
		records = append(records, p.metadata()...)
	}
	var ids []int32
	var voters []string
	for _, n := range d.controllers() {
		ids, voters = append(ids, n.ID), append(voters, fmt.Sprintf(`{"voterId":%d}`, n.ID))
	}
	election := batchtest.ControlRecord(batchtest.ControlLeaderChange, batchtest.LeaderChange(1, ids, ids))
	log := batchtest.NewSegment(0, batchtest.ControlBatch(0, epochMs, election).WithEpoch(1))
	for i, r := range append(records, cluster.ProducerIDsRecord(1000)) {
		log.Add(batchtest.NewBatch(int64(i+1), epochMs, batchtest.Record{Value: topics.AppendFramed(nil, &r)}).WithEpoch(1))
	}
	state := fmt.Appendf(nil, `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[%s],"data_version":0}`, strings.Join(voters, ","))
	p := batchtest.Partition{Topic: "__cluster_metadata", TopicID: [16]byte{15: 1}, Segments: []*batchtest.Segment{log}, Files: map[string][]byte{"quorum-state": state}}
	for _, n := range d.Nodes {
		_, err := p.Write(n.disks[0].path)
		d.check(err)
	}
	d.metadata = log.Data
}

func (n *Node) registration(epoch int64) cluster.Record {
	var dirs []cluster.UUID
	for _, d := range n.disks {
		dirs = append(dirs, d.id)
	}
	r := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
	r.Get("brokerId").Int, r.Get("brokerEpoch").Int, r.Get("incarnationId").Bytes = int64(n.ID), epoch, dirs[0][:]
	message.SetUUIDs(r.Get("logDirs"), dirs)
	return r
}

func (p *Partition) state() *cluster.Partition {
	state := cluster.Partition{Leader: -1, LeaderEpoch: p.batches[len(p.batches)-1].LeaderEpoch + 1}
	for _, r := range p.Replicas {
		state.LeaderEpoch = max(state.LeaderEpoch, r.emptyEpoch+1)
		if state.Replicas, state.Directories = append(state.Replicas, r.Node()), append(state.Directories, r.disk.id); r.InSync {
			state.ISR = append(state.ISR, r.Node())
		}
	}
	return &state
}

// creation returns the records that make the partition, with the past of a leftover directory.
func (p *Partition) creation() []cluster.Record {
	state := p.state()
	created := []cluster.Record{cluster.TopicRecord(p.Topic, p.id), cluster.PartitionRecord(p.id, 0, state)}
	if p.left == nil {
		return created
	}
	id, former := p.left.partition.id, p.state()
	former.Replicas, former.Directories = append(former.Replicas, p.left.Node()), append(former.Directories, p.left.disk.id)
	past := []cluster.Record{cluster.TopicRecord(p.Topic, id), cluster.PartitionRecord(id, 0, former)}
	if id != p.id {
		return slices.Concat(past, []cluster.Record{cluster.RemoveTopicRecord(id)}, created)
	}
	moved := message.Named(message.Metadata(), "PartitionChangeRecord").New(1)
	moved.Get("partitionId").Int, moved.Get("topicId").Bytes = 0, id[:]
	moved.Get("replicas").SetInts(state.Replicas)
	message.SetUUIDs(moved.Get("directories"), state.Directories)
	return append(past, moved)
}

func (p *Partition) metadata() []cluster.Record {
	records := append(p.creation(),
		cluster.TopicConfigRecord(p.Topic, "index.interval.bytes", strconv.Itoa(indexInterval)),
		cluster.TopicConfigRecord(p.Topic, "retention.ms", "-1"),
	)
	if p.Compacted {
		records = append(records, cluster.TopicConfigRecord(p.Topic, "cleanup.policy", "compact"))
	}
	return records
}

// Znodes returns what ZooKeeper knows of the cluster.
func (d *Day) Znodes() map[string]string {
	list := func(ids []int32) string { return strings.ReplaceAll(fmt.Sprint(ids), " ", ",") }
	znodes := map[string]string{"/cluster/id": fmt.Sprintf(`{"version":"1","id":%q}`, clusterID), "/controller_epoch": "1"}
	for _, p := range d.Partitions {
		state, id, topic := p.state(), "", "/brokers/topics/"+p.Topic
		if d.topicIDs {
			id = fmt.Sprintf(`"topic_id":%q,`, cluster.UUID(p.id))
		}
		znodes[topic] = fmt.Sprintf(`{"version":3,%s"partitions":{"0":%s}}`, id, list(state.Replicas))
		znodes[topic+"/partitions/0/state"] = fmt.Sprintf(`{"version":1,"controller_epoch":1,"leader":-1,"leader_epoch":%d,"isr":%s}`, state.LeaderEpoch, list(state.ISR))
	}
	return znodes
}
