package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// This file chooses the windows (see package window) that a quick repair reads for its plan, and those that any repair
// reads after its steps.

// offsetsToPlanFrom returns the offsets that must be read in all replicas, before a partition gets the steps that a quick
// check suggests. If a crash explains everything, they begin where the first of the replicas in question ends.
// The check adds the segments that each broker recovers.
func offsetsToPlanFrom(p *planned.Partition) offsets.Spans {
	if isNamedByOperator(p) || p.Seen.Verdict == nil || !slices.ContainsFunc(p.Given, isSingledOut) {
		return window.Whole()
	}
	sharedEnd := offsets.All.Last
	for _, r := range p.Given {
		if !isSingledOut(r) {
			continue
		}
		if !isOnlyUnflushed(r) {
			return window.Whole()
		}
		sharedEnd = min(sharedEnd, r.Seen.IntactEnd(), r.Seen.DivergesAt)
		if r.Seen.Missing != nil {
			sharedEnd = min(sharedEnd, r.Seen.Missing[0].First)
		}
	}
	if p.Seen.CleanedTo() > sharedEnd {
		return window.Whole()
	}
	return window.From(sharedEnd)
}

// isOnlyUnflushed reports whether a replica has crashed, and all that is in question is in the segments that its broker
// recovers.
func isOnlyUnflushed(r *planned.Replica) bool {
	listing := r.Seen.Listing
	if !situation.HasCrashed(listing) || r.Seen.EpochsInferred {
		return false
	}
	unflushed := window.From(situation.RecoveryPointOf(listing).Value)
	// A quick check can't tell every lost end from other damage, so its target doesn't count yet.
	inQuestion := r.Seen.Faulty()
	if r.Partition.Seen.InDepth() {
		inQuestion = r.InQuestion()
	}
	return inQuestion.Minus(window.Around(listing.Segments, unflushed)) == nil
}

// restsOnWhatWasRead reports whether the windows that were read are enough for the plan that has come of them.
func restsOnWhatWasRead(p *planned.Partition) bool {
	wasRefused := p.Pending != nil && (p.Pending.Kind == decision.CheckFailed || p.Pending.Kind == decision.Conflict)
	if wasRefused {
		return false
	}
	if !needsCloserLook(p) {
		return true
	}
	needed := offsetsToPlanFrom(p)
	hasSkippedSource := func(piece merge.Piece) bool {
		return piece.Source != nil && p.Seen.ReplicaOf(piece.Source).Skipped().Touches(piece.Span)
	}
	copiesSkipped := func(s merge.Segment) bool { return slices.ContainsFunc(s.Pieces, hasSkippedSource) }
	return !slices.ContainsFunc(p.Given, func(r *planned.Replica) bool {
		writesSkipped := r.LogMustChange() && slices.ContainsFunc(r.Log.Target.Writes, copiesSkipped)
		return writesSkipped || r.Seen.Skipped().Intersect(needed) != nil
	})
}

// changedSince returns a function that says which offsets of a replica to read after the plan was carried out: those
// that were in question, and those of the files that aren't as the plan has listed them.
func changedSince(plan *Plan) func(*logdir.Partition) offsets.Spans {
	byPath := make(map[string]*planned.Replica)
	for _, p := range plan.partitions {
		// A replica that is left to fetch records may now get them from any part of a repaired one.
		willFetch := func(r *planned.Replica) bool { return r.DirReplaced || r.Refetched }
		if p.HasSteps() && !slices.ContainsFunc(p.Given, willFetch) {
			for _, r := range p.Given {
				byPath[r.Seen.Path] = r
			}
		}
	}
	return func(now *logdir.Partition) offsets.Spans {
		r := byPath[now.Path]
		if r == nil {
			return window.Whole()
		}
		wanted := r.InQuestion().Plus(window.Changed(r.Seen.Listing.Segments, now.Segments, logdir.SegmentKinds...))
		for _, other := range r.Partition.Given {
			wanted = wanted.Plus(toCompareWith(other))
		}
		return wanted
	}
}

// toCompareWith returns the offsets that the other replicas must show, so that they can be compared with a repaired one.
func toCompareWith(r *planned.Replica) offsets.Spans {
	switch {
	case !r.Rewritten:
		return nil
	case r.InQuestion().Covers(offsets.All):
		return window.Whole()
	}
	return r.Log.Target.Restored.Plus(r.Log.Target.Dropped).Plus(r.Log.Target.Lost)
}
