package survey

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file is for the checks that read only windows of a log (see package window).

// Skipped returns the offsets outside the windows of a check in depth. The inventory takes those segments to be intact.
func (r *Replica) Skipped() offsets.Spans {
	if r.CheckResult == nil {
		return nil
	}
	return r.CheckResult.Skipped
}

// Faulty returns the offsets that the replica has lost, and one offset of each segment with a warning or an error. It
// returns all offsets if the replica's windows can't be trusted.
func (r *Replica) Faulty() offsets.Spans {
	if r.Listing == nil || r.Listing.ParsedName.IsMetadata() || len(r.Listing.Swapped()) > 0 {
		return window.Whole()
	}
	var faulty []offsets.Span
	for _, f := range r.Findings {
		switch file := logdir.ParseName(filepath.Base(f.File)); {
		case f.Severity == finding.Info:
		case file.Kind == logdir.KindProducerSnapshot:
			return window.Whole()
		case file.Kind.IsSegment() && file.HasOffset && file.Suffix == logdir.NoSuffix:
			faulty = append(faulty, window.At(file.BaseOffset))
		}
	}
	return r.Missing.Plus(faulty)
}

// transactionalBeforeWindow returns the transactional producers of the segments that the check has skipped.
func (r *Replica) transactionalBeforeWindow() []statefile.ProducerEntry {
	if r.Skipped() == nil {
		return nil
	}
	producers, _ := window.ProducersAt(r.Listing.Segments, r.Skipped().End())
	hadNoTransaction := func(p statefile.ProducerEntry) bool { return !p.InTransaction() && p.CoordinatorEpoch < 0 }
	return slices.DeleteFunc(slices.Clone(producers), hadNoTransaction)
}

// findLastSkippedGap searches backwards from the cleaner offset for the last trace of compaction, which confirms that
// offset. In most logs it is within the last few batches.
func (s *inventoryBuilder) findLastSkippedGap(ctx context.Context) error {
	const firstStep, growth = 1024, 4 // in offsets
	to := min(s.Compaction.CleanedTo, s.Skipped().End())
	for step := int64(firstStep); len(s.Segments) > 0 && to > max(s.Segments[0].Base, s.gapEnd, s.compactedTo); step = min(step, to/growth+1) * growth {
		from := max(s.Segments[0].Base, to-step)
		next := from
		for e, err := range s.Within(ctx, offsets.Span{First: from, Last: to - 1}) {
			if err != nil {
				return err
			}
			if e.First > next && !e.SubstitutesLostData() {
				s.gapEnd = max(s.gapEnd, e.First)
			}
			if e.Compacted() {
				s.compactedTo = max(s.compactedTo, e.Last+1)
			}
			next = e.Last + 1
		}
		if next < to {
			s.gapEnd = max(s.gapEnd, to)
		}
		to = from
	}
	return nil
}
