package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// manifestEvidence returns what the manifest of a remote segment says about offsets after the end of its log.
func manifestEvidence(s *logdir.Segment, end logcheck.Map) []finding.Claim {
	m := s.Manifest
	// Damage at the end of the log has its own finding, and may hide the last batches.
	if m == nil || m.LastOffset < end.NextOffset || len(end.Trailing()) > 0 {
		return nil
	}
	return []finding.Claim{{File: m.Path, Says: fmt.Sprintf("the segment was uploaded up to offset %d", m.LastOffset), LastOffset: m.LastOffset}}
}

// uploadsPast returns the proof that the log of an in-sync replica once went on past an end offset, as it does not in a
// restored snapshot of a disk. Kafka only uploads committed records, which every in-sync replica has.
//
// An upload doesn't count if the log has a later leader epoch, because an unclean election has then replaced its
// records. Nor does it count for an empty log, which a repair continues after the uploads.
func (a *stateBuilder) uploadsPast(end int64) []finding.Claim {
	if a.logDir.BrokerRunning || a.Topic == nil || len(a.Epochs) == 0 || !a.hasBatches() {
		return nil
	}
	name := a.partition.ParsedName
	inSync := slices.Contains(a.logDir.Copies(name.Topic, a.TopicID, name.Partition).InSync, a.logDir.NodeID())
	if !inSync || name.Marker != logdir.NoMarker {
		return nil
	}
	catalog := a.logDir.setup.Bounds(a.partition).Catalog
	latestEpoch := a.Epochs[len(a.Epochs)-1].Epoch
	last := end - 1
	for _, upload := range catalog.Segments {
		continuesLog := len(upload.Epochs) > 0 && upload.Epochs[len(upload.Epochs)-1].Epoch >= latestEpoch
		if continuesLog && !upload.Deleted {
			last = max(last, upload.Offsets.Last)
		}
	}
	if last < end {
		return nil
	}
	return []finding.Claim{{File: catalog.Path, Says: fmt.Sprintf("the log was uploaded up to offset %d", last), LastOffset: last}}
}

// UnexplainedGaps returns the gaps between the logs of p that are neither a proven loss, nor next to a sign of
// compaction. In a copy, they are probably segments that nobody has copied.
func (a *PartitionState) UnexplainedGaps(p *logdir.Partition) (gaps []offsets.Span) {
	logs := p.Logs()
	lost := a.Missing.Offsets()
	for i := 1; i < len(logs); i++ {
		before, after := &logs[i-1], &logs[i]
		gap := offsets.Span{First: a.SegmentEnds[before.ParsedName.BaseOffset].NextOffset, Last: after.ParsedName.BaseOffset - 1}
		if gap.First <= gap.Last && !lost.Touches(gap) && !showsCompaction(before) && !showsCompaction(after) {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

func showsCompaction(log *logdir.Entry) bool {
	m := readHeaders(log)
	return m.CompactedAt >= 0 || m.HasGapFrom(0) || log.Size == 0
}

// mayBeUploaded reports whether remote storage may have offsets that a local log lacks.
func (a *stateBuilder) mayBeUploaded(m *Missing) bool {
	// The metadata log is never tiered, and is checked before any settings are known.
	if a.partition.Remote != nil || a.partition.ParsedName.IsMetadata() {
		return false
	}
	return a.logDir.setup.Bounds(a.partition).MayBeStored(m.First, m.Last)
}
