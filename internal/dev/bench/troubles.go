package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// troubles build the log dirs 1, 2, … of brokers with the same partitions. At least broker 1
// needs a repair.
var troubles = map[string]shape{
	"bad-records": func(root string, n int) error {
		return oneBadBatch(root, 2, broker{segments: rolled(n, n/2, single(8))})
	},
	"bad-producers": func(root string, n int) error {
		return oneBadBatch(root, 2, broker{segments: rolled(n, n/2, single(n))})
	},
	"bad-segments": func(root string, n int) error {
		return oneBadBatch(root, 2, broker{segments: rolled(10*n, 10, single(8))})
	},
	"bad-replicas": func(root string, n int) error {
		return oneBadBatch(root, n, broker{segments: rolled(4000, 2000, single(8))})
	},
	"bad-transactions": func(root string, n int) error {
		return oneBadBatch(root, 2, broker{segments: rolled(2*n, n, transactionOfNewProducer)})
	},
	"bad-partitions": func(root string, n int) error { return oneBadBatch(root, 2, broker{segments: tiny(), partitions: n}) },
	"bad-keys":       cleanedDifferently,
	"bad-tombstones": func(root string, n int) error {
		return oneBadBatch(root, 3, broker{segments: keyed(0, n, tombstone), cleanedTo: int64(n)})
	},
	"bad-epochs": func(root string, n int) error {
		return oneBadBatch(root, 2, broker{segments: rolled(2*n, n, inNewEpoch), leaderEpoch: int32(n)})
	},
	"bad-headers":   manyHeaders,
	"lost-markers":  lostMarkers,
	"undecided":     undecided,
	"holes":         func(root string, n int) error { return holes(root, n, 1, single(8)) },
	"losses":        func(root string, n int) error { return holes(root, n, 2, transactionOfNewProducer) },
	"lost-segments": lostSegments,
	"bad-indexes":   badIndexes,
	"to-fetch":      toFetch,
	"described":     described,
}

// The files beside the log dirs.
const (
	digestFile  = "2.kfd"
	leadersFile = "topics.txt"
)

func tiny() []*batchtest.Segment { return rolled(20, 10, single(8)) }

// writeNodes writes the log dirs of some brokers.
func (b broker) writeNodes(root string, first, last int) (err error) {
	for b.node = first; b.node <= last && err == nil; b.node++ {
		err = b.write(filepath.Join(root, text.Int(b.node)))
	}
	return err
}

// spoil damages a batch so that no checksum proves what it was.
func spoil(s *batchtest.Segment, batch int) {
	copy(s.Data[s.Layout.Batches[batch].Position+recordbatch.HeaderSize:], "damaged!")
}

// spoilEnd is spoil for the last bytes of a batch, which must not be the last one.
func spoilEnd(s *batchtest.Segment, batch int) {
	copy(s.Data[s.Layout.Batches[batch+1].Position-8:], "damaged!")
}

func oneBadBatch(root string, replicas int, b broker) error {
	b.replicas = replicas
	err := b.writeNodes(root, 2, replicas)
	spoil(b.segments[0], len(b.segments[0].Layout.Batches)/2)
	return errors.Join(err, b.writeNodes(root, 1, 1))
}

// holes damages n batches of a closed segment, in one of two replicas or in both.
func holes(root string, n, harmed int, batch func(offset int64) batchtest.Batch) error {
	b := broker{replicas: 2, segments: rolled(8*n+2, 8*n, batch)}
	err := b.writeNodes(root, harmed+1, 2)
	for i := range n {
		spoil(b.segments[0], 8*i+2)
	}
	return errors.Join(err, b.writeNodes(root, 1, harmed))
}

// lostMarkers damages n markers in both replicas. Their producers never write again.
func lostMarkers(root string, n int) error {
	b := broker{replicas: 2, segments: rolled(6*n+2, 6*n, transactionOfNewProducer)}
	for i := range n {
		spoilEnd(b.segments[0], 6*i+1)
	}
	return b.writeNodes(root, 1, 2)
}

// undecided is lostMarkers without the files that show the outcomes.
func undecided(root string, n int) error {
	err := lostMarkers(root, n)
	for _, node := range []string{"1", "2"} {
		err = errors.Join(err, os.Remove(filepath.Join(root, node, "t-0", batchtest.FileName(0, ".txnindex"))))
	}
	return err
}

// manyHeaders damages a batch whose only record has n headers.
func manyHeaders(root string, n int) error {
	record := batchtest.KV("key", "value")
	for i := range n {
		record.Headers = append(record.Headers, batchtest.Header{Key: "h", Value: []byte(text.Int(i))})
	}
	b := broker{replicas: 2, segments: rolled(8, 4, func(offset int64) batchtest.Batch {
		return batchtest.NewBatch(offset, firstTime+offset, record)
	})}
	err := b.writeNodes(root, 2, 2)
	spoilEnd(b.segments[0], 1)
	return errors.Join(err, b.writeNodes(root, 1, 1))
}

// inNewEpoch gives each leader two batches.
func inNewEpoch(offset int64) batchtest.Batch { return event(offset).WithEpoch(int32(offset / 2)) }

