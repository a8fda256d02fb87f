package survey

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// In a compacted topic, missing offsets are normal, and each replica may miss different ones. This file tells real
// losses from compaction. Copies on this machine are compared key by key. For a copy on another machine there is only a
// digest, so sampled offsets are compared instead.

// compareKeys compares the local copies of a compacted partition key by key, to tell lost records from compacted ones.
// Each copy's result is stored in its keyComparison. The comparison decodes every record, so it is skipped if the
// closed segments have equal checksums.
func (p *Partition) compareKeys(ctx context.Context) error {
	// Only a copy on this machine has a Listing of its directory.
	copies := p.Where(func(r *Replica) bool { return r.Listing != nil && len(r.Listing.Logs()) > 0 })
	differ := func(r *Replica) bool { return !p.cluster.batchTap.sameWhenClosed(copies[0], r) }
	if len(copies) < 2 || !slices.ContainsFunc(copies[1:], differ) {
		return nil
	}
	var listings []*logdir.Partition
	for _, r := range copies {
		listings = append(listings, r.Listing)
	}
	result, err := align.Lost(ctx, p.cluster.Store, listings)
	if err != nil {
		return err
	}
	// MaxInt64 means that the cleaner-offset-checkpoint files don't show where the compacted part ends, so compaction
	// may also explain gaps above every checkpoint.
	p.cleanedPastCheckpoints = result.CleanedTo == math.MaxInt64
	mayBeExplained := p.unseenReplicaMayExplain(result.Replicas)
	for i, r := range copies {
		r.keyComparison = result.Replicas[i]
		if mayBeExplained {
			r.keyComparison.Lost = nil
			r.keyComparison.Unproved = nil
		}
		// Damaged offsets that fall between two .log files (r.Gaps) would pass for compaction, so they count as lost
		// too.
		r.keyComparison.Lost = r.keyComparison.Lost.Plus(r.keyComparison.Damaged.Intersect(r.Gaps()))
		// Clearing fullyRead makes the next comparison read the replica again, and mark the lost offsets as missing.
		r.fullyRead = r.fullyRead && r.keyComparison.Lost == nil
		// The copy has missed tombstones if it still has keys that the others have deleted, or if it can't be loaded.
		// A repair then only copies its compacted part if the operator asks for that.
		r.KeepsDeleted = r.keyComparison.Deleted != nil || r.Unloadable()
	}
	return nil
}

// unseenReplicaMayExplain reports whether the unproved losses may be ignored. A loss is Unproved if the keys could also
// have been deleted: a lacks the value of k and b has it, but b may have missed the tombstone for k.
//
// Ignoring them requires an assigned replica that wasn't given, which may show that the keys were really
// deleted. It also requires that no copy has a proved loss or other damage. With other damage, a repair copies batches
// between the replicas, and could spread the gaps of a copy that was wrongly taken for complete.
func (p *Partition) unseenReplicaMayExplain(states []align.Difference) bool {
	proved := func(a align.Difference) bool { return a.Lost.Minus(a.Unproved) != nil }
	lostRecords := func(r *Replica) bool { return r.Missing != nil || r.TailDamaged }
	return len(p.withoutCopy()) > 0 && !slices.ContainsFunc(states, proved) && !slices.ContainsFunc(p.Replicas, lostRecords)
}

// Unloadable reports whether the group coordinator can't load this replica of __consumer_offsets. It has missed the
// markers of transactions while it was away, and so probably tombstones too.
func (r *Replica) Unloadable() bool {
	return r.Found(func(f *finding.Finding) bool { return f.Code == finding.CoordinatorFails })
}

// MayNotLoad is like Unloadable, but also true if the load may fail only because the log is damaged.
func (r *Replica) MayNotLoad() bool {
	failsPastDamage := r.CheckResult != nil && r.CheckResult.MayNotLoad
	return r.Unloadable() || failsPastDamage
}

// keyComparisonConflict returns the first copy in the given log dirs (Local) in which compareKeys has found conflicting
// records, or nil.
func (p *Partition) keyComparisonConflict() *Conflict {
	// Differs are the batches whose records differ from the majority's. They are only a conflict before the replica
	// diverges from the partition's leader epochs. After that, the epochs decide.
	for _, r := range p.Local() {
		if differs := r.keyComparison.Differs.Intersect(r.BeforeDivergence()); differs != nil {
			return &Conflict{r, fmt.Sprintf("%s differs from another copy at %s, and the leader epochs don't show which is right", r.Path, differs)}
		}
	}
	return nil
}

// ProbablyLost returns the offsets that the replica has probably lost. The copies that have them
// may also have missed their tombstones.
func (r *Replica) ProbablyLost() offsets.Spans { return r.keyComparison.Unproved }

// markMissing marks offsets as missing. It also cuts them out of the replica's runs (ranges of intact
// batches), because a run spans the gaps that looked like compaction.
func (r *Replica) markMissing(lost offsets.Spans) {
	for i := range r.Segments {
		s := &r.Segments[i]
		if lost.Intersect(offsets.Between(s.Base, s.End)) == nil {
			continue
		}
		var runs []inventory.Run
		for _, run := range s.Runs {
			for _, span := range (offsets.Spans{run.Span}).Minus(lost) {
				run.Span = span
				runs = append(runs, run)
			}
		}
		s.Runs = runs
		s.Damaged = true
	}
	r.Missing = r.Missing.Plus(lost)
}

// findLostSegments finds deleted segments of a compacted partition when some copies are only digests, and reports
// whether it found any. A gap between segments is added to Missing if another copy has a survivor in it, which is a
// record that compaction never removes. For example, a has no segment for the offsets 100-199, and b has the latest
// value of a key at 150, so a has lost them.
func (p *Partition) findLostSegments(ctx context.Context) (bool, error) {
	isRemote := func(r *Replica) bool { return r.Listing == nil }
	if p.Where(isRemote) == nil {
		return false, nil
	}
	// If no retention deletes the first segments of the topic, the offsets before the first segment are a gap too.
	keepsHead := slices.ContainsFunc(p.Local(), func(r *Replica) bool { return p.cluster.Store.KeepsHead(r.Listing) })
	gaps := make(map[*verdict.Copy]offsets.Spans)
	var remote offsets.Spans // the gaps of the remote copies
	for _, r := range p.Replicas {
		// A gap doesn't matter below the log start, or from the offset at which the copy diverges.
		own := r.Gaps()
		if keepsHead {
			own = r.GapsWithHead()
		}
		gaps[&r.Copy] = own.Intersect(offsets.Between(p.Verdict.LogStart, r.DivergesAt))
		if isRemote(r) {
			remote = remote.Plus(gaps[&r.Copy])
		}
	}
	// A digest comes with its survivors. Search each local copy for some, among its intact batches in those gaps.
	for _, r := range p.Replicas {
		if isRemote(r) || remote == nil {
			continue
		}
		if err := r.sampleSurvivors(ctx, r.PresentOffsets().Intersect(remote)); err != nil {
			return false, err
		}
	}
	return verdict.MarkLost(p.Verdict.Copies, gaps), nil
}

// sampleSurvivors sets the replica's Survivors among some offsets.
func (r *Replica) sampleSurvivors(ctx context.Context, among offsets.Spans) (err error) {
	if slices.Equal(among, r.sampled) { // an earlier call has searched the same offsets
		return nil
	}
	var logs []*intact.Log
	for _, s := range r.Segments {
		logs = append(logs, r.Logs[s.Base].log)
	}
	r.Survivors, err = align.Survivors(ctx, logs, among)
	r.sampled = among
	return err
}
