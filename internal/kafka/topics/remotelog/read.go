package remotelog

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// The values of RemoteLogSegmentState.
const (
	copyStarted = iota
	copyFinished
	deleteStarted
	deleteFinished
)

// Replica is the content of one replica of a partition of __remote_log_metadata.
type Replica struct {
	path       string
	partitions map[Key]*uploads
	// hasBeginning is false if retention has deleted the oldest records, and hasRest if any later ones are damaged,
	// missing or not understood.
	hasBeginning, hasRest bool
}

// uploads are the segments of one partition during the replay.
type uploads struct {
	unfinished map[statefile.UUID]Segment
	finished   []Segment
	indexOf    map[statefile.UUID]int // in finished
}

// Read replays a replica. Damage isn't reported here, because the check of that partition does so. It only keeps the
// catalogs from counting as complete.
func Read(ctx context.Context, p *logdir.Partition) *Replica {
	r := &Replica{path: p.Path, partitions: map[Key]*uploads{}, hasBeginning: p.FirstBase() == 0, hasRest: true}
	next := p.FirstBase()
	visitor := topiclog.Visitor{
		Record:   r.apply,
		Findings: topiclog.Unrated(func(finding.Finding) { r.hasRest = false }),
		Batch: func(b *recordbatch.Batch) {
			// A placeholder ends the records that a repair has given up. The brokers don't know those uploads either.
			if b.BaseOffset() != next && !logcheck.IsPlaceholder(b) {
				r.hasRest = false
			}
			next = b.LastOffset() + 1
		},
	}
	logs, listErr := topiclog.Logs(ctx, []*logdir.Target{{Path: p.Path, Partition: p}}, topics.RemoteLogMetadata)
	_, readErr := topiclog.Replay(ctx, logs, topiclog.All, visitor)
	highWatermark, _ := p.Checkpointed(logdir.KindHighWatermarks)
	lostEnd := next < highWatermark || len(p.Logs()) == 0
	if listErr != nil || readErr != nil || lostEnd {
		r.hasRest = false
	}
	return r
}

func (r *Replica) apply(record *topiclog.Record) {
	if record.Err != nil || record.Value == nil {
		r.hasRest = false
		return
	}
	switch record.Type {
	case "REMOTE_LOG_SEGMENT_METADATA_RECORD":
		of, id := r.segmentOf(record.Value)
		of.unfinished[id] = Segment{
			ID:            id,
			Offsets:       offsets.Span{First: record.Value.Get("startOffset").Int, Last: record.Value.Get("endOffset").Int},
			Size:          record.Value.Get("segmentSizeInBytes").Int,
			Broker:        int32(record.Value.Get("brokerId").Int),
			MaxTimestamp:  record.Value.Get("maxTimestampMs").Int,
			Epochs:        epochsOf(record.Value),
			startedAt:     record.Value.Get("eventTimestampMs").Int,
			txnIndexEmpty: record.Value.Get("txnIndexEmpty").Bool(),
		}
		of.setState(id, record.Value.Get("remoteLogSegmentState").Int)
	case "REMOTE_LOG_SEGMENT_METADATA_UPDATE_RECORD":
		of, id := r.segmentOf(record.Value)
		of.setState(id, record.Value.Get("remoteLogSegmentState").Int)
	}
}

// epochsOf returns the leader epochs in the record of an upload, in order.
func epochsOf(record *message.Message) (epochs []statefile.EpochEntry) {
	for _, entry := range record.Get("segmentLeaderEpochs").Items {
		epochs = append(epochs, statefile.EpochEntry{Epoch: int32(entry.Get("leaderEpoch").Int), StartOffset: entry.Get("offset").Int})
	}
	slices.SortFunc(epochs, func(a, b statefile.EpochEntry) int { return cmp.Compare(a.Epoch, b.Epoch) })
	return epochs
}

// segmentOf returns the partition and the segment that a record is about.
func (r *Replica) segmentOf(record *message.Message) (*uploads, statefile.UUID) {
	uuid := func(v *message.Value) (id statefile.UUID) {
		copy(id[:], v.Bytes)
		return id
	}
	segment := record.Get("remoteLogSegmentId")
	partition := segment.Get("topicIdPartition")
	key := Key{TopicID: uuid(partition.Get("id")), Partition: int32(partition.Get("partition").Int)}
	if r.partitions[key] == nil {
		r.partitions[key] = &uploads{unfinished: map[statefile.UUID]Segment{}, indexOf: map[statefile.UUID]int{}}
	}
	return r.partitions[key], uuid(segment.Get("id"))
}

// setState applies a change of state. Kafka also deletes the remains of an upload that has failed, so a deletion
// doesn't show that the segment was ever stored.
func (u *uploads) setState(id statefile.UUID, state int64) {
	switch state {
	case copyStarted:
	case copyFinished:
		segment, started := u.unfinished[id]
		_, repeated := u.indexOf[id]
		if started && !repeated && segment.Offsets.Count() > 0 {
			u.indexOf[id] = len(u.finished)
			u.finished = append(u.finished, segment)
		}
		delete(u.unfinished, id)
	case deleteStarted, deleteFinished:
		if i, finished := u.indexOf[id]; finished {
			u.finished[i].Deleted = true
		}
		delete(u.unfinished, id)
	}
}

// Mentions reports whether the replica has any record about a partition, which shows that it is that partition's Home.
func (r *Replica) Mentions(key Key) bool { return r.partitions[key] != nil }

// Catalog returns the uploads of a partition. The replica must be that partition's Home.
func (r *Replica) Catalog(key Key) Catalog {
	c := Catalog{Path: r.path}
	if of := r.partitions[key]; of != nil {
		c.Segments = of.finished
	}
	switch {
	case !r.hasRest:
	case r.hasBeginning:
		c.Complete = offsets.Between(0, math.MaxInt64)
	case len(c.Segments) > 0: // segments are uploaded in the order of their offsets
		c.Complete = offsets.Between(c.Segments[0].Offsets.First, math.MaxInt64)
	}
	return c
}
