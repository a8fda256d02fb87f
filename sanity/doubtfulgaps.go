package sanity

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
)

// DoubtfulGaps is for a command that has met gaps in a partition. It returns the warnings that sanity-check gives if
// they are whole segments, and nothing shows compaction. That takes the headers of all batches, so it reads nothing
// unless a gap lies between two logs of an unknown cleanup policy.
func (in inStore) DoubtfulGaps(ctx context.Context, p *logdir.Partition, met offsets.Spans) (doubts []finding.Finding) {
	isBetweenLogs := func(gap offsets.Span) bool { return evidence.ReachesNextLog(p, gap) }
	if !slices.ContainsFunc(met, isBetweenLogs) || in.store.Compaction(p).Policy != evidence.PolicyUnknown {
		return nil
	}
	// The caller's view may have released some logs, so the check needs a listing of its own.
	listing, err := in.store.FS().Partition(p.Path)
	if err != nil {
		return nil
	}
	for _, f := range newChecker(in.store, Options{Depth: Headers}).partition(ctx, listing, asTarget).report.finish() {
		isDoubt := f.Code == finding.OffsetGap && f.Severity == finding.Warning
		if isDoubt && met.Touches(offsets.Span{First: f.Offset, Last: f.LastOffset}) {
			doubts = append(doubts, *f)
		}
	}
	return doubts
}
