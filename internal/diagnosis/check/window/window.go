package window

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Whole returns the offsets of a whole log.
func Whole() offsets.Spans { return offsets.Spans{offsets.All} }

// From returns all offsets from one on.
func From(offset int64) offsets.Spans {
	return offsets.Between(max(0, offset), offsets.All.Last+1)
}

// At returns one offset. A base offset stands for its segment.
func At(offset int64) offsets.Span { return offsets.Span{First: offset, Last: offset} }

// Around returns the smallest windows that have some offsets.
func Around(segments []logdir.Segment, wanted offsets.Spans) offsets.Spans {
	if len(segments) == 0 || wanted.Covers(offsets.All) {
		return Whole()
	}
	var chosen []offsets.Span
	laterNeedsIt := false
	for i := range slices.Backward(segments) {
		if span := spanOf(segments, i); laterNeedsIt || wanted.Touches(span) {
			chosen = append(chosen, span)
			_, canBegin := Producers(segments[i])
			laterNeedsIt = !canBegin
		}
	}
	return offsets.Union(chosen...)
}

// Split returns the segments whose names allow one of some offsets, and the others.
func Split(segments []logdir.Segment, wanted offsets.Spans) (inside, outside []logdir.Segment) {
	if wanted.Covers(offsets.All) { // this includes segments with impossible names
		return segments, nil
	}
	for i, s := range segments {
		if wanted.Touches(spanOf(segments, i)) {
			inside = append(inside, s)
		} else {
			outside = append(outside, s)
		}
	}
	return inside, outside
}

// Bytes returns the size of the logs whose names allow one of some offsets.
func Bytes(segments []logdir.Segment, wanted offsets.Spans) (bytes int64) {
	inside, _ := Split(segments, wanted)
	for _, log := range logdir.Logs(inside) {
		bytes += log.AllocatedBytes
	}
	return bytes
}

func spanOf(segments []logdir.Segment, i int) offsets.Span {
	span := offsets.All
	if i > 0 {
		span.First = segments[i].BaseOffset
	}
	if i+1 < len(segments) {
		span.Last = segments[i+1].BaseOffset - 1
	}
	return span
}

// Producers returns the state of the producers before a segment. ok is false if no window can begin there.
func Producers(s logdir.Segment) (producers []statefile.ProducerEntry, ok bool) {
	if s.Log == nil || s.Snapshot == nil {
		return nil, false
	}
	snapshot := logdir.Parse(s.Snapshot, statefile.ReadProducerSnapshot)
	if !snapshot.OK() {
		return nil, false
	}
	return snapshot.Value.Entries, true
}

// ProducersAt is Producers for the segment with a base offset.
func ProducersAt(segments []logdir.Segment, base int64) (producers []statefile.ProducerEntry, ok bool) {
	i := slices.IndexFunc(segments, func(s logdir.Segment) bool { return s.BaseOffset == base })
	if i < 0 {
		return nil, false
	}
	return Producers(segments[i])
}
