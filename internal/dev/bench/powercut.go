package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// topicKind is what the records of a topic are like.
type topicKind string

const (
	plainTopic topicKind = "plain"
	// In a transactionalTopic, a transaction is open whenever a segment is rolled. The last one loses its abort marker.
	transactionalTopic topicKind = "transactional"
	// In a compactedTopic, the cleaner has removed every other record of the old segments.
	compactedTopic topicKind = "compacted"
)

var topicKinds = []topicKind{plainTopic, transactionalTopic, compactedTopic}

// powerCut is a cluster whose newest segments have all lost their ends. The old segments were flushed.
type powerCut struct {
	kind                              topicKind
	replicas, partitions, oldSegments int
	size                              int // of each segment, in bytes
}

// afterPowerCut is the repair that gives up the lost ends.
const afterPowerCut = "repair --apply --accept-loss * --keep-in OUT"

const offsetsPerTransaction = 10

func (p powerCut) segments() (all []*batchtest.Segment) {
	var offset int64
	for len(all) <= p.oldSegments {
		isOld := len(all) < p.oldSegments
		var endsAt int64 // within a transaction
		if isOld {
			endsAt = 4
		}
		s := batchtest.NewSegment(offset)
		for ; len(s.Data) < p.size || offset%offsetsPerTransaction != endsAt; offset++ {
			if isCleaned := p.kind == compactedTopic && isOld && offset%2 == 0; !isCleaned {
				s.Add(p.batch(offset))
			}
		}
		all = append(all, s)
	}
	return all
}

func (p powerCut) batch(offset int64) batchtest.Batch {
	const producer, commits = 7, false
	b := batchtest.NewBatch(offset, firstTime+offset, batchtest.KV(fmt.Sprint(offset/2), fmt.Sprintf("%04000d", 1)))
	switch {
	case p.kind != transactionalTopic:
		return b
	case offset%offsetsPerTransaction == offsetsPerTransaction-1:
		return batchtest.Marker(offset, firstTime+offset, producer, 0, commits, 1)
	}
	sequence := int32(offset - offset/offsetsPerTransaction)
	return b.WithProducer(producer, 0, sequence).WithAttributes(batchtest.AttrTransactional)
}

// write writes a log dir for each broker below root. Each has lost another number of batches.
func (p powerCut) write(root string) (err error) {
	const fewestLost = 3
	segments := p.segments()
	active := segments[len(segments)-1]
	b := broker{segments: segments, partitions: p.partitions, replicas: p.replicas, killed: true}
	b.files = map[string][]byte{batchtest.FileName(active.Layout.NextOffset(), ".snapshot"): nil}
	if p.kind == compactedTopic {
		b.cleanedTo = active.Layout.BaseOffset
	}
	for b.node = 1; b.node <= p.replicas && err == nil; b.node++ {
		dir := filepath.Join(root, fmt.Sprint(b.node))
		err = errors.Join(b.write(dir), p.cut(dir, active, fewestLost+p.replicas-b.node))
	}
	return err
}

// cut takes the last batches of each log. In turns, a log ends within a batch, in zeros, and between two batches.
func (p powerCut) cut(dir string, active *batchtest.Segment, lostBatches int) (err error) {
	const torn = 1000
	end := active.Layout.Batches[len(active.Layout.Batches)-lostBatches].Position
	var flushed []batchtest.TopicPartitionOffset
	for n := 0; n < p.partitions && err == nil; n++ {
		log := filepath.Join(dir, fmt.Sprint("t-", n), batchtest.FileName(active.Layout.BaseOffset, ".log"))
		switch n % 3 {
		case 0:
			err = os.Truncate(log, end+torn)
		case 1:
			err = errors.Join(os.Truncate(log, end+torn), os.Truncate(log, int64(len(active.Data))))
		default:
			err = os.Truncate(log, end)
		}
		flushed = append(flushed, batchtest.TopicPartitionOffset{Topic: "t", Partition: n, Offset: active.Layout.BaseOffset})
	}
	return errors.Join(err, os.WriteFile(filepath.Join(dir, "recovery-point-offset-checkpoint"), batchtest.OffsetCheckpoint(flushed...), 0o644))
}

// recoveredBytes returns the size of the active segments, which Kafka's recovery must read.
func (p powerCut) recoveredBytes() int64 { return int64(p.replicas*p.partitions) * int64(p.size) }

func (p powerCut) logBytes() int64 { return p.recoveredBytes() * int64(p.oldSegments+1) }
