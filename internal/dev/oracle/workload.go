//go:build kafka || recipes

package oracle

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// BusyOpts returns the options of a broker for Busy: it has topics of all kinds,
// and constantly cleans, deletes, flushes and checkpoints.
func BusyOpts() BrokerOpts {
	return BrokerOpts{Format: true, Create: busyTopics(), Properties: busyProperties()}
}

func busyTopics() []Topic {
	with := func(more map[string]string) map[string]string {
		c := map[string]string{"segment.bytes": "1048576", "index.interval.bytes": "700"}
		maps.Copy(c, more)
		return c
	}
	return []Topic{
		{Name: "plain", Partitions: 3, Config: with(nil)},
		{Name: "preallocated", Partitions: 1, Config: with(map[string]string{"preallocate": "true"})},
		{Name: "compacted", Partitions: 2, Config: with(map[string]string{"cleanup.policy": "compact",
			"min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "100", "segment.ms": "700"})},
		{Name: "short", Partitions: 2, Config: with(map[string]string{"retention.bytes": "1200000", "file.delete.delay.ms": "300"})},
		{Name: "stamped", Partitions: 1, Config: with(map[string]string{"message.timestamp.type": "LogAppendTime", "compression.type": "lz4"})},
		{Name: "transactions", Partitions: 2, Config: with(nil)},
	}
}

func busyProperties() map[string]string {
	return map[string]string{
		"log.cleaner.backoff.ms": "300", "log.initial.task.delay.ms": "100", "log.retention.check.interval.ms": "400",
		"log.flush.scheduler.interval.ms": "500", "log.cleaner.dedupe.buffer.size": "4194304", "log.cleaner.min.cleanable.ratio": "0.01",
		"log.flush.offset.checkpoint.interval.ms": "500", "log.flush.start.offset.checkpoint.interval.ms": "500",
		"offsets.topic.segment.bytes": "1048576", "transaction.state.log.segment.bytes": "1048576",
	}
}

// Busy writes data of all kinds to the topics of BusyOpts until stop is called,
// which waits for the writers. The broker may be killed before.
func (l *Live) Busy() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var writers sync.WaitGroup
	for _, write := range []func(context.Context, string) error{writePlain, writeTransactions, commitOffsets, moveStart} {
		writers.Go(func() {
			err := write(ctx, l.Address)
			for err != nil && l.others && ctx.Err() == nil && !l.b.ending.Load() {
				time.Sleep(100 * time.Millisecond)
				err = write(ctx, l.Address)
			}
			if err != nil && ctx.Err() == nil && !l.b.ending.Load() {
				l.tb.Error(err)
			}
		})
	}
	return func() {
		cancel()
		writers.Wait()
	}
}

// writePlain writes batches of all codecs and sizes, with repeated keys and
// tombstones.
func writePlain(ctx context.Context, address string) error {
	codecs := []kgo.CompressionCodec{
		kgo.NoCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(), kgo.SnappyCompression(), kgo.GzipCompression(),
	}
	random := rand.New(rand.NewPCG(1, 2))
	value := make([]byte, 20_000)
	for i := range value {
		value[i] = byte('a' + random.IntN(26))
	}
	for n := 0; ctx.Err() == nil; n++ {
		// Use a client for each codec; a new one gets a new producer id.
		cl, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ProducerBatchCompression(codecs[n%len(codecs)]),
			kgo.ProducerLinger(time.Duration(random.IntN(4))*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, cl.Close) // the broker may be gone permanently
		for range 4 {
			var records []*kgo.Record
			for range 1 + random.IntN(400) {
				r := &kgo.Record{Value: value[:random.IntN(600)], Timestamp: time.UnixMilli(time.Now().UnixMilli() - int64(random.IntN(5000)))}
				switch random.IntN(5) {
				case 0:
					r.Topic, r.Partition = "plain", int32(random.IntN(3))
				case 1:
					r.Topic, r.Partition = "compacted", int32(random.IntN(2))
					r.Key = fmt.Appendf(nil, "key %d", random.IntN(50))
					if random.IntN(4) == 0 {
						r.Value = nil
					}
				case 2:
					r.Topic, r.Partition = "short", int32(random.IntN(2))
					r.Value = value[:random.IntN(len(value))]
				case 3:
					r.Topic = "stamped"
				case 4:
					r.Topic = "preallocated"
					r.Headers = []kgo.RecordHeader{{Key: "h", Value: value[:random.IntN(9)]}}
				}
				records = append(records, r)
			}
			if err := cl.ProduceSync(ctx, records...).FirstErr(); err != nil {
				return err
			}
		}
		stop()
		cl.Close()
	}
	return nil
}

// writeTransactions alternately commits and aborts transactions, and sometimes
// leaves one open.
func writeTransactions(ctx context.Context, address string) error {
	random := rand.New(rand.NewPCG(3, 4))
	for n := 0; ctx.Err() == nil; n++ {
		cl, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.TransactionalID(fmt.Sprintf("writer-%d", n%3)),
			kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, cl.Close)
		for range 10 {
			if err := transact(ctx, cl, random); err != nil {
				return err
			}
		}
		if err := cl.BeginTransaction(); err == nil {
			cl.Produce(ctx, &kgo.Record{Topic: "transactions", Partition: 1, Value: []byte("left open")}, nil)
			_ = cl.Flush(ctx)
		}
		stop()
		cl.Close()
	}
	return nil
}

func transact(ctx context.Context, cl *kgo.Client, random *rand.Rand) error {
	if err := cl.BeginTransaction(); err != nil {
		return err
	}
	for i := range 1 + random.IntN(60) {
		cl.Produce(ctx, &kgo.Record{Topic: "transactions", Partition: int32(i % 2), Key: []byte("k"), Value: fmt.Appendf(nil, "%0*d", random.IntN(500), i)}, nil)
	}
	if err := cl.Flush(ctx); err != nil {
		return err
	}
	return cl.EndTransaction(ctx, kgo.TransactionEndTry(random.IntN(2) == 0))
}

// commitOffsets repeatedly commits offsets of a few groups, with the maximum size
// of metadata, so that __consumer_offsets rolls and is cleaned.
func commitOffsets(ctx context.Context, address string) error {
	metadata := strings.Repeat("m", 4000)
	for n := int64(0); ctx.Err() == nil; n++ {
		err := Commit(ctx, address, fmt.Sprintf("group-%d", n%7), "plain", metadata, n, n, n)
		if err != nil && !kerr.IsRetriable(err) {
			return err
		}
	}
	return nil
}

// Commit commits an offset for each partition of a topic, once. The error is a
// *kerr.Error if the broker refuses.
func Commit(ctx context.Context, address, group, topic, metadata string, offsets ...int64) error {
	// Later versions identify topics by their ids.
	cl, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.MaxVersions(kversion.V3_0_0()))
	if err != nil {
		return err
	}
	defer cl.Close()
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Group = group
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = topic
	for i, offset := range offsets {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.Metadata = int32(i), offset, &metadata
		t.Partitions = append(t.Partitions, p)
	}
	r.Topics = append(r.Topics, t)
	answer, err := r.RequestWith(ctx, cl)
	if err != nil {
		return err
	}
	for _, p := range answer.Topics[0].Partitions {
		if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
			return err
		}
	}
	return nil
}

// moveStart deletes records of partition 0 of plain up to the high watermark.
func moveStart(ctx context.Context, address string) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return err
	}
	defer cl.Close()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(2 * time.Second):
		}
		r := kmsg.NewPtrDeleteRecordsRequest()
		r.TimeoutMillis = 5000
		topic := kmsg.NewDeleteRecordsRequestTopic()
		topic.Topic = "plain"
		partition := kmsg.NewDeleteRecordsRequestTopicPartition()
		partition.Offset = -1
		topic.Partitions = append(topic.Partitions, partition)
		r.Topics = append(r.Topics, topic)
		if _, err := r.RequestWith(ctx, cl); err != nil {
			return err
		}
	}
}
