package repair

// A problem comes from one finding, but stands for its whole replica. Package survey has three counts for that replica: what it
// lacks now, what startup removes, and what no copy has. This file chooses the one that the problem is about.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// Affected returns the problem's Records with their bounds.
func (problem *Remedy) Affected() facts.RecordCount {
	return facts.RecordCount{Records: problem.Records, Bounds: problem.Bounds}
}

// Stake returns the best measure of what the problem may cost.
func (problem *Remedy) Stake() facts.RecordCount {
	if problem.AtStake != nil {
		return *problem.AtStake
	}
	return problem.Affected()
}

// CountsStartupLoss reports whether Records is what startup would remove, and not what is already damaged or gone.
func (problem *Remedy) CountsStartupLoss() bool {
	return problem.Lost && problem.Code != finding.RecordsMissing && problem.Code != finding.PartitionStray
}

// boundsWithoutPlan returns what the replica's own check shows about the Records of a problem.
func boundsWithoutPlan(p *facts.Problem) facts.Bounds {
	if p.Code == finding.RecordsMissing {
		return facts.Bounds{MayBeMore: p.Replica != nil && p.Replica.State.MayLackMore()}
	}
	if p.Code == finding.SegmentRenamed { // without a count of its records, the finding only has the offsets of the gap
		return facts.Bounds{MayBeFewer: p.Finding.Internal.StoredRecords == nil}
	}
	// Startup may truncate more offsets than it has readable records, because those after a destroyed header can't be counted.
	isCounted := p.TruncatedAtStartup && p.Code.Class() == finding.BrokenBytes && p.Records > 0 && p.FirstOffset >= 0
	return facts.Bounds{MayBeMore: isCounted && p.LastOffset-p.FirstOffset+1 > p.Records}
}

// lostOffsets returns the offsets of each partition that the plan gives up or asks about, or else those that no copy has.
func (plan *Plan) lostOffsets() map[*planned.Partition]offsets.Spans {
	lost := make(map[*planned.Partition]offsets.Spans)
	for _, l := range plan.workWithAnswers().Losses {
		lost[l.Of] = append(lost[l.Of], l.Span)
	}
	asked := make(map[*survey.Partition]offsets.Spans)
	for _, d := range decision.OnePerLoss(plan.OpenDecisions()) {
		asked[d.MissingFrom] = append(asked[d.MissingFrom], d.Missing...)
	}
	for _, p := range plan.partitions {
		lost[p] = append(lost[p], asked[p.Seen]...)
		switch v := p.Seen.Verdict; {
		case lost[p] != nil, v == nil:
		case v.TailLost:
			lost[p] = append(slices.Clone(v.Lost), offsets.Span{First: v.End, Last: -1})
		default:
			lost[p] = v.Lost
		}
	}
	return lost
}

// count sets the numbers of a problem that has its advice.
func (problem *Remedy) count() {
	p, r := problem.replica.Partition.Seen, problem.replica.Seen
	isMissing := problem.Code == finding.RecordsMissing
	everywhere := p.LossOf(problem.inNoCopy)
	isOnlyAboutThisDisk := problem.Holder >= 0 || problem.Planned && problem.Tiered
	switch {
	case problem.Harmless, problem.discardsFiles(), problem.hasUnknownOffsets():
	case isMissing && everywhere.Records > 0 && !isOnlyAboutThisDisk:
		problem.setLoss(everywhere)
	case problem.keepsOwnCount():
	case problem.shortensLog() && !isMissing:
		problem.setLoss(p.LossAfterStartup(r, everywhere).Removed)
		problem.Repaired = problem.repairedOffsets()
	case problem.Code.Class().HarmsLog() && problem.concernsRecords():
		problem.setLoss(p.LossIn(r))
	}
	problem.AtStake = atStake(p, r, problem, everywhere.RecordCount)
	if problem.AtStake != nil && problem.AtStake.Records > 0 && problem.AtStake.Records == problem.Records {
		problem.Bounds = problem.AtStake.Bounds
		problem.AtStake = nil
	}
}

// repairedOffsets returns the value for Repaired, or nil if the advice isn't to repair the log.
func (problem *Remedy) repairedOffsets() offsets.Spans {
	p, r := problem.replica.Partition.Seen, problem.replica
	if repairsLog := problem.Action == advice.ToSave || problem.Action == advice.ToRestore; !repairsLog || !problem.IsFixedByPlan() {
		return nil
	}
	if r.Rewritten {
		if givenUp := rewrite.Losses(r.Log); givenUp != nil {
			return p.LossOf(givenUp).Extent()
		}
	}
	return p.LossIn(r.Seen).Extent()
}

// withoutSnapshot leaves out the missing offsets of a metadata log that its newest snapshot covers. The problem begins
// after those.
func (problem *Remedy) withoutSnapshot(p *survey.Partition, lost offsets.Spans) offsets.Spans {
	if problem.Code == finding.RecordsMissing && p.Name.IsMetadata() {
		return lost.Intersect(verdict.Onward(problem.FirstOffset))
	}
	return lost
}

