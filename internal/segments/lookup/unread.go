package lookup

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// missingLog returns the path of a .log that no longer exists, if its orphaned index is the only unread file that
// could affect a lookup. The lookup can then report lost records, because no unread log can have them. Otherwise it
// returns "".
func (p *Partition) missingLog(unread []string) string {
	if len(unread) != 1 || !logdir.ParseName(filepath.Base(unread[0])).Kind.IsIndex() {
		return ""
	}
	log := logdir.SiblingPath(unread[0], logdir.KindLog)
	isListed := slices.ContainsFunc(p.Segments, func(s logdir.Segment) bool { return s.Log.Path == log })
	isUnusable := slices.ContainsFunc(p.listing.Issues, func(i logdir.Issue) bool { return i.Path == log }) // such as a broken link
	if isListed || isUnusable {
		return ""
	}
	return log
}

// offsetsThatMatter returns the offsets at which a record would have changed the result of a lookup. The caller uses
// them to warn about files that kafsck didn't read, such as a .log.gz: if one of them may have such an offset,
// the answer may be wrong.
//
// For a lookup by offset, the range goes from that offset up to the batch that was found. For example, a lookup
// of 100 that finds a batch at 250 gives 100 to 249. For a lookup by time, it has all offsets before that batch.
// If nothing was found, it has no upper end, unless the target is below the log start offset (r.Why is
// BeforeStart).
func (p *Partition) offsetsThatMatter(r *Result) offsets.Span {
	span := offsets.All
	if !r.Target.ByTime {
		span.First = r.Target.Offset
	}
	asksForStart := r.Target.Special == Earliest || r.Target.Special == EarliestLocal
	startIsCheckpointed := p.LogStartFile != ""
	switch {
	case r.Target.Special == MaxTimestamp: // any segment could have a larger timestamp
	case (asksForStart || r.Why == BeforeStart) && startIsCheckpointed:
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
