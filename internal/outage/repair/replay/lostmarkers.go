package replay

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// A transaction may stay open in the result although the plan gives up later offsets, if none of these can have been its
// marker. This file must accept each kind of evidence that the planner has for that, or a right repair would be refused:
//
//   - a producer snapshot after the offset still lists the transaction as open;
//   - a .txnindex has the abort marker of another producer at the offset;
//   - the header of a damaged batch shows that it had data.

// mayHaveLostMarker reports whether an offset that the plan gives up may have had the marker of t.
func (x *transactions) mayHaveLostMarker(ctx context.Context, producer int64, t transaction) bool {
	suspects := x.GivenUp.Intersect(window.From(t.last + 1))
	if suspects == nil {
		return false
	}
	var knownEnd int64
	for _, input := range x.inputs {
		knownEnd = max(knownEnd, input.end, input.Missing.End())
	}
	openUntil := x.lastSeenOpen(producer, t)
	if openUntil >= min(suspects.End(), knownEnd) {
		return false
	}
	// An undecided end of the log is given up without a limit. At least its first offset needs an explanation.
	if last := suspects[len(suspects)-1]; last.Last >= offsets.All.Last-1 {
		suspects = suspects.Minus(window.From(max(knownEnd, last.First+1)))
	}
	suspects = suspects.Minus(offsets.Between(0, openUntil))
	for _, input := range x.inputs {
		suspects = suspects.Minus(input.abortsOfOthers(producer))
		suspects = suspects.Minus(input.damagedData(ctx, suspects))
	}
	return suspects != nil
}

// lastSeenOpen returns the offset of the latest producer snapshot that lists t as open, or −1.
func (x *transactions) lastSeenOpen(producer int64, t transaction) int64 {
	listsOpen := func(e statefile.ProducerEntry) bool {
		return e.ProducerID == producer && 0 <= e.CurrentTxnFirstOffset && e.CurrentTxnFirstOffset <= t.last
	}
	latest := int64(-1)
	for _, input := range x.inputs {
		for i := range slices.Backward(input.Snapshots) {
			file := &input.Snapshots[i]
			offset := file.ParsedName.BaseOffset
			if offset <= max(latest, t.last) || offset > input.divergedFrom {
				continue
			}
			snapshot := logdir.Parse(file, statefile.ReadProducerSnapshot)
			if snapshot.OK() && slices.ContainsFunc(snapshot.Value.Entries, listsOpen) {
				latest = offset
			}
		}
	}
	return latest
}

// abortsOfOthers returns the offsets at which the .txnindex files have the marker of another producer.
func (l *log) abortsOfOthers(producer int64) offsets.Spans {
	var markers []offsets.Span
	for offset, e := range l.abortsByMarkerOffset {
		if e.ProducerID != producer && offset < l.divergedFrom {
			markers = append(markers, window.At(offset))
		}
	}
	return offsets.Union(markers...)
}

// damagedData returns the offsets of the damaged batches that weren't markers, in the segments that have some offsets.
func (l *log) damagedData(ctx context.Context, wanted offsets.Spans) (data offsets.Spans) {
	segments, _ := window.Split(l.Segments, wanted)
	for _, s := range segments {
		if s.Log == nil {
			continue
		}
		if _, wasRead := l.damagedDataByBase[s.BaseOffset]; !wasRead {
			l.damagedDataByBase[s.BaseOffset] = offsets.Union(intact.RemainsOf(ctx, s.Log, 0).Data...)
		}
		data = data.Plus(l.damagedDataByBase[s.BaseOffset])
	}
	return data.Intersect(offsets.Between(0, l.divergedFrom))
}
