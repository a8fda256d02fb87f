package groups

import (
	"context"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// This file finds out where a group should continue if its committed offset is past the end of the log.

// Truncation describes a log that ends before a committed offset. The log may have received new records since it was
// cut, and these reuse offsets that the group has already passed. For example, a group commits 100, the log is cut at
// 70, and 20 records are appended. The log now ends at 90, but the group has to continue at 70.
type Truncation struct {
	// At is the first offset that was written after the commit, or else the log end offset. If the log was deleted
	// and began again, it is the log start offset.
	At int64
	// Certain is false if kafsck may only have read a lagging replica, so that the commit may be valid.
	Certain bool
}

// truncation returns the Truncation for a commit that is past the end of the replica r.
func (t *consumedTopics) truncation(ctx context.Context, r replica, o *Offset) *Truncation {
	at, found := nextEpochStart(r.listing.ValidEpochs(), o.LeaderEpoch)
	if !found {
		at = firstWrittenAfter(ctx, r.listing, *r.extent, o.CommitTimestamp)
	}
	at = min(max(at, r.extent.Start), r.extent.End)
	// A replica that only lags has no records that are newer than the commit.
	hasNewRecords := at < r.extent.End
	return &Truncation{At: at, Certain: hasNewRecords || t.hasAllReplicas(r.listing)}
}

// nextEpochStart returns the offset at which the first leader epoch after a committed one begins. The group read its
// last record in the committed epoch, so it has seen nothing of a later one. Not every client commits an epoch.
func nextEpochStart(epochs []statefile.EpochEntry, committed int32) (offset int64, found bool) {
	i := slices.IndexFunc(epochs, func(e statefile.EpochEntry) bool { return e.Epoch > committed })
	if committed < 0 || i < 0 {
		return 0, false
	}
	return epochs[i].StartOffset, true
}

// firstWrittenAfter returns the offset from which on the records are newer than a time, or the log end offset. It
// searches by bisection, so it reads little of a large log, and a few wrong timestamps seldom affect it.
func firstWrittenAfter(ctx context.Context, p *logdir.Partition, log Extent, timestamp int64) int64 {
	first := log.End
	// The log was just read to find its end. If it can't be read now, the result remains that end.
	_ = p.View(ctx, func(v *logdir.View) error {
		isNewer := func(offset int64) bool {
			for b, err := range v.Batches(logdir.ScanOptions{From: offset, Headers: true}) {
				if err == nil && b.LastOffset() >= offset {
					return b.MaxTimestamp > timestamp
				}
			}
			return false
		}
		if isNewer(log.Start) && isNewer(log.End-1) { // the log began again, whatever the times in between are
			first = log.Start
			return nil
		}
		older := sort.Search(int(log.End-log.Start), func(i int) bool { return isNewer(log.Start + int64(i)) })
		first = log.Start + int64(older)
		return nil
	})
	return first
}

// hasAllReplicas reports whether the log dirs have every replica of a partition.
func (t *consumedTopics) hasAllReplicas(p *logdir.Partition) bool {
	name := p.ParsedName
	copies := t.store.Evidence(p).Copies(name.Topic, p.TopicID().Value, name.Partition)
	if !copies.Known {
		return t.hasAllBrokers()
	}
	for _, node := range copies.Others {
		hasReplica := func(d *logdir.Dir) bool { return d.Node() == node && d.Has(name.Topic, name.Partition) }
		if !slices.ContainsFunc(t.store.Dirs(), hasReplica) {
			return false
		}
	}
	return true
}

// hasAllBrokers is the evidence for a cluster without a metadata log. Kafka spreads __consumer_offsets over all
// brokers. So if that topic isn't replicated, and all its partitions are in the log dirs, no broker is left out.
func (t *consumedTopics) hasAllBrokers() bool {
	config := t.store.Properties()
	isUnreplicated := config != nil && config.Settings["offsets.topic.replication.factor"] == "1"
	return isUnreplicated && t.hasAllGroups
}
