package store

import (
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
)

// If a segment was deleted, or a log was cut between two batches, every remaining batch is intact.
// Only the other files of the partition show the loss. This file gives a command that reads single
// segments the same answer as a check of the whole partition.

// LostRecords returns a finding for each proven loss that overlaps a range of offsets. It reads
// the cluster's metadata and the end of every log, so call it only for a partition that is
// suspect, for example after [GapAfter] has returned true.
func (s *Store) LostRecords(p *logdir.Partition, span offsets.Span) (lost []finding.Finding) {
	k := s.known.Load()
	all := first(k, k.losses, p.Path, sync.OnceValue(func() []finding.Finding { return s.findLosses(p.Path) }))
	for _, f := range all() {
		if span.Overlaps(offsets.Span{First: f.Offset, Last: f.LastOffset}) {
			lost = append(lost, f)
		}
	}
	return lost
}

// findLosses lists the partition again, because it may need several attempts beside a running
// broker, and the caller can't repeat its output. Files that can't be read prove no loss.
func (s *Store) findLosses(path string) (lost []finding.Finding) {
	p, err := s.fs.Partition(path)
	if err != nil {
		return nil
	}
	err = p.View(s.ctx, func(v *logdir.View) error {
		state, _ := s.Evidence(v.Partition).Partition(v.Partition, evidence.Known{})
		lost = slices.DeleteFunc(state.Findings, func(f finding.Finding) bool {
			// Records in a renamed or compressed log aren't lost, and the coverage names that file.
			return f.Code != finding.RecordsMissing || len(v.IgnoredLogs(f.Offset, f.LastOffset)) > 0
		})
		if len(lost) == 0 {
			return nil
		}
		return v.Confirm()
	})
	if err != nil {
		return nil
	}
	return lost
}

// GapAfter returns the offsets between the end of a log and the next segment, if the partition has
// reached any of them. end is the offset after the log's last batch. It reads no log, and doesn't
// know whether compaction explains the gap.
func GapAfter(p *logdir.Partition, base, end int64) (gap offsets.Span, ok bool) {
	gap = OffsetsOf(p, base)
	gap.First = end
	return gap, gap.First <= gap.Last && HasReached(p, end)
}

// HasReached reports whether a later segment, a snapshot, a leader epoch or a checkpoint suggests
// that a record was once written at an offset.
func HasReached(p *logdir.Partition, offset int64) bool {
	if p.Next(offset) >= 0 {
		return true
	}
	watermark, _ := p.Checkpointed(logdir.KindHighWatermarks)
	recoveryPoint, _ := p.Checkpointed(logdir.KindRecoveryPoints)
	end := max(watermark, recoveryPoint)
	for i := range p.Snapshots {
		end = max(end, p.Snapshots[i].File.BaseOffset)
	}
	for _, epoch := range p.ValidEpochs() {
		end = max(end, epoch.StartOffset)
	}
	// Beside a running broker, these files may be newer than the log that the caller has read.
	return offset < end && !p.Running()
}
