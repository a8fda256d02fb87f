package repair

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/repair/merge"
	"github.com/kafsck/kafsck/internal/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// refusal is why a result must not replace a replica.
type refusal struct {
	kind   DecisionKind
	reason string
}

func (r *refusal) Error() string { return r.reason }

func refuse(kind DecisionKind, format string, args ...any) error {
	return &refusal{kind, fmt.Sprintf(format, args...)}
}

// check compares the result for a replica with every copy at hand, batch by batch. It
// covers the segments that change and the batches next to them, which tie the copies to
// one history. result yields the batches that have an offset in a span.
func (p *partition) check(ctx context.Context, r *replica, result func(inventory.Span) batches) error {
	var changed []inventory.Span
	for _, s := range r.target.Writes {
		span := inventory.Span{First: s.Base, Last: s.End() - 1}
		if !slices.ContainsFunc(s.Pieces, func(piece merge.Piece) bool { return piece.From == &r.Copy }) && s.Base > r.Start() {
			span.First--
		}
		changed = append(changed, span)
	}
	for _, span := range inventory.Union(changed...) {
		if err := p.checkSpan(ctx, r, span, result(span)); err != nil {
			return err
		}
	}
	return nil
}

// checkPlanned checks the batches that would be written.
func (p *partition) checkPlanned(ctx context.Context, r *replica) error {
	for _, s := range r.target.Writes {
		if err := p.checkDisplaced(ctx, r, r.logs[s.Base]); err != nil {
			return err
		}
	}
	if len(p.replicas) == 1 { // it can't differ from itself, and the written files are checked anyway
		return nil
	}
	return p.check(ctx, r, func(s inventory.Span) batches { return p.splice(ctx, r.target.Between(s.First, s.Last+1)) })
}

func (p *partition) checkSpan(ctx context.Context, r *replica, span inventory.Span, result batches) error {
	var witnesses []*witness
	for _, o := range p.replicas {
		if p.prefer == nil || p.prefer == o {
			w := &witness{cursor: newCursor(o.within(ctx, span)), partition: p, of: o, isTarget: o == r}
			defer w.stop()
			if o == r {
				w.removed = r.Held().Plus(r.Compacted()).Intersect(inventory.Between(0, min(r.CleanedTo, r.Limit)))
			}
			witnesses = append(witnesses, w)
		}
	}
	due := int64(0)
	for k, err := range result {
		switch {
		case err != nil:
			return err
		case k.First < due:
			return refuse(Conflict, "the copies divide offset %d into different batches", k.First)
		}
		if due = k.Last + 1; k.StandsIn {
			continue
		}
		for _, w := range witnesses {
			if err := w.see(k); err != nil {
				return err
			}
		}
	}
	for _, w := range witnesses {
		if err := w.see(salvage.Kept{First: math.MaxInt64, Last: math.MaxInt64}); err != nil {
			return err
		}
	}
	return nil
}

// within yields the batches at hand that have an offset in a span.
func (r *replica) within(ctx context.Context, span inventory.Span) batches {
	var logs []*segmentLog
	after := func(offset int64) int {
		return sort.Search(len(r.Segments), func(i int) bool { return r.Segments[i].Base > offset })
	}
	for _, s := range r.Segments[max(0, after(span.First)-1):after(span.Last)] {
		if log := r.logs[s.Base]; log != nil && span.First < s.End {
			logs = append(logs, log)
		}
	}
	return overlapping(ctx, logs, span)
}

func overlapping(ctx context.Context, logs []*segmentLog, span inventory.Span) batches {
	return func(yield func(salvage.Kept, error) bool) {
		for _, log := range logs {
			for k, err := range log.batches(ctx) {
				if err == nil && k.Last < span.First {
					continue
				}
				if err == nil && k.First > span.Last || !yield(k, err) {
					return
				}
			}
		}
	}
}

// witness holds one copy against a result.
type witness struct {
	*cursor
	*partition
	of       *replica
	isTarget bool
	// removed are offsets at which the result must have no more than this copy, whose
	// cleaner has worked on them.
	removed inventory.Spans
}

// see compares the copy's batches up to the next batch of the result.
func (w *witness) see(result salvage.Kept) error {
	matched := false
	for own := range w.upTo(result.Last) {
		meets := own.Last >= result.First
		matched = matched || meets && own.Records >= result.Records
		switch {
		case own.StandsIn, own.Healed && meets, own.Last < w.merged.LogStart:
		case own.First >= w.of.Limit:
			if meets && own.Batch.CRC == result.Batch.CRC && !own.Batch.IsControl() {
				return refuse(Conflict, "the copies have the same batch at offset %d, but with different leader epochs", own.First)
			}
		case !meets:
			if own.First >= w.cleanedTo() {
				return refuse(CheckFailed, "the result would lack offset %d, which is intact in %s", own.First, w.of.Path)
			}
			if w.isTarget && own.First >= w.surelyCleanedTo() {
				return refuse(Compaction, "the source lacks offset %d, and nothing proves that compaction removed it", own.First)
			}
		case !w.agree(own, result):
			return refuse(Conflict, "%s has another intact batch at offset %d, and the leader epochs don't decide", w.of.Path, own.First)
		}
	}
	if w.err == nil && !matched && w.removed.Within(inventory.Span{First: result.First, Last: result.Last}) != nil {
		return refuse(Compaction, "records at offset %d would come back, although compaction removed them", result.First)
	}
	return w.err
}

// agree reports whether two batches are the same, or what two cleaners left of one.
func (w *witness) agree(a, b salvage.Kept) bool {
	same := a.First == b.First && a.Last == b.Last && a.Batch.ProducerID == b.Batch.ProducerID
	if a.First < w.cleanedTo() || a.Records != b.Records {
		return same || a.Batch.IsLegacy()
	}
	return same && a.Batch.CRC == b.Batch.CRC
}

// surelyCleanedTo is cleanedTo without what only gaps suggest: an earlier loss leaves them too.
func (p *partition) surelyCleanedTo() (offset int64) {
	for _, r := range p.replicas {
		offset = max(offset, r.CleanedTo-r.CleanedByGaps)
	}
	return offset
}

// cleanedTo returns how far the furthest cleaner has come.
func (p *partition) cleanedTo() (offset int64) {
	for _, r := range p.replicas {
		offset = max(offset, r.CleanedTo)
	}
	return offset
}

// checkDisplaced refuses to drop a series of intact batches only because its offsets
// don't fit the segment, as in a file with a wrong name. A single batch that doesn't
// fit has a damaged offset. log may be nil.
func (p *partition) checkDisplaced(ctx context.Context, r *replica, log *segmentLog) error {
	if log == nil || !r.foundIn(log.Path, func(f *finding.Finding) bool { return misplaces(f.Code) }) {
		return nil
	}
	held := r.Held().Plus(r.target.Gains)
	f, size, err := log.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	due := int64(-1)
	for b, err := range recordbatch.NewScanner(f, size, recordbatch.Options{File: log.Path}).Batches() {
		if _, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged {
			continue
		} else if err != nil {
			return err
		}
		if first := b.BaseOffset(); first == due && held.Within(inventory.Span{First: first, Last: b.LastOffset()}) == nil {
			return refuse(Displaced, "%s has intact batches at offset %d that don't fit into this segment", log.Name, first)
		}
		due = b.LastOffset() + 1
	}
	return ctx.Err()
}

func misplaces(code finding.Code) bool {
	return code == finding.OffsetBelowBase || code == finding.OffsetNotIncreasing || code == finding.OffsetOverlapsNextSegment || code == finding.OffsetOverflow
}
