//go:build kafka && linux

package matrix

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// workload writes to chosen partitions of all topics, also of the internal ones. No two records
// have the same key, so that the cleaner must keep all of them.
type workload struct {
	t       *testing.T
	ctx     context.Context
	address string
	client  *kgo.Client
	// names counts the groups, transactional ids and keys of all workloads of a test.
	names *int
	// plainID is the topic id that the newest versions of the commit requests need.
	plainID [16]byte
	// groups has those that have committed in each partition of __consumer_offsets.
	groups map[int][]*group
}

// group commits another partition of the plain topic each time, so that it can lose some offsets and keep others.
type group struct {
	name    string
	commits int32
}

func (w *workload) newGroup(partition int) *group {
	g := &group{name: w.nameFor(partition)}
	w.groups[partition] = append(w.groups[partition], g)
	return g
}

// busyGroup returns the newest group of a partition, until that has committed three times.
func (w *workload) busyGroup(partition int) *group {
	if all := w.groups[partition]; len(all) > 0 && all[len(all)-1].commits < 3 {
		return all[len(all)-1]
	}
	return w.newGroup(partition)
}

func (w *workload) connect(options ...kgo.Opt) *kgo.Client {
	return connect(w.t, w.address, append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
}

// must repeats a request until the broker accepts it.
func (w *workload) must(what string, try func() error) {
	w.t.Helper()
	var last error
	succeeds := func() bool {
		err := try()
		if w.ctx.Err() == nil {
			last = err
		}
		return err == nil
	}
	if !eventually(w.ctx, succeeds) {
		w.t.Fatalf("%s: %v", what, errors.Join(last, w.ctx.Err()))
	}
}

// nameFor returns a new group or transactional id whose coordinator uses this partition.
func (w *workload) nameFor(partition int) string {
	for {
		*w.names++
		name := fmt.Sprint(*w.names)
		hash := 0 // String.hashCode of Java, which stays positive for so short a name
		for _, char := range name {
			hash = 31*hash + int(char)
		}
		if hash%len(artefacts) == partition {
			return name
		}
	}
}

func (w *workload) produce(client *kgo.Client, partition int) {
	w.t.Helper()
	key := []byte(w.nameFor(partition))
	check(w.t, client.ProduceSync(w.ctx,
		&kgo.Record{Topic: plainTopic, Partition: int32(partition), Key: key, Value: key},
		&kgo.Record{Topic: compactedTopic, Partition: int32(partition), Key: key, Value: key}).FirstErr())
}

// write adds one batch outside of any transaction to a partition of each topic.
func (w *workload) write(partition int) {
	w.t.Helper()
	w.produce(w.client, partition)
	g, id := w.busyGroup(partition), w.nameFor(partition)
	w.must(fmt.Sprint("a group commits in partition ", partition), func() error { return w.commitOffset(g) })
	g.commits++
	w.must(fmt.Sprint("a producer gets its id in partition ", partition), func() error { return w.initProducer(id) })
}

func (w *workload) commitOffset(g *group) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = g.name
	request.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: plainTopic, TopicID: w.plainID,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: g.commits, Offset: committed, LeaderEpoch: -1}},
	}}
	response, err := request.RequestWith(w.ctx, w.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// committedPartitions asks the broker for how many partitions each group has an offset.
func (w *workload) committedPartitions(groups map[int][]*group) map[string]int {
	counts := map[string]int{}
	for _, g := range slices.Concat(slices.Collect(maps.Values(groups))...) {
		w.must("the offsets of group "+g.name+" are fetched", func() error {
			request := kmsg.NewPtrOffsetFetchRequest()
			request.Group = g.name
			response, err := request.RequestWith(w.ctx, w.client)
			if err != nil {
				return err
			}
			counts[g.name] = 0
			for _, topic := range response.Topics {
				counts[g.name] += len(topic.Partitions)
			}
			return kerr.ErrorForCode(response.ErrorCode)
		})
	}
	return counts
}

func (w *workload) initProducer(id string) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID = &id
	request.TransactionTimeoutMillis = 60_000
	response, err := request.RequestWith(w.ctx, w.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// transact lets one producer end transactions that write to a partition of each topic.
func (w *workload) transact(partition int, endings ...kgo.TransactionEndTry) {
	w.t.Helper()
	id := w.nameFor(partition)
	producer := w.connect(kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute))
	defer producer.Close()
	for _, ending := range endings {
		w.must("a transaction begins", producer.BeginTransaction)
		w.produce(producer, partition)
		g := w.newGroup(partition)
		w.must("a transaction commits an offset", func() error { return w.commitOffsetIn(producer, id, g.name) })
		g.commits++
		check(w.t, producer.EndTransaction(w.ctx, ending))
	}
}

func (w *workload) commitOffsetIn(producer *kgo.Client, id, group string) error {
	producerID, epoch, err := producer.ProducerID(w.ctx)
	if err != nil {
		return err
	}
	add := &kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: producerID, ProducerEpoch: epoch, Group: group}
	added, err := add.RequestWith(w.ctx, producer)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(added.ErrorCode); err != nil {
		return err
	}
	commit := &kmsg.TxnOffsetCommitRequest{TransactionalID: id, ProducerID: producerID, ProducerEpoch: epoch, Group: group, Generation: -1}
	commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
		Topic: plainTopic, TopicID: w.plainID,
		Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: committed, LeaderEpoch: -1}},
	}}
	response, err := commit.RequestWith(w.ctx, producer)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// configure changes a setting of all topics.