// lostSegments removes every other one of 2n segments.
func lostSegments(root string, n int) error {
	b := broker{replicas: 2, segments: rolled(6*n+3, 3, single(8))}
	err := b.writeNodes(root, 1, 2)
	for i := 1; i < len(b.segments) && err == nil; i += 2 {
		for _, suffix := range []string{".log", ".index", ".timeindex"} {
			err = errors.Join(err, os.Remove(firstBrokers(root, b.segments[i], suffix)))
		}
	}
	return err
}

func badIndexes(root string, n int) error {
	b := broker{replicas: 2, segments: rolled(3*n, 3, single(8))}
	err := b.writeNodes(root, 1, 2)
	for _, s := range b.segments {
		err = errors.Join(err, os.WriteFile(firstBrokers(root, s, ".index"), []byte("garbage!"), 0o600))
	}
	return err
}

// firstBrokers returns the path of a file of broker 1.
func firstBrokers(root string, s *batchtest.Segment, suffix string) string {
	return filepath.Join(root, "1", "t-0", batchtest.FileName(s.Layout.BaseOffset, suffix))
}

// toFetch damages n partitions, and makes a digest of the broker that has them intact.
func toFetch(root string, n int) error {
	if err := oneBadBatch(root, 2, broker{segments: tiny(), partitions: n}); err != nil {
		return err
	}
	var said bytes.Buffer
	args := []string{"scrub", "--rate-limit", "100GB/s", "--digest", filepath.Join(root, digestFile), filepath.Join(root, "2")}
	if code := cmd.Run(context.Background(), args, cmd.Streams{Out: &said, Err: &said}); code != 0 {
		return fmt.Errorf("scrub: exit %d\n%s", code, &said)
	}
	return nil
}

// described writes what kafka-topics.sh --describe says about a cluster with n more partitions.
func described(root string, n int) error {
	var lines bytes.Buffer
	topic := func(name string, id [16]byte, partitions int, leader, replicas, inSync string) {
		fmt.Fprintf(&lines, "Topic: %s\tTopicId: %s\tPartitionCount: %d\tReplicationFactor: 2\tConfigs: retention.ms=-1\n", name, batchtest.UUID(id), partitions)
		for i := range partitions {
			fmt.Fprintf(&lines, "\tTopic: %s\tPartition: %d\tLeader: %s\tReplicas: %s\tIsr: %s\tElr: \tLastKnownElr: \n", name, i, leader, replicas, inSync)
		}
	}
	topic("t", topicID, 1, "2", "1,2", "2")
	for i := range n / 10 {
		topic(fmt.Sprint("other-", i), [16]byte{17, byte(i >> 16), byte(i >> 8), byte(i)}, 10, "98", "98,99", "98,99")
	}
	return errors.Join(oneBadBatch(root, 2, broker{segments: tiny()}), os.WriteFile(filepath.Join(root, leadersFile), lines.Bytes(), 0o600))
}

// cleanedDifferently writes each of n keys twice. Only the cleaner of broker 2 has removed the
// first values, so the copies differ in every key.
func cleanedDifferently(root string, n int) error {
	value := func(offset int64) batchtest.Record { return batchtest.KV(keyAt(offset%int64(n)), fmt.Sprint(offset)) }
	first := keyed(0, n, value)
	second := keyed(int64(n), n, value)
	cleaned := slices.Clone(second)
	cleaned[0] = &batchtest.Segment{Data: second[0].Data, Layout: second[0].Layout}
	cleaned[0].Layout.BaseOffset = 0 // a cleaner keeps the name of the first segment
	err := broker{replicas: 2, segments: cleaned, cleanedTo: 2 * int64(n)}.writeNodes(root, 2, 2)
	closed := first[:len(first)-1]
	spoil(closed[0], 1)
	return errors.Join(err, broker{replicas: 2, segments: slices.Concat(closed, second), cleanedTo: 1}.writeNodes(root, 1, 1))
}

// keyAt returns a key with the length of those in __consumer_offsets.
func keyAt(offset int64) string {
	return fmt.Sprintf("console-consumer-%012d/a-topic-with-a-long-name/0007", offset)
}

func tombstone(offset int64) batchtest.Record { return batchtest.Record{Key: []byte(keyAt(offset))} }

// keyed returns n records in closed segments of up to 100 MB, and an active one with one more.
func keyed(first int64, n int, record func(offset int64) batchtest.Record) (segments []*batchtest.Segment) {
	const perBatch, perSegment = 100, 1_500_000
	for i := 0; i < n; i += perBatch {
		offset := first + int64(i)
		if i%perSegment == 0 {
			segments = append(segments, batchtest.NewSegment(offset))
		}
		records := make([]batchtest.Record, min(perBatch, n-i))
		for k := range records {
			records[k] = record(offset + int64(k))
		}
		segments[len(segments)-1].Add(batchtest.NewBatch(offset, firstTime+offset, records...))
	}
	end := first + int64(n)
	return append(segments, batchtest.NewSegment(end, event(end)))
}

// transactionOfNewProducer gives transactions of one record. One in ten aborts.
func transactionOfNewProducer(offset int64) batchtest.Batch {
	producer := 1000 + offset/2
	if offset%2 == 1 {
		return batchtest.Marker(offset, firstTime+offset, producer, 0, offset%20 != 1, 0)
	}
	return event(offset).WithProducer(producer, 0, 0).WithAttributes(batchtest.AttrTransactional)
}
