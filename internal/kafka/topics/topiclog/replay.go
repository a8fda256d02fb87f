package topiclog

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// Log is the log of one partition of an internal topic, such as __consumer_offsets. Topic selects how its records
// are decoded, and Source has its files.
type Log struct {
	Topic  topics.Topic
	Source Source

	spares   []Source // the other replicas that are as far ahead
	logStart int64    // the records of the batches before this offset are left out
}

// SkipPruned makes Replay begin where a coordinator does. The share coordinator prunes its log with DeleteRecords, and loads
// it from the batch that has the log start offset (CoordinatorLoaderImpl.load). Kafka's other topics are never pruned like that.
func (l *Log) SkipPruned() {
	if p := l.Source.partition; l.Topic == topics.ShareGroupState && p != nil && !l.Source.isSingleFile {
		l.logStart = situation.LogStartOf(p).DeletedBelow()
	}
}

// Replayed describes how far the log of a partition was read.
type Replayed struct {
	Partition string `json:"partition"` // such as "__consumer_offsets-12"
	// LastOffset is that of the last record, LastTimestamp the largest timestamp of
	// a batch; −1 for none.
	LastOffset    int64 `json:"lastOffset"`
	LastTimestamp int64 `json:"-"`
}

// ErrManyPartitions means that an offset was given for several logs, although it is
// only meaningful for one.
var ErrManyPartitions = errors.New("an offset only applies to one partition, but there are several")

// Replay passes the decoded records of the logs to v, one log after the other, so that the caller can rebuild a state
// such as the offsets of consumer groups. It stops after the offset last, unless that is All. An error in one log
// doesn't keep the others from being read.
func Replay(ctx context.Context, logs []Log, last int64, v Visitor) ([]Replayed, error) {
	if last != All && len(logs) > 1 {
		return nil, fmt.Errorf("%w, such as %s and %s; give one partition directory, or a time instead of the offset", ErrManyPartitions, logs[0].Source.Name, logs[1].Source.Name)
	}
	list := make([]Replayed, 0, len(logs))
	var errs []error
	for i := range logs {
		log := &logs[i]
		if v.Has != nil && v.Has(log) {
			continue
		}
		done := Replayed{log.Source.Name, -1, -1}
		reader := Reader{Topic: log.Topic, Last: last, Visitor: v, logStart: log.logStart}
		reader.Batch = func(b *recordbatch.Batch) {
			done.LastTimestamp = max(done.LastTimestamp, b.MaxTimestamp)
			if v.Batch != nil {
				v.Batch(b)
			}
		}
		reader.Record = func(r *Record) {
			done.LastOffset = r.Offset
			if v.Record != nil {
				v.Record(r)
			}
		}
		if v.Undecoded != nil {
			reader.Undecoded = func(t topics.Topic, b *recordbatch.Batch, r *recordbatch.Record) bool {
				done.LastOffset = r.Offset
				return v.Undecoded(t, b, r)
			}
		}
		reader.Control = func(b *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control) {
			done.LastOffset = r.Offset
			if v.Control != nil {
				v.Control(b, r, c)
			}
		}
		errs = append(errs, log.Source.View(ctx, func(view *logdir.View) error { return reader.Read(ctx, view, log.Source.Logs) }))
		if v.End != nil {
			v.End()
		}
		list = append(list, done)
	}
	return list, errors.Join(errs...)
}
