package lookup

import "github.com/kafsck/kafsck/internal/offsets"

// passedOver returns the offsets that the lookup has skipped without finding a batch. If a file that
// wasn't read, such as a .log.gz, has any of them, the answer may be wrong. For a lookup by time, these
// are all offsets before the answer.
func (p *Partition) passedOver(r *Result) offsets.Span {
	span := offsets.All
	if !r.Target.ByTime {
		span.First = r.Target.Offset
	}
	asksForStart := r.Target.Special == Earliest || r.Target.Special == EarliestLocal
	switch {
	case r.Target.Special == MaxTimestamp: // any segment could have a larger timestamp
	case (asksForStart || r.Why == BeforeStart) && p.LogStartFile != "":
		// The checkpoint says that earlier records were deleted, whatever files exist. The span is empty.
		span.Last = span.First - 1
	case asksForStart: // the log start is only the base offset of the first segment that was read
		span = offsets.Span{First: 0, Last: p.LogStart - 1}
	case r.Found != nil:
		span.Last = r.Found.BatchBaseOffset - 1
	case r.Why == BeforeStart:
		span.Last = p.LogStart - 1
	}
	return span
}
