package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text/typed"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// ErrTooEarly means that the metadata log has no record at or before the requested time.
var ErrTooEarly = errors.New("the metadata log begins after that time")

// ReadAt replays the KRaft metadata log in target up to an offset or a time, and calls finding for the damage and the
// losses, as assessed by a. If the log is missing because the broker uses ZooKeeper, the error says so.
func ReadAt(ctx context.Context, target *logdir.Target, at typed.Moment, a logcheck.Assessor, finding func(finding.Finding)) (*Result, error) {
	l := &loader{last: at.Offset, assessor: a, moment: at, finding: finding}
	sources, dir, err := topiclog.Sources(target, topics.ClusterMetadata)
	switch {
	// Only with ZooKeeper does meta.properties have a broker.id. With KRaft it has a node.id.
	case errors.Is(err, topiclog.ErrNoPartition) && dir.Meta().Value.BrokerID != nil:
		return nil, fmt.Errorf("%s: this broker keeps the cluster's metadata in ZooKeeper, not on its disk. To list the topics in this log dir, run \"kafsck usage\" on it", target.Path)
	case at.Time == typed.Newest.Time: // no time was given, so at.Offset applies, and the loader reports any error
	case err != nil:
		return nil, err
	default:
		if l.last, err = offsetAt(ctx, &sources[0], at.Time); err != nil {
			return nil, err
		}
	}
	return l.read(ctx, target)
}

// offsetAt returns the last offset before the first batch that is newer than a time.
func offsetAt(ctx context.Context, source *topiclog.Source, time int64) (last int64, err error) {
	last, passed := -1, false
	_, err = topiclog.Replay(ctx, []topiclog.Log{{Topic: topics.ClusterMetadata, Source: *source}}, topiclog.All, topiclog.Visitor{
		Batch: func(b *recordbatch.Batch) {
			passed = passed || b.MaxTimestamp > time
			if !passed {
				last = b.LastOffset()
			}
		},
	})
	if err == nil && last < 0 {
		err = fmt.Errorf("%s: %w", source.Path, ErrTooEarly)
	}
	return last, err
}
