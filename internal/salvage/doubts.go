package salvage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/sanity"
)

// A copied partition may lack segments, although no file proves it. The result is then incomplete.

// noteHoleBetweenLogs remembers a hole for mayLackSegments. It skips those inside a log, because there may be millions.
func (r *run) noteHoleBetweenLogs(hole offsets.Span) {
	if p := r.job.Replicas[0].partition; p != nil && evidence.ReachesNextLog(p, hole) {
		r.betweenLogs = append(r.betweenLogs, hole)
	}
}

// mayLackSegments reports whether the result has a gap that sanity-check doubts in each of the partition directories.
func (r *run) mayLackSegments() bool {
	excusesGaps := func(replica Replica) bool {
		return replica.partition != nil && len(sanity.In(r.job.store).DoubtfulGaps(r.ctx, replica.partition, r.betweenLogs)) == 0
	}
	return len(r.betweenLogs) > 0 && !slices.ContainsFunc(r.job.Replicas, excusesGaps)
}
