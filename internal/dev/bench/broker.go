package main

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// broker is a log dir whose partitions all have the same content.
type broker struct {
	topic       string // "t" if empty
	partitions  int    // 1 if 0
	segments    []*batchtest.Segment
	files       map[string][]byte // replace those of each partition
	node        int               // 1 if 0
	replicas    int               // each partition is on the nodes from 1 to this; 1 if 0
	elsewhere   int               // partitions of another topic, on another node
	cleanedTo   int64             // if positive, the topic is compacted, and this is the cleaner's offset
	leaderEpoch int32
	killed      bool
	withIdle    bool                 // there is also a topic without records, so that groups have something to consume
	commits     []*batchtest.Segment // if not nil, the log of __consumer_offsets-0
	noOps       int                  // records of an idle controller, which writes two a second
}

var (
	topicID        = [16]byte{16, 1}
	clusterID      = [16]byte{16, 3}
	otherTopicID   = [16]byte{16, 4}
	idleTopicID    = [16]byte{16, 5}
	offsetsTopicID = [16]byte{16, 6}
)

const offsetsTopic = "__consumer_offsets"

func (b broker) write(root string) error {
	b.topic, b.partitions = cmp.Or(b.topic, "t"), max(1, b.partitions)
	b.node, b.replicas = max(1, b.node), max(1, b.replicas)
	d := batchtest.LogDir{NodeID: b.node, ClusterID: batchtest.UUID(clusterID), DirectoryID: [16]byte{16, 2, byte(b.node)}, Clean: !b.killed}
	for n := range b.partitions {
		d.Partitions = append(d.Partitions, &batchtest.Partition{Topic: b.topic, Number: n, TopicID: topicID, Segments: b.segments, Files: b.files})
	}
	if b.withIdle {
		d.Partitions = append(d.Partitions, &batchtest.Partition{Topic: "idle", TopicID: idleTopicID, Segments: []*batchtest.Segment{batchtest.NewSegment(0)}})
	}
	if b.commits != nil {
		d.Partitions = append(d.Partitions, &batchtest.Partition{Topic: offsetsTopic, TopicID: offsetsTopicID, Segments: b.commits})
	}
	if b.cleanedTo > 0 {
		var lines []batchtest.TopicPartitionOffset
		for n := range b.partitions {
			lines = append(lines, batchtest.TopicPartitionOffset{Topic: b.topic, Partition: n, Offset: b.cleanedTo})
		}
		d.Files = map[string][]byte{"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(lines...)}
	}
	err := d.Write(root)
	for _, p := range d.Partitions {
		active := p.Segments[len(p.Segments)-1].Layout.BaseOffset
		if stem := filepath.Join(root, p.Dir(), batchtest.FileName(active, "")); b.killed {
			err = errors.Join(err, os.Truncate(stem+".index", 10<<20), os.Truncate(stem+".timeindex", 10<<20/12*12))
		}
	}
	if err == nil {
		_, err = b.metadata().Write(root)
	}
	return err
}

// metadata returns the metadata log, with a snapshot for each hour.
func (b broker) metadata() *batchtest.Partition {
	const noOpsAnHour = 7200
	state := b.records()
	p := &batchtest.Partition{Topic: "__cluster_metadata", TopicID: [16]byte{15: 1}, Files: map[string][]byte{
		"quorum-state": []byte(`{"clusterId":"","leaderId":100,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":100}],"data_version":0}`),
	}}
	end := len(state) + b.noOps
	p.Segments = rolled(end, end, func(offset int64) batchtest.Batch {
		value := metadataRecord(noOpRecord, 0)
		if offset < int64(len(state)) {
			value = state[offset]
		}
		return batchtest.NewBatch(offset, firstTime+offset, batchtest.Record{Value: value}).WithEpoch(1)
	})
	snapshot := batchtest.NewSegment(0, batchtest.KRaftCheckpoint(1, firstTime, state)...).Data
	for offset := end - noOpsAnHour/2; offset > len(state); offset -= noOpsAnHour {
		p.Files[fmt.Sprintf("%020d-%010d.checkpoint", offset, 1)] = snapshot
	}
	return p
}

// The types of metadata records.
const (
	topicRecord        = 2
	partitionRecord    = 3
	configRecord       = 4
	featureLevelRecord = 12
	noOpRecord         = 20
)

// records describe a cluster with the broker's topic, which is kept for ever.
func (b broker) records() [][]byte {
	const topicResource, none = byte(2), byte(1)
	compact := func(s string) []byte { return append([]byte{byte(len(s) + 1)}, s...) }
	records := [][]byte{
		metadataRecord(featureLevelRecord, 0, compact("metadata.version"), int16(21)),
		metadataRecord(topicRecord, 0, compact(b.topic), topicID),
		metadataRecord(configRecord, 0, topicResource, compact(b.topic), compact("retention.ms"), compact("-1")),
	}
	if b.cleanedTo > 0 {
		records = append(records, metadataRecord(configRecord, 0, topicResource, compact(b.topic), compact("cleanup.policy"), compact("compact")))
	}
	add := func(topic [16]byte, partitions int, nodes ...int32) {
		list := fields(byte(len(nodes)+1), nodes)
		for n := range int32(partitions) {
			// Replicas, in sync, removing, adding, leader, leader epoch, partition epoch.
			records = append(records, metadataRecord(partitionRecord, 0, n, topic, list, list, none, none, nodes[0], b.leaderEpoch, int32(0)))
		}
	}
	var nodes []int32
	for node := range int32(b.replicas) {
		nodes = append(nodes, node+1)
	}
	if add(topicID, b.partitions, nodes...); b.elsewhere > 0 {
		records = append(records, metadataRecord(topicRecord, 0, compact("other"), otherTopicID))
		add(otherTopicID, b.elsewhere, 97, 98, 99)
	}
	if b.withIdle {
		records = append(records, metadataRecord(topicRecord, 0, compact("idle"), idleTopicID))
		add(idleTopicID, 1, nodes...)
	}
	if b.commits != nil {
		records = append(records, metadataRecord(topicRecord, 0, compact(offsetsTopic), offsetsTopicID))
		add(offsetsTopicID, 1, nodes...)
	}
	return records
}

func metadataRecord(kind, version byte, values ...any) []byte {
	const frameVersion, noTags = 1, 0
	return slices.Concat([]byte{frameVersion, kind, version}, fields(values...), []byte{noTags})
}

// fields encodes numbers of a fixed size, and bytes.
func fields(values ...any) (data []byte) {
	for _, value := range values {
		var err error
		if data, err = binary.Append(data, binary.BigEndian, value); err != nil {
			panic(err)
		}
	}
	return data
}
