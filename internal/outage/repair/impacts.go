package repair

// This file works out what a problem does if the broker starts now, and what its advice achieves. The records that a partition
// loses through all its faults are counted in figures.go.

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

// weigh sets the impacts of a replica's problem that has its advice and its numbers.
func (problem *Remedy) weigh() {
	problem.IfStarted = problem.impactByItself() // again, because the plan has corrected its numbers
	switch {
	case problem.Action == advice.ToStart && !problem.Harmless:
		problem.IfStarted = impact.Impact{Outcome: impact.Fetches}
	case problem.IfStarted.Outcome == impact.MayLose: // its records are part of the partition's Figures
		problem.IfStarted = impact.Impact{Outcome: impact.Stays}
	}
	problem.AfterRepair = impact.Impact{Outcome: problem.outcomeOfAdvice()}
}

// impactByItself returns what a problem does if the broker starts, as far as the check of its own files shows.
func (problem *Remedy) impactByItself() impact.Impact {
	switch {
	case problem.FailsStartup:
		return impact.Impact{Outcome: impact.StartupFails}
	case problem.IsIgnoredByStartup():
		return impact.Impact{Outcome: impact.MisleadsNobody}
	case problem.Harmless:
		return impact.Impact{Outcome: impact.Fixed}
	case problem.discardsFiles():
		return impact.Of(impact.Discards, problem.Affected(), nil)
	case problem.Finding.Internal.UnreadLog != "":
		return impact.Impact{Outcome: impact.Unknown}
	case problem.concernsRecords():
		return impact.Of(impact.MayLose, problem.Affected(), problem.offsets())
	}
	switch harm, isKnown := problem.WorstHarm(); {
	case harm != "":
		return impact.Impact{Outcome: impact.Misleads, Harm: harm}
	case isKnown:
		return impact.Impact{Outcome: impact.MisleadsNobody}
	case problem.Code.Area() == finding.AreaIndex:
		return impact.Impact{Outcome: impact.Misleads}
	}
	return impact.Impact{Outcome: impact.Stays}
}

func (problem *Remedy) discardsFiles() bool {
	switch problem.Code {
	case finding.PartitionDelete, finding.PartitionStray, finding.SegmentsTruncated, finding.RemoteUnreachable:
		return true
	case finding.PartitionDuplicate:
		return problem.Lost
	}
	return false
}

// concernsRecords reports whether the replica lacks records that consumers should get, now or after startup.
func (problem *Remedy) concernsRecords() bool {
	lacksBatches := problem.Code.Class().NeedsBatches() && !problem.Finding.Detail.BeforeLogStart
	return lacksBatches || problem.isUnprovenLoss() || problem.shortensLog()
}

// isUnprovenLoss reports whether the problem is about offsets that may never have had records, or that were rightly removed.
func (problem *Remedy) isUnprovenLoss() bool {
	return problem.Code == finding.RecordsUncertain || problem.Code == finding.SegmentRenamed
}

// shortensLog reports whether startup removes records because of the problem, or reuses the offsets of missing ones.
func (problem *Remedy) shortensLog() bool { return problem.Lost || problem.TruncatedAtStartup }

func (problem *Remedy) offsets() offsets.Spans {
	if problem.FirstOffset < 0 {
		return nil
	}
	return offsets.Spans{{First: problem.FirstOffset, Last: problem.LastOffset}}
}

// WorstHarm returns what the damaged indexes of the problem's replica do at worst, or "" if they do no harm.
func (problem *Remedy) WorstHarm() (harm finding.Harm, known bool) {
	switch {
	case problem.Replica == nil || problem.Code.Area() != finding.AreaIndex:
		return "", false
	case problem.FailsStartup:
		return finding.StartupFails, true
	}
	return problem.Replica.WorstHarm()
}

// outcomeOfAdvice says what the problem's advice achieves, apart from the records that are lost anyway.
func (problem *Remedy) outcomeOfAdvice() impact.Outcome {
	d := problem.WaitsFor
	switch {
	case problem.Action == advice.ToStart:
		return problem.IfStarted.Outcome
	case d == nil && problem.concernsRecords(), problem.lossIsSettled() && d != nil:
		return impact.KeepsAll
	case d == nil:
		return impact.Fixed
	case d.Kind == decision.Running:
		return impact.AwaitsShutdown
	case problem.awaitsOtherBrokers():
		return impact.AwaitsOthers
	case d.Kind == decision.Manual && !problem.discardsFiles():
		return impact.AwaitsOperator
	}
	return impact.AwaitsDecision
}

// outcomeForLogDir is outcomeOfAdvice for a problem outside the partitions. The steps that fill a new disk belong to its partitions.
func (plan *Plan) outcomeForLogDir(problem *Remedy) impact.Outcome {
	if problem.Code == finding.LogDirMissing && len(plan.Steps) > 0 && plan.cluster.Fills(problem.LogDir.Path) {
		return impact.Fixed
	}
	if problem.WaitsForOnlyReplicas() { // their rows have the figures
		return impact.Unknown
	}
	return problem.outcomeOfAdvice()
}

func (problem *Remedy) awaitsOtherBrokers() bool {
	d := problem.WaitsFor
	if d == nil {
		return false
	}
	needsTheirReplicas := d.Kind == decision.Unseen || d.Kind == decision.Elsewhere || d.EmptiesOtherReplicas
	return d.AsksLeaders || d.AsksQuorum() || needsTheirReplicas
}

// EmptiesOtherReplicas reports whether startup would cost the records of other brokers too.
func (problem *Remedy) EmptiesOtherReplicas() bool {
	return problem.WaitsFor != nil && problem.WaitsFor.EmptiesOtherReplicas
}

// lossIsSettled reports whether only a backup can change which records the partition loses. The other decisions choose
// between copies, or wait for one.
func (problem *Remedy) lossIsSettled() bool {
	d := problem.WaitsFor
	if d == nil {
		return true
	}
	isAboutLoss := d.Kind == decision.Lost || d.Kind == decision.Vanished || d.Kind == decision.Transaction
	knowsAllCopies := isAboutLoss || d.Kind == decision.Fetch // the digests show what the other machines have
	return knowsAllCopies && d.MisnamedLog == "" && !problem.awaitsOtherBrokers()
}
