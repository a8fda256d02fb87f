package groups

import (
	"slices"
	"sort"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file finds out whether a log was cut after a commit, and which of its records were written since.

// firstUnread returns Progress.FirstUnread and Progress.HasNewRecords for a commit.
func (r *replica) firstUnread(o *Offset) (offset int64, hasNewRecords bool) {
	committed := int64(o.Offset)
	cut, hasLaterEpoch := nextEpochStart(r.view.ValidEpochs(), o.LeaderEpoch)
	if committed > r.extent.End {
		if !hasLaterEpoch {
			cut = r.firstWrittenAfter(o.CommitTimestamp)
		}
		if max(cut, r.extent.Start) < r.extent.End {
			return cut, hasLaterEpoch || !r.endsInFuture()
		}
		if r.isAsCrashLeftIt() {
			return committed, false
		}
		return r.firstPossiblyNew(o), false
	}
	// Within the log, one sign alone proves nothing: a client may commit any epoch, and a producer any timestamp.
	switch {
	case hasLaterEpoch && cut < committed:
		return cut, r.timestampAt(cut) > o.CommitTimestamp
	case r.timestampAt(r.extent.Start) > o.CommitTimestamp:
		return min(r.extent.Start, committed), false
	}
	return committed, false
}

// endsInFuture reports whether the last batch is dated later than its log was written. Such a timestamp doesn't show that
// the batch came after a commit.
func (r *replica) endsInFuture() bool {
	const clockTolerance = time.Second
	newest := r.view.Newest()
	return newest != nil && r.timestampAt(r.extent.End-1) > newest.Log.ModTime.Add(clockTolerance).UnixMilli()
}

// isAsCrashLeftIt reports whether the files show that no broker has appended to the log since it was cut. A running
// broker lowers the checkpointed high watermark to the log end within seconds, and appends after a repair's last batch.
func (r *replica) isAsCrashLeftIt() bool {
	if r.place.Live() { // its checkpoint may have been read later than the log end
		return false
	}
	if watermark, listed := r.view.Checkpointed(logdir.KindHighWatermarks); listed && watermark > r.extent.End {
		return true
	}
	last := r.view.HeaderReaching(r.extent.End - 1)
	return last != nil && logcheck.SubstitutesLostData(last)
}

// firstPossiblyNew is for a commit past the end of a log in which no record looks new. Producers may date records in the
// past, so it returns the first offset at which the broker may have restarted since the commit, or else the committed
// offset. Such an offset is in a segment that was modified after the commit.
func (r *replica) firstPossiblyNew(o *Offset) int64 {
	var restarts []int64
	// With ZooKeeper, a single broker keeps its leader epoch when it restarts, even if the log begins again.
	if withZooKeeper := r.view.LogDir().Meta().Value.BrokerID != nil; withZooKeeper {
		restarts = append(restarts, r.extent.Start)
	}
	for _, e := range r.view.ValidEpochs() {
		if e.Epoch > max(0, o.LeaderEpoch) {
			restarts = append(restarts, e.StartOffset)
		}
	}
	logs := r.view.Logs()
	modified := slices.IndexFunc(logs, func(log logdir.Entry) bool { return log.ModTime.UnixMilli() > o.CommitTimestamp })
	for _, offset := range restarts {
		if modified >= 0 && offset >= logs[modified].ParsedName.BaseOffset {
			return min(offset, int64(o.Offset))
		}
	}
	return int64(o.Offset)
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
func (r *replica) firstWrittenAfter(timestamp int64) int64 {
	log := r.extent
	isNewer := func(offset int64) bool { return r.timestampAt(offset) > timestamp }
	if isNewer(log.Start) && isNewer(log.End-1) { // the log began again, whatever the times in between are
		return log.Start
	}
	older := sort.Search(int(log.End-log.Start), func(i int) bool { return isNewer(log.Start + int64(i)) })
	return log.Start + int64(older)
}

const noTimestamp = -1

// timestampAt returns the timestamp of the first batch that reaches an offset, or noTimestamp.
func (r *replica) timestampAt(offset int64) int64 {
	if b := r.view.HeaderReaching(offset); b != nil {
		return b.MaxTimestamp
	}
	return noTimestamp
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
