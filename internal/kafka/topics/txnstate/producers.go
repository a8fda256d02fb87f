package txnstate

import (
	"context"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// Producers has what the coordinators last stored, by producer id.
type Producers map[int64]*State

// ReadProducers replays __transaction_state in some log dirs or partitions of one cluster.
// It doesn't report damage or errors, so a producer may be missing, or its state may be outdated.
func ReadProducers(ctx context.Context, targets []*logdir.Target) Producers {
	all := Producers{}
	// Load only reads the replica that is furthest ahead. If that one is damaged, another may have a later state.
	if intact := all.read(ctx, targets...); !intact && len(targets) > 1 {
		for _, t := range targets {
			all.read(ctx, t)
		}
	}
	return all
}

// read adds the states in the targets, unless a producer already has a later one.
func (all Producers) read(ctx context.Context, targets ...*logdir.Target) (intact bool) {
	intact = true
	result, err := Load(ctx, targets, typed.Newest, topiclog.Unrated(func(f finding.Finding) { intact = intact && f.Severity != finding.Error }))
	for i := range result.States {
		s := &result.States[i]
		if known := all[s.ProducerID]; known == nil || s.LastUpdate > known.LastUpdate {
			all[s.ProducerID] = s
		}
	}
	return intact && err == nil
}
