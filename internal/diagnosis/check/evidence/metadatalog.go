package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// The KRaft metadata log is never compacted, so every gap between its logs is a loss. Its snapshots contain all records
// before their offset, so the log may begin anywhere up to the newest one, and may also end before it.

// findMissingMetadata sets MetadataGaps, and reports a lost end.
func (a *stateBuilder) findMissingMetadata() {
	if f := MetadataGapAtStart(a.partition); f != nil {
		a.MetadataGaps = append(a.MetadataGaps, *f)
	}
	for _, g := range a.gapsBeforeLogs() {
		if isBetweenBatches := g.before != nil && g.after.Log.Size > 0; isBetweenBatches {
			f := metadataGap(g.after.Log, g.first, "")
			f.Detail.Evidence = a.indexEvidence(g.before, a.SegmentEnds[g.before.BaseOffset])
			a.MetadataGaps = append(a.MetadataGaps, *f)
		}
	}
	next := a.EndOffset
	if len(a.partition.KRaftSnapshots) > 0 {
		next = max(next, coveredBySnapshots(a.partition))
	}
	lostEnd := a.deletedMetadataLog(next)
	if lostEnd == nil {
		lostEnd = a.indexedMetadataEnd(next)
	}
	a.findLostEnd(lostEnd, next)
}

// indexedMetadataEnd returns the offsets from next on that the indexes of the newest log have, or nil.
func (a *stateBuilder) indexedMetadataEnd(next int64) *Missing {
	newest := a.partition.Newest()
	if newest == nil {
		return nil
	}
	end, isKnown := a.SegmentEnds[newest.BaseOffset]
	if !isKnown { // without the position at which the log ends, a wrong entry can't be told from one past that end
		return nil
	}
	isCovered := func(c finding.Claim) bool { return c.LastOffset < next }
	evidence := slices.DeleteFunc(a.indexEvidence(newest, end), isCovered)
	if len(evidence) == 0 {
		return nil
	}
	m := a.gapAtEnd(next)
	m.Evidence = evidence
	return m
}

// coveredBySnapshots returns the offset below which the newest snapshot has the records, or 0. As in Kafka, only its name matters.
func coveredBySnapshots(p *logdir.Partition) (end int64) {
	for _, e := range p.KRaftSnapshots {
		end = max(end, e.ParsedName.BaseOffset)
	}
	return end
}

// MetadataGapAtStart returns the finding about the offsets between the newest snapshot of a metadata log and its first
// batch, or nil. The log begins with its first segment, because a node ignores log-start-offset-checkpoint. It refuses
// to start if that segment begins too late (KafkaMetadataLog.recoverSnapshots, KAFKA-14240).
func MetadataGapAtStart(p *logdir.Partition) *finding.Finding {
	logs, covered := p.Logs(), coveredBySnapshots(p)
	if len(logs) == 0 {
		return nil
	}
	if start := logs[0].ParsedName.BaseOffset; covered < start {
		f := metadataGap(&logs[0], covered, fmt.Sprintf(": the log begins at %d, and no checkpoint covers them", start))
		f.Broker = "the node does not start: IllegalStateException, Inconsistent snapshot state"
		f.Detail.LogStart = new(start)
		return f
	}
	first := slices.IndexFunc(logs, func(log logdir.Entry) bool { return log.Size > 0 })
	if first < 0 || covered >= logs[first].ParsedName.BaseOffset {
		return nil
	}
	return metadataGap(&logs[first], covered, ": the earlier logs are empty, and no checkpoint covers them")
}

// metadataGap returns the finding about the offsets from first up to a log. why is appended to its message.
func metadataGap(after *logdir.Entry, first int64, why string) *finding.Finding {
	f := finding.About(finding.MetadataGap, after.Subject())
	f.Position, f.EndPosition = 0, 0
	f.Offset, f.LastOffset = first, after.ParsedName.BaseOffset-1
	f.Message = fmt.Sprintf("offsets %d to %d are missing%s", f.Offset, f.LastOffset, why)
	return &f
}
