package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// ErrTooEarly means that the metadata log begins too late to show the requested moment.
var ErrTooEarly = errors.New("the metadata log begins after that moment")

// ReadAt replays the KRaft metadata log in target up to an offset or a time, and calls finding for the damage and the
// losses, as assessed by a. If the log is missing because the broker uses ZooKeeper, the error says so.
func ReadAt(ctx context.Context, target *logdir.Target, at typed.Moment, a logcheck.Assessor, finding func(finding.Finding)) (*Result, error) {
	l := &loader{last: at.Offset, reach: at.Offset, moment: at, findings: topiclog.Assessed(a, finding).Until(at)}
	sources, dir, err := topiclog.Sources(target, topics.ClusterMetadata)
	switch {
	// Only with ZooKeeper does meta.properties have a broker.id. With KRaft it has a node.id.
	case errors.Is(err, topiclog.ErrNoPartition) && dir.Meta().Value.BrokerID != nil:
		return nil, fmt.Errorf("%s: this broker keeps the cluster's metadata in ZooKeeper, not on its disk. To list the topics in this log dir, run \"kafsck usage\" on it", target.Path)
	case at.Time == typed.Newest.Time: // no time was given, so at.Offset applies, and the loader reports any error
	case err != nil:
		return nil, err
	default:
		if err = l.endAtTime(ctx, &sources[0]); err != nil {
			return nil, err
		}
	}
	result, err := l.read(ctx, target) // also if no batch is old enough, because a loss may be the reason
	if err == nil && l.last < 0 {
		return nil, fmt.Errorf("%s: %w", result.Path, ErrTooEarly)
	}
	return result, err
}

// endAtTime makes the replay end before the first batch that is newer than the loader's moment.
func (l *loader) endAtTime(ctx context.Context, source *topiclog.Source) error {
	l.last, l.reach = -1, topiclog.All
	visitor := topiclog.Visitor{
		Batch: func(b *recordbatch.Batch) {
			switch {
			case l.reach != topiclog.All: // the moment has passed
			case b.MaxTimestamp > l.moment.Time:
				l.reach = max(l.last, b.BaseOffset()-1)
			default:
				l.last = b.LastOffset()
			}
		},
	}
	_, err := topiclog.Replay(ctx, []topiclog.Log{{Topic: topics.ClusterMetadata, Source: *source}}, topiclog.All, visitor)
	return err
}

// checkRetention returns ErrTooEarly if the replay needs offsets that the node has deleted because a later checkpoint covers
// them. That is no damage. from is the first offset to replay, and next the oldest intact checkpoint after the moment, or nil.
func (l *loader) checkRetention(source *topiclog.Source, from int64, next *Checkpoint) error {
	if !l.findings.AreAssessed() || next == nil || len(source.Logs) == 0 || from > l.reach {
		return nil
	}
	if logStart := source.Logs[0].ParsedName.BaseOffset; from < logStart && logStart <= next.EndOffset {
		return fmt.Errorf("%s: %w (its next checkpoint shows offset %d)", source.Path, ErrTooEarly, next.EndOffset-1)
	}
	return nil
}
