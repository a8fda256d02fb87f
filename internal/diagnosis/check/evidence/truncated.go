package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// If recovery truncates a log at damage, it renames all later segments to .deleted, although they are intact. If the
// broker stops within a minute, those files stay until its next startup. A follower that drops the records of a former
// leader leaves the same files, so only the assignment of the partition shows whether they matter.

// TruncatedLogs returns the .log.deleted files that the broker has cut off the end of a log, unless another replica is in
// sync. Retention and compaction only delete segments before the active one. topic is nil if it is unknown.
func TruncatedLogs(p *logdir.Partition, topic *cluster.Topic) (logs []*logdir.Entry) {
	for i := range p.Leftovers {
		e := &p.Leftovers[i]
		isDeletedLog := e.ParsedName.Suffix == logdir.Deleted && e.ParsedName.Kind == logdir.KindLog
		if isDeletedLog && e.Size > 0 && e.ParsedName.BaseOffset >= p.NewestBase() {
			logs = append(logs, e)
		}
	}
	if p.ParsedName.Marker != logdir.NoMarker || HasInSyncCopy(p, topic) {
		return nil
	}
	return logs
}

// HasInSyncCopy reports whether the cluster's metadata shows that another broker has the partition and was in sync.
func HasInSyncCopy(p *logdir.Partition, topic *cluster.Topic) bool {
	broker := p.LogDir().Node()
	if topic == nil || topic.Partitions[p.ParsedName.Partition] == nil || broker < 0 {
		return false
	}
	state := topic.Partitions[p.ParsedName.Partition]
	return slices.ContainsFunc(slices.Concat(state.ISR, state.ELR), func(id int32) bool { return id != broker })
}

// reportTruncatedSegments adds one finding for all TruncatedLogs.
func (a *stateBuilder) reportTruncatedSegments() {
	logs := TruncatedLogs(a.partition, a.Topic)
	if !a.servedAfterStartup() {
		return
	}
	last, mayHaveRecords := lastOffsetIn(logs)
	if !mayHaveRecords {
		return
	}
	f := finding.About(finding.SegmentsTruncated, logs[0].Subject())
	f.Offset = logs[0].ParsedName.BaseOffset
	f.LastOffset = last
	f.Message = fmt.Sprintf("the broker has truncated the log, and its records from offset %d on are still in %s",
		f.Offset, text.Count(len(logs), ".log.deleted file"))
	if a.seemsUnreplicated() {
		f.Detail.RecordsAtRisk = true
	} else {
		f.Severity = finding.Info
		f.Message += "; that is normal if this replica was a follower"
	}
	a.Findings = append(a.Findings, f)
}

// lastOffsetIn returns the last offset of some logs, or −1 if one can't be read.
func lastOffsetIn(logs []*logdir.Entry) (last int64, mayHaveRecords bool) {
	for _, log := range slices.Backward(logs) {
		end, err := readEnd(&logdir.Segment{BaseOffset: log.ParsedName.BaseOffset, Log: log})
		switch {
		case err != nil:
			return -1, true
		case end.Batches > 0:
			return end.NextOffset - 1, true
		}
	}
	return -1, false
}

// seemsUnreplicated reports whether the replica can't have been a follower. With ZooKeeper, the only sign of that is
// a setting that a single broker needs.
func (a *stateBuilder) seemsUnreplicated() bool {
	name := a.partition.ParsedName
	if copies := a.logDir.Copies(name.Topic, a.TopicID, name.Partition); copies.Known {
		return len(copies.Others) == 0
	}
	config := a.logDir.Broker.Config
	return config != nil && config.Settings["offsets.topic.replication.factor"] == "1"
}
