package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// LostEnd reports whether this is a replica in a given log dir, whose log only lacks an end that a crash has taken.
func (r *Replica) LostEnd() bool { return r.CheckResult != nil && r.CheckResult.LostEnd }

// LostInCrash reports whether a crash explains why the replicas lack everything from an offset on.
func (p *Partition) LostInCrash(from int64) bool {
	endsBefore := func(r *Replica) bool { return r.LostEnd() && r.IntactEnd() <= from }
	hasOtherDamage := func(r *Replica) bool { return !r.LostEnd() && p.Verdict.Damaged(&r.Copy) }
	return slices.ContainsFunc(p.Local(), endsBefore) && !slices.ContainsFunc(p.Local(), hasOtherDamage)
}

// IntactEnd returns the offset after the last batch that any copy has intact.
func (p *Partition) IntactEnd() (end int64) {
	for _, r := range p.Replicas {
		end = max(end, r.IntactEnd())
	}
	return end
}

// ContinuesPast reports whether another copy or a running leader supplies what a replica lacks from an offset on.
func (p *Partition) ContinuesPast(offset int64) bool {
	return p.RunningLeader >= 0 || p.IntactEnd() > offset
}

// EndIsTorn reports whether a crash has torn the end of the longest log. Those bytes may have been acknowledged records, but no
// file shows how many.
func (p *Partition) EndIsTorn() bool {
	return slices.ContainsFunc(p.Replicas, func(r *Replica) bool {
		return r.CheckResult != nil && r.CheckResult.EndIsTorn && !p.ContinuesPast(r.IntactEnd())
	})
}

// HasUncomparedTornEnd reports whether a crash has torn the end of a replica that may be elected, while nothing shows who leads
// or what the other replicas have. They may have acknowledged records after that end, and would delete them to follow it.
func (p *Partition) HasUncomparedTornEnd(r *Replica) bool {
	return p.mayLeadWithTornEnd(r) && !p.isAssumedComplete()
}

// mayLeadWithTornEnd is HasUncomparedTornEnd without regard to --assume-complete.
func (p *Partition) mayLeadWithTornEnd(r *Replica) bool {
	if r.CheckResult == nil || r.CheckResult.UnreadableEnd == nil || p.Name.IsMetadata() || p.Superseded {
		return false
	}
	end := r.CheckResult.UnreadableEnd
	isCorrectable := r.Healed().Touches(offsets.Span{First: end.Offset, Last: end.Offset})
	isOfDeletedBatch := end.Code == finding.LogTornTail && max(r.IntactEnd(), end.LastOffset) < r.LogStart
	if isCorrectable || isOfDeletedBatch || !r.MayLead() || p.ContinuesPast(r.IntactEnd()) {
		return false
	}
	// If a current --leaders file shows that the partition is offline, the rules in unproven.go apply.
	return !p.InCurrentLeadersFile && p.UnreadReplicas().Any() && !p.awaitsMetadataLog(r)
}

// awaitsMetadataLog reports whether startup is already held back until the operator gives the disk with a node's metadata log.
// That comes first, because it may show that the replica is the only one.
func (p *Partition) awaitsMetadataLog(r *Replica) bool {
	isMissing := func(f finding.Finding) bool { return LacksMetadataLog(r.LogDir, f) }
	return p.Assigned == nil && slices.ContainsFunc(p.cluster.Report.Unverified, isMissing) && !p.cluster.MayRefetch(r.LogDir)
}

// reportTornEnds adds a problem for each uncompared torn end, unless other damage of its log holds back startup anyway.
func (c *Cluster) reportTornEnds() {
	for _, p := range c.Partitions {
		if !p.wasCompared() {
			continue
		}
		for _, r := range p.Local() {
			if p.HasUncomparedTornEnd(r) && !hasHarmfulLogDamage(r.CheckResult.Problem()) {
				c.Report.Add(r.tornEndProblem())
			}
		}
	}
}

// tornEndProblem returns the problem for HasUncomparedTornEnd. A torn header that doesn't continue the log shows no offsets.
func (r *Replica) tornEndProblem() *facts.Problem {
	problem := r.CheckResult.NewProblem(r.CheckResult.UnreadableEnd)
	problem.TruncatedAtStartup = true
	if problem.FirstOffset != r.IntactEnd() {
		problem.FirstOffset, problem.LastOffset, problem.Records = r.IntactEnd(), -1, -1
	}
	return problem
}

// AllLostPower reports whether all replicas are in the given log dirs, none was shut down cleanly, and at least one of
// their brokers has lost power. An intact end then doesn't show that a replica has all acknowledged records.
func (p *Partition) AllLostPower() bool {
	isElsewhere := func(r *Replica) bool { return r.LogDir == nil }
	lostPower := func(r *Replica) bool { return r.LogDir.PowerCut == facts.LostPower }
	allAreHere := len(p.withoutCopy()) == 0 && !slices.ContainsFunc(p.Replicas, isElsewhere)
	return allAreHere && p.AllMayHaveCrashed() && slices.ContainsFunc(p.Local(), lostPower)
}

// AllMayHaveCrashed reports whether there are several copies, and no broker of theirs is known to be running or to have been
// shut down cleanly. A digest doesn't say how its broker has stopped.
func (p *Partition) AllMayHaveCrashed() bool {
	stoppedCleanly := func(r *Replica) bool { return r.LogDir.Evidence.CleanShutdown }
	return p.wasCompared() && len(p.Replicas) > 1 && p.RunningLeader < 0 && !slices.ContainsFunc(p.Local(), stoppedCleanly)
}

// Abandoned returns the transactions that a repair must end in a replica that has lost nothing, or nil.
func (r *Replica) Abandoned() *facts.Abandoned {
	if r.CheckResult == nil {
		return nil
	}
	return r.CheckResult.Abandoned
}
