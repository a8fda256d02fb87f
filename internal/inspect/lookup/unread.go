package lookup

import "github.com/kafsck/kafsck/internal/offsets"

// passedOver returns the offsets at which a segment that wasn't read would change the answer: those
// that the lookup has passed without finding a batch. By time, that is any offset before the answer.
func (p *Partition) passedOver(r *Result) offsets.Span {
	span := offsets.All
	if !r.Target.ByTime {
		span.First = r.Target.Offset
	}
	asksForStart := r.Target.Special == Earliest || r.Target.Special == EarliestLocal
	switch {
	case r.Target.Special == MaxTimestamp:
	case (asksForStart || r.Why == BeforeStart) && p.LogStartFile != "":
		span.Last = span.First - 1 // the earlier records were deleted, whatever files exist
	case asksForStart:
		span = offsets.Span{First: 0, Last: p.LogStart - 1}
	case r.Found != nil:
		span.Last = r.Found.BatchBaseOffset - 1
	case r.Why == BeforeStart:
		span.Last = p.LogStart - 1
	}
	return span
}
