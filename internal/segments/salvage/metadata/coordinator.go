package metadata

import (
	"context"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// When the cluster's metadata is rebuilt, the records of __consumer_offsets and __transaction_state
// give two clues: how many partitions these topics had, and which producer ids were allocated.

// Key is the hash of a group id or a transactional id, and the partition in which its records were found. Kafka
// chooses that partition as the hash modulo the number of partitions.
type Key struct {
	hash      int32
	partition int32
}

// readCoordinator collects the keys and the highest producer id in a partition of __consumer_offsets or
// __transaction_state, and ignores other partitions. __transaction_state also has producer ids that
// haven't written a record yet.
func (d *LogDir) readCoordinator(ctx context.Context, p *logdir.Partition) error {
	seen := map[string]bool{}
	// The reader decodes all records of the topic, and calls reader.Record for each.
	reader := topiclog.Reader{Topic: topics.ConsumerOffsets, Last: topiclog.All}
	if p.ParsedName.Topic == topics.TransactionState.String() {
		reader.Topic = topics.TransactionState
	} else if p.ParsedName.Topic != reader.Topic.String() {
		return nil
	}
	reader.Record = func(r *topiclog.Record) {
		if r.Key == nil {
			return
		}
		for _, field := range []string{"group", "groupId", "transactionalId"} {
			if name := r.Key.Find(field); name != nil && !seen[name.Text()] {
				seen[name.Text()] = true
				d.Keys[p.ParsedName.Topic] = append(d.Keys[p.ParsedName.Topic], Key{topics.CoordinatorHash(name.Text()), p.ParsedName.Partition})
			}
		}
		if r.Value == nil {
			return
		}
		for _, field := range []string{"producerId", "previousProducerId", "nextProducerId"} {
			if id := r.Value.Find(field); id != nil {
				d.ProducerID = max(d.ProducerID, id.Int)
			}
		}
	}
	// A view keeps the partition's files open while they are read.
	return p.View(ctx, func(v *logdir.View) error { return reader.Read(ctx, v, v.Logs()) })
}

// partitionsOf returns how many partitions one of Kafka's internal topics has. The
// log dirs may lack the highest partitions, so the number must be one with which
// each key is in the partition where its coordinator looks for it.
// For example, a key with hash 123 in partition 23 fits 25, 50 or 100 partitions. Kafka's default of 50 wins if it
// fits, and otherwise the smallest number that does. atLeast is the lower limit, and the result if nothing fits.
func partitionsOf(keys []Key, atLeast int32) int32 {
	const usual, most = 50, 10_000 // offsets.topic.num.partitions
	fits := func(n int32) bool {
		for _, k := range keys {
			if k.hash%n != k.partition {
				return false
			}
		}
		return true
	}
	if len(keys) == 0 {
		return atLeast
	}
	if atLeast <= usual && fits(usual) {
		return usual
	}
	for n := atLeast; n <= most; n++ {
		if fits(n) {
			return n
		}
	}
	return atLeast
}
