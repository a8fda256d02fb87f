package rewrite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/recordbatch"
)

// Refusal is the reason why a new log must not replace the old one. Unlike other errors, it doesn't end the run.
// Unless a target from other copies passes, the log stays as it is and the plan asks the operator for a decision.
type Refusal struct {
	Kind   decision.Kind
	Reason string
	// Replayed is nil unless package replay refused the target. Only then is a target from other copies tried.
	Replayed *replay.Refusal
}

func (r *Refusal) Error() string { return r.Reason }

// Check checks the segments that would be written for a replica. They must keep its intact batches, and agree
// with every available copy.
func (l *Log) Check(ctx context.Context) error {
	heldAfterRepair := l.Replica.PresentOffsets().Plus(l.Target.Restored)
	for _, s := range l.Target.Writes {
		if err := checkDisplaced(ctx, l.Replica, l.Replica.Logs[s.Base], heldAfterRepair); err != nil {
			return err
		}
	}
	// With --prefer, the operator has chosen the copy that wins every contradiction.
	if len(l.Partition.Replicas) == 1 || l.Partition.Preferred != nil {
		return nil
	}
	for _, o := range l.Partition.Replicas {
		for _, span := range mayContradict(l.Partition, o, l.Target) {
			reason, err := l.Partition.Contradiction(ctx, o, span, l.splice(ctx, l.Target.Between(span.First, span.Last+1)))
			if err != nil {
				return err
			}
			if reason != "" {
				return &Refusal{Kind: decision.Conflict, Reason: reason}
			}
		}
	}
	return nil
}

// mayContradict returns the offsets of the new segments that must be compared with the copy o, as one range for each
// segment. The offset before a segment with such offsets counts too, because agreeing on that batch shows that the segment
// continues the same log.
func mayContradict(p *survey.Partition, o *survey.Replica, t *merge.Target) offsets.Spans {
	// settled has, for each source, the offsets at which checksums have shown that it has the same batches as o.
	settled := make(map[*verdict.Copy]offsets.Spans)
	for _, source := range p.Replicas {
		if &source.Copy == t.Copy { // the batches that the replica keeps are no reason to read more of a log
			settled[t.Copy] = p.Alike(source, o).Plus(o.Skipped()).Plus(source.Skipped())
		} else if suppliesWrites(t, &source.Copy) {
			settled[&source.Copy] = p.Alike(source, o)
		}
	}
	unsettled := func(pieces []merge.Piece) (hull offsets.Spans) {
		for _, piece := range pieces {
			spans := offsets.Spans{piece.Span}
			if !piece.Healed { // batches that were corrected are always compared
				spans = spans.Minus(settled[piece.Source])
			}
			for _, span := range spans {
				hull.Widen(span)
			}
		}
		return hull
	}
	var spans []offsets.Span
	for _, s := range t.Writes {
		if inSegment := unsettled(s.Pieces); inSegment != nil {
			spans = append(spans, inSegment...)
			spans = append(spans, unsettled(t.Between(s.Base-1, s.Base))...)
		}
	}
	return offsets.Union(spans...)
}

// suppliesWrites reports whether a new segment has batches from a copy.
func suppliesWrites(t *merge.Target, source *verdict.Copy) bool {
	for _, s := range t.Writes {
		if slices.ContainsFunc(s.Pieces, func(piece merge.Piece) bool { return piece.Source == source }) {
			return true
		}
	}
	return false
}

// checkDisplaced refuses to drop a series of intact batches only because its offsets
// don't fit the segment, as in a file with a wrong name. A single batch that doesn't
// fit has a damaged offset. log may be nil; held are the offsets that the replica will have.
func checkDisplaced(ctx context.Context, r *survey.Replica, log *survey.Log, held offsets.Spans) error {
	if log == nil {
		return nil
	}
	suspect := mayBeDisplacedIn(r, log)
	if suspect == nil {
		return nil
	}
	expected := int64(-1)
	for b, err := range log.Entry.Batches(recordbatch.Options{}) {
		if _, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged {
			continue
		} else if err != nil {
			return err
		}
		batch := offsets.Span{First: b.BaseOffset(), Last: b.LastOffset()}
		// Refuse if this batch continues the one before it, and the repaired replica wouldn't have its offsets.
		if batch.First == expected && suspect.Touches(batch) && !held.Touches(batch) {
			reason := fmt.Sprintf("%s has intact batches at offset %d that don't fit into this segment", log.Name, batch.First)
			return &Refusal{Kind: decision.Displaced, Reason: reason}
		}
		expected = b.LastOffset() + 1
	}
	return ctx.Err()
}

// mayBeDisplacedIn returns the offsets at which a log may have intact batches that don't fit its name.
//
// If the check of the file has reported a misplaced batch, that is any offset. But the check doesn't report such
// batches after damaged bytes, because they could be part of a record's value. They count here if they fill the gap
// before the segment: for segment 200 after a segment that ends at 150, the result is 150-199. For the first
// segment, the gap begins at the first offset that the replica should have.
func mayBeDisplacedIn(r *survey.Replica, log *survey.Log) offsets.Spans {
	if r.FoundIn(log.Path, func(f *finding.Finding) bool { return f.Code.Class() == finding.Misplaced }) {
		return offsets.Spans{offsets.All}
	}
	base := log.ParsedName.BaseOffset
	i := sort.Search(len(r.Segments), func(i int) bool { return r.Segments[i].Base >= base })
	if i > 0 {
		return offsets.Between(r.Segments[i-1].End, base)
	}
	return offsets.Between(r.Start(), base)
}
