package drawn

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has the changes that give a broker the files of KRaft.

// The files of the metadata log.
const (
	MetadataDir = evidence.MetadataDir
	MetadataLog = MetadataDir + "/0.log"
	QuorumState = MetadataDir + "/quorum-state"
)

// TopicID returns the id of a topic.
func TopicID(topic string) cluster.UUID {
	id := cluster.UUID{7}
	copy(id[1:], strings.TrimPrefix(topic, "t"))
	return id
}

// DiskID returns the directory id of a log dir.
func DiskID(name string) cluster.UUID {
	id := cluster.UUID{9}
	copy(id[1:], name)
	return id
}

// Formatted writes the meta.properties of a KRaft node in the cluster "c".
var Formatted = Do(func(c *Cluster) {
	Write("meta.properties", batchtest.MetaProperties(c.current.node, "c", DiskID(c.current.name))).apply(c)
})

// KRaft formats the log dir, and gives it a metadata log that registers it, and assigns t-0 to some brokers. All are in
// sync, and the first one leads.
func KRaft(replicas ...int32) Change {
	return Do(func(c *Cluster) {
		With{Formatted, Register(int32(c.current.node), c.current.name), Topic("t", replicas...)}.apply(c)
	})
}

// MetadataVersion appends a record that sets the metadata.version. Kafka 3.9 has the level 21.
func MetadataVersion(level int16) Change {
	return Do(func(c *Cluster) { c.appendMetadata(cluster.FeatureRecord("metadata.version", level)) })
}

// Metadata appends records to the metadata log, in the epoch 1. A new log begins with the metadata.version 21.
func Metadata(records ...cluster.Record) Change {
	return Do(func(c *Cluster) {
		if c.metadataEnd[c.current.name] == 0 {
			MetadataVersion(21).apply(c)
		}
		for _, record := range records {
			c.appendMetadata(record)
		}
	})
}

func (c *Cluster) appendMetadata(record cluster.Record) {
	batch, end := cluster.AppendRecords(nil, c.metadataEnd[c.current.name], 1, TimeOf(0).UnixMilli(), []cluster.Record{record})
	c.metadataEnd[c.current.name] = end
	Append(MetadataLog, batch).apply(c)
}

// MetadataSnapshot writes a snapshot of the metadata before an offset, in which each topic has one partition on a broker.
func MetadataSnapshot(end int64, brokers map[string]int32) Change {
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", 21)}
	for topic, node := range brokers {
		records = append(records, topicRecords(topic, node)...)
	}
	epoch := int32(min(end, 1)) // kafka-storage.sh format writes the snapshot at 0
	return Write(fmt.Sprintf("%s/%020d-%010d.checkpoint", MetadataDir, end, epoch), cluster.AppendCheckpoint(nil, epoch, 1, records))
}

// Topic creates a topic with one partition. All its replicas are in sync, and the first one leads.
func Topic(name string, replicas ...int32) Change {
	return Metadata(topicRecords(name, replicas...)...)
}

func topicRecords(name string, replicas ...int32) []cluster.Record {
	p := &cluster.Partition{Replicas: replicas, ISR: replicas, Leader: replicas[0]}
	return []cluster.Record{cluster.TopicRecord(name, TopicID(name)), cluster.PartitionRecord(TopicID(name), 0, p)}
}

// State replaces the state of t-0 in the metadata.
func State(p cluster.Partition) Change { return Metadata(cluster.PartitionRecord(TopicID("t"), 0, &p)) }

// OnDisk makes broker 0 the only replica of a topic, on the disk with a name.
func OnDisk(topic, disk string) Change {
	p := cluster.Partition{Replicas: []int32{0}, ISR: []int32{0}, Directories: []cluster.UUID{DiskID(disk)}}
	return Metadata(cluster.PartitionRecord(TopicID(topic), 0, &p))
}

// Reassign moves t-0 to other brokers.
func Reassign(replicas ...int32) Change {
	id := TopicID("t")
	record := message.Named(message.Metadata(), "PartitionChangeRecord").New(0)
	record.Get("topicId").Bytes = id[:]
	record.Get("partitionId").Int = 0
	record.Get("replicas").SetInts(replicas)
	record.Get("isr").SetInts(replicas)
	return Metadata(record)
}

// TopicConfig sets a config of the topic t.
func TopicConfig(name, value string) Change {
	return Metadata(cluster.TopicConfigRecord("t", name, value))
}

// Register registers a broker with its disks.
func Register(node int32, disks ...string) Change {
	var ids []cluster.UUID
	for _, disk := range disks {
		ids = append(ids, DiskID(disk))
	}
	record := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
	record.Get("brokerId").Int = int64(node)
	message.SetUUIDs(record.Get("logDirs"), ids)
	return Metadata(record)
}

// RegisterController registers a controller.
func RegisterController(node int32) Change {
	record := message.Named(message.Metadata(), "RegisterControllerRecord").New(0)
	record.Get("controllerId").Int = int64(node)
	return Metadata(record)
}

// Voters writes the quorum-state of a static quorum, whose first voter leads in the epoch 1.
func Voters(nodes ...int32) Change {
	var voters []string
	for _, node := range nodes {
		voters = append(voters, fmt.Sprintf(`{"voterId":%d}`, node))
	}
	const state = `{"clusterId":"","leaderId":%d,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[%s],"data_version":0}`
	return Write(QuorumState, fmt.Sprintf(state, nodes[0], strings.Join(voters, ",")))
}

// DynamicVoters records a dynamic quorum in the metadata log. The nodes from 0 on vote with these disks, and "" is an
// unknown one.
func DynamicVoters(disks ...string) Change {
	return Do(func(c *Cluster) {
		voters := make([]batchtest.Voter, len(disks))
		for node, disk := range disks {
			voters[node] = batchtest.Voter{ID: int32(node), Listener: "CONTROLLER", Host: "h", Port: 1}
			if disk != "" {
				voters[node].DirectoryID = DiskID(disk)
			}
		}
		record := batchtest.ControlRecord(batchtest.ControlKRaftVoters, batchtest.KRaftVoters(voters...))
		batch := batchtest.ControlBatch(c.metadataEnd[c.current.name], TimeOf(0).UnixMilli(), record).WithEpoch(1)
		c.metadataEnd[c.current.name]++
		Append(MetadataLog, batch.Encode()).apply(c)
	})
}