// hasUnknownOffsets reports whether records are missing of which nothing is known, so that any number would be too low.
func (problem *Remedy) hasUnknownOffsets() bool {
	return problem.Code == finding.RecordsMissing && problem.Records < 0
}

// keepsOwnCount is true for a metadata log. It needs none of the records that its snapshot covers, and only the problem leaves
// those out.
func (problem *Remedy) keepsOwnCount() bool { return problem.replica.Partition.Seen.Name.IsMetadata() }

// setLoss replaces the count of the problem's finding, unless the replica's offsets don't show the loss.
func (problem *Remedy) setLoss(loss survey.Loss) {
	problem.Bounds = loss.Bounds
	extent := loss.Extent()
	if extent == nil {
		return
	}
	// If other copies have a part of a gap, the offsets still show where this replica's log is interrupted.
	if isPartOfGap := problem.Code == finding.RecordsMissing && loss.Records <= problem.Records; !isPartOfGap {
		problem.FirstOffset = extent[0].First
		problem.LastOffset = extent.End() - 1
		problem.Ranges = extent
	}
	problem.Records = loss.Records
}

// atStake returns how many offsets of a damaged log no available copy has intact. problem.Records is often far
// higher, because startup truncates everything after the damage, whereas the repair keeps those records or the
// leader has them. For example, a truncation at one damaged batch of 10 records that is followed by 5000 intact ones
// gives a Records of 5010, but only 10 are at stake. It returns nil if problem.Records should be shown instead.
func atStake(p *survey.Partition, r *survey.Replica, problem *Remedy, lost facts.RecordCount) *facts.RecordCount {
	if d := problem.WaitsFor; d != nil && d.Kind == decision.Repeated {
		return &facts.RecordCount{Records: d.RecordsAtStake, Bounds: lost.Bounds}
	}
	if p.Verdict == nil || !problem.Code.Class().HarmsLog() {
		return nil
	}
	hasAllIntact := func(other *survey.Replica) bool {
		isIntact := !other.Damaged() && other.Missing == nil && !other.Distrusted() && other.Diverged() == nil
		return other != r && isIntact && p.Verdict.Holes(&other.Copy) == nil && other.IntactEnd() >= r.HighestKnownEnd()
	}
	// A batch that the plan corrects is as good as a copy, unless startup would delete records before that.
	isCorrected := problem.Action == advice.ToSave && !problem.CountsStartupLoss()
	isRestoredByPlan := problem.IsFixedByPlan() && (problem.Action == advice.ToRestore || isCorrected)
	return damagedRecords{
		hasIntactCopy:  isRestoredByPlan || slices.ContainsFunc(p.Replicas, hasAllIntact),
		reported:       problem.Records,
		lostEverywhere: lost,
		hasHolder:      problem.Holder >= 0,
		leaderRuns:     p.RunningLeader >= 0,
		startupLoses:   problem.CountsStartupLoss(),
		assigned:       len(p.Assigned),
		copies:         len(p.Replicas),
		endUnknown:     p.Verdict.TailLost,
		partlyRead:     !p.InFull(),
	}.atStake()
}

// damagedRecords is what is known about the extent of the damage in one replica.
type damagedRecords struct {
	// reported is the replica's own count. lostEverywhere counts the offsets that no copy has.
	reported       int64
	lostEverywhere facts.RecordCount
	// hasHolder means that the advice takes the records from another broker, and leaderRuns that a running
	// broker leads the partition or is in sync.
	hasHolder, leaderRuns bool
	// hasIntactCopy means that the plan restores the records from a backup or corrects them, or that another copy has the whole log.
	hasIntactCopy bool
	// startupLoses means that the next startup removes intact records.
	startupLoses bool
	// assigned counts the partition's brokers, 0 if unknown. copies counts the compared copies.
	assigned, copies int
	// endUnknown means that an unknown number of records may be lost at the end of the log. partlyRead means
	// that the check skipped some logs.
	endUnknown, partlyRead bool
}

func (d damagedRecords) atStake() *facts.RecordCount {
	lost := d.lostEverywhere.Records
	onlyReplica := d.assigned <= 1 && d.copies == 1
	isComplete := !d.endUnknown && !d.partlyRead
	switch {
	// Another copy has all records, so nothing is at stake.
	case d.hasHolder && (lost == 0 || d.leaderRuns), d.hasIntactCopy && lost == 0 && isComplete:
		return new(facts.RecordCount)
	case lost == 0:
		return nil
	// Keep the replica's own count if startup really loses that much and no other replica has it, or if the
	// comparison gives no smaller number that can be trusted.
	case d.startupLoses && (onlyReplica || lost >= d.reported || !isComplete):
		return nil
	}
	return &d.lostEverywhere
}
