package salvage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
)

// This file says what the result lacks, and what that means for the exit code. An offset without a batch only counts as lost
// if it is next to damage, or if other files prove it, because compaction also removes whole batches.

// lacking returns what sanity-check reports about offsets that a replica doesn't have. That needs a whole partition or
// named logs, and not a selection by flags. ended is as in a hole.
func (j *Job) lacking(replica *Replica, span offsets.Span, ended evidence.OpenTransactions) (lacks assess.Lacks) {
	p := replica.listing()
	switch {
	case p == nil || replica.filter != nil || span.First > span.Last:
		return nil
	case replica.partition != nil && ended == nil:
		return assess.In(j.store).MissingIn(p, span)
	}
	for log := range p.LogsWith(span) {
		if replica.partition != nil || j.store.IsNamed(log) {
			lacks = append(lacks, assess.In(j.store).MissingBeside(p, log, assess.LogEnd{Offset: span.First, Open: ended}, span)...)
		}
	}
	return lacks
}

// beginAtLostOffsets makes the offsets that the first replica has lost before its first segment a hole too.
func (r *run) beginAtLostOffsets() {
	before := offsets.Span{First: max(r.job.LogStart, r.options.requested().First), Last: r.end - 1}
	if hasNoLog := r.end < 0; hasNoLog {
		before.Last = offsets.All.Last
	}
	if lacks := r.job.lacking(&r.job.Replicas[0], before, nil); lacks != nil {
		r.end = max(before.First, lacks[0].Offset)
	}
}

// reportHole reports the lost offsets of a range without batches: all of them if there are damaged bytes
// in their place, and otherwise those that other files prove to have existed.
func (r *run) reportHole(h hole) {
	if h.unchosen {
		r.report.unchosen(h.Span)
		return
	}
	if h.damaged && !h.isTail() {
		r.report.gap(h.First, h.Last)
		return
	}
	wanted := offsets.Span{First: h.First, Last: min(h.Last, r.stop.last)} // the tail reaches beyond any cut
	lacks := r.job.lacking(&r.job.Replicas[0], wanted, h.ended)
	proved := lacks.Proved()
	if h.damaged { // the end of the tail is unknown, so the summary reports it as TailDamaged
		r.hasLostEnd = proved != nil
		return
	}
	for _, lost := range proved {
		r.report.gap(max(lost.Offset, wanted.First), min(lost.LastOffset, wanted.Last))
	}
	excusesHole := func(other Replica) bool {
		return other.partition != nil && r.job.lacking(&other, wanted, h.ended) == nil
	}
	if len(lacks) > len(proved) && !slices.ContainsFunc(r.job.Replicas, excusesHole) {
		r.report.summary.MayLackSegments = true
	}
}

// outcome returns what the summary means for the exit code. Damage also counts if salvage has made up for it, with a
// corrected batch or a new marker.
func (r *run) outcome() outcome.Outcome {
	s := &r.report.summary
	hasFailed := r.hasUnreadFile || r.report.leftUnchecked || r.readErrors() != nil || r.unknownOutcomes
	damagedRanges := s.Left.Ranges - r.report.doubtfulRanges - r.report.unfinishedBatches
	isDamaged := r.hasLostEnd || damagedRanges+s.Conflicts+s.Gaps+s.Healed+s.Markers+s.Assumed > 0
	isInDoubt := s.MayLackSegments || r.report.doubtfulRanges > 0
	return max(outcome.Failed.If(hasFailed), outcome.Damage.If(isDamaged), outcome.Incomplete.If(isInDoubt))
}