func (w *workload) configure(name, value string) {
	w.t.Helper()
	w.configureTopics(allTopics, name, value)
}

func (w *workload) configureTopics(topics []string, name, value string) {
	w.t.Helper()
	for _, topic := range topics {
		request := kmsg.NewPtrIncrementalAlterConfigsRequest()
		request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
		}}
		response, err := request.RequestWith(w.ctx, w.client)
		check(w.t, err)
		check(w.t, kerr.ErrorForCode(response.Resources[0].ErrorCode))
	}
}

// deleteFirstRecord gives plain-0 a line in log-start-offset-checkpoint.
func (w *workload) deleteFirstRecord() {
	w.t.Helper()
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: plainTopic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
	response, err := request.RequestWith(w.ctx, w.client)
	check(w.t, err)
	check(w.t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

// offsetAt returns the result of a lookup by time, which is −1 if the broker finds no record.
func (w *workload) offsetAt(p *partition, timestamp int64) int64 {
	w.t.Helper()
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{
		Topic:      p.topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: int32(p.number), CurrentLeaderEpoch: -1, Timestamp: timestamp}},
	}}
	response, err := request.RequestWith(w.ctx, w.client)
	check(w.t, err)
	check(w.t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
	return response.Topics[0].Partitions[0].Offset
}

// consume reads each partition as a read_committed consumer, up to the first record whose offset
// isn't below the partition's end. It returns the keys and values by offset.
func (w *workload) consume(partitions []*partition) map[*partition]map[int64]string {
	w.t.Helper()
	starts := map[string]map[int32]kgo.Offset{}
	reading := map[string]*partition{}
	records := map[*partition]map[int64]string{}
	for _, p := range partitions {
		if starts[p.topic] == nil {
			starts[p.topic] = map[int32]kgo.Offset{}
		}
		starts[p.topic][int32(p.number)] = kgo.NewOffset().AtStart()
		reading[p.String()] = p
		records[p] = map[int64]string{}
	}
	consumer := w.connect(kgo.ConsumePartitions(starts), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	for len(reading) > 0 {
		if w.ctx.Err() != nil {
			w.t.Fatalf("the consumer doesn't reach the end of %v", reading)
		}
		for r := range consumer.PollFetches(w.ctx).RecordsAll() {
			name := fmt.Sprint(r.Topic, "-", r.Partition)
			p := reading[name]
			if p == nil {
				continue
			}
			records[p][r.Offset] = fmt.Sprintf("%q=%q", r.Key, r.Value)
			if r.Offset >= p.end {
				delete(reading, name)
			}
		}
	}
	return records
}
