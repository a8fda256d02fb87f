package repair

// This file works out what consumers miss if the broker starts with one replica as it is, and how certain that is.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

// lackedAfterStartup returns what consumers can't get from the problem's replica after startup. gone are the records that no repair
// brings back.
func (problem *Remedy) lackedAfterStartup(gone survey.Loss) survey.StartupLoss {
	p, r := problem.replica.Partition.Seen, problem.replica.Seen
	if gone.Extent() == nil {
		gone = p.LossOf(problem.inNoCopy)
	}
	lacked := p.LossAfterStartup(r, gone)
	// The offsets of a replica show all damaged bytes, but not that it lags behind, or has diverged.
	isShownByOffsets := lacked.Records > 0 || problem.Code.Class() == finding.BrokenBytes
	switch {
	case problem.keepsOwnCount() && problem.Records < gone.Records:
		lacked.Loss = gone
	case problem.keepsOwnCount(), !isShownByOffsets:
		lacked.Loss = survey.Loss{RecordCount: problem.Affected(), Offsets: offsets.Union(problem.offsets()...)}
	case problem.isUnprovenLoss() && problem.offsets().Minus(lacked.Offsets) != nil:
		lacked.MayBeMore = true
	}
	return lacked
}

// impactOfStartup describes what the problem's replica lacks after startup.
func (problem *Remedy) impactOfStartup(lacked survey.StartupLoss, afterRepair impact.Impact) impact.Impact {
	// A replica that doesn't come up can't lead, so consumers get their records from the others.
	if problem.startupFails() && problem.mayGetRecordsElsewhere() && problem.lossIsSettled() {
		return afterRepair
	}
	i := lossImpact(problem.outcomeOfStartup(lacked, afterRepair), lacked.Loss)
	isCountedByCheckpoint := i.Outcome == impact.MayLose && problem.Absent() // that may be older than the last records
	i.MayBeMore = i.MayBeMore || isCountedByCheckpoint || problem.EmptiesOtherReplicas()
	i.BlocksConsumers = problem.Replica.StopsConsumers()
	i.ReusesOffsets = lacked.ReusesOffsets || lacked.Offsets == nil && problem.shortensLog()
	return i
}

func (problem *Remedy) outcomeOfStartup(lacked survey.StartupLoss, afterRepair impact.Impact) impact.Outcome {
	hasCertainLoss := afterRepair.Outcome == impact.Loses
	switch {
	case hasCertainLoss && lacked.Records <= afterRepair.Records, problem.EmptiesOtherReplicas():
		return impact.Loses
	case problem.shortensLog() && problem.mayGetRecordsElsewhere():
		return impact.MayLose
	case problem.shortensLog():
		return impact.Loses
	case !problem.onlyHidesRecords():
		return impact.MayLose
	case hasCertainLoss:
		return impact.Loses
	case problem.Replica.Load == topiclog.LoadsDamaged: // the coordinator gets the records, but perhaps with wrong values
		return impact.MayLose
	}
	return impact.Unreadable
}

func (problem *Remedy) startupFails() bool { return problem.Replica.Problem().FailsStartup }

// onlyHidesRecords reports whether a repair is known to bring back what consumers can't get until then. A gap in one of several
// replicas doesn't count, because consumers never see it if another one leads, and it can spread to the others if not.
func (problem *Remedy) onlyHidesRecords() bool {
	class := problem.Code.Class()
	mayBecomeLoss := class != finding.BrokenBytes && problem.mayGetRecordsElsewhere()
	return class.HarmsLog() && problem.lossIsSettled() && !problem.Tiered && !mayBecomeLoss
}

// mayGetRecordsElsewhere reports whether the loss of this replica needn't be one of the partition, or may not happen.
func (problem *Remedy) mayGetRecordsElsewhere() bool {
	r := problem.replica
	switch {
	case problem.CausesEarlyExpiry():
		return problem.Replica.RetentionGuess != ""
	case r.Seen.Future(): // the broker still serves the directory from which it is moving
		return true
	}
	isOnOtherBroker := func(other *survey.Replica) bool { return !other.Backup && other.Node != r.Seen.Node }
	hasOtherReplica := len(problem.Unseen) > 0 || slices.ContainsFunc(r.Partition.Seen.Replicas, isOnOtherBroker)
	return hasOtherReplica || problem.awaitsOtherBrokers()
}
