package repair

// This file works out what a problem costs if the broker starts now, and after the repair. Every screen takes its
// figures from there.

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/impact"
	"github.com/kafsck/kafsck/internal/repair/planned"
)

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
	case problem.Finding.Detail.UnreadLog != "":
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
	}
	return false
}

// concernsRecords reports whether the replica lacks records that consumers should get, now or after startup.
func (problem *Remedy) concernsRecords() bool {
	lacksBatches := problem.Code.Class().NeedsBatches() && !problem.Finding.Detail.BeforeLogStart
	mayLackBatches := problem.Code == finding.RecordsUncertain || problem.Code == finding.SegmentRenamed
	return lacksBatches || mayLackBatches || problem.Lost || problem.TruncatedAtStartup
}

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

// weigh sets the impacts of a replica's problem that has its advice and its numbers.
func (a *adviser) weigh(problem *Remedy, r *planned.Replica) {
	problem.IfStarted = problem.impactByItself() // again, because the plan has corrected its numbers
	gone := impact.Impact{Outcome: impact.KeepsAll}
	switch {
	case problem.Action == advice.ToStart && !problem.Harmless:
		problem.IfStarted = impact.Impact{Outcome: impact.Fetches}
	case problem.Action == advice.ToStart, problem.Partition != "" && problem.discardsFiles():
	case problem.concernsRecords():
		gone = a.goneAfterRepair(problem, r.Partition)
		if problem.IfStarted.Outcome == impact.MayLose {
			problem.IfStarted = problem.lossIfStarted(r, gone)
		}
	}
	problem.AfterRepair = impact.Impact{Outcome: problem.outcomeOfAdvice()}
	if gone.Outcome == impact.Loses {
		problem.AfterRepair = gone
	}
}

// goneAfterRepair returns the records that no repair brings back. Its outcome is KeepsAll if none are known to be gone.
func (a *adviser) goneAfterRepair(problem *Remedy, p *planned.Partition) impact.Impact {
	lost := a.lost[p]
	if problem.WaitsFor == nil {
		lost = a.givenUp[p]
	}
	lost = problem.withoutSnapshot(p.Seen, lost)
	hasUnknownOffsets := problem.WaitsFor != nil && problem.Code == finding.RecordsMissing && problem.Records < 0
	switch {
	case !problem.lossIsSettled():
	case hasUnknownOffsets:
		return impact.Impact{Outcome: impact.Loses, Bounds: facts.Bounds{MayBeMore: true}}
	case len(lost) > 0:
		return ImpactOfLoss(p, lost)
	}
	return impact.Impact{Outcome: impact.KeepsAll}
}

// ImpactOfLoss describes offsets that a repair gives up. p is nil if only the journal of an interrupted repair has them.
func ImpactOfLoss(p *planned.Partition, lost offsets.Spans) impact.Impact {
	if p == nil {
		return lossImpact(impact.Loses, survey.LossOfOffsets("", lost))
	}
	loss := p.Seen.LossOf(lost)
	i := lossImpact(impact.Loses, loss)
	i.ReusesOffsets = isAtEnd(p.Seen, loss) && !marksLostEnd(p, loss.Offsets)
	return i
}

func lossImpact(outcome impact.Outcome, loss survey.Loss) impact.Impact {
	at := loss.Offsets
	if at == nil && loss.UnknownFrom != nil { // any count is from the header of a damaged batch
		at = offsets.Spans{{First: *loss.UnknownFrom, Last: -1}}
		if loss.Records > 0 {
			at[0].Last = at[0].First + loss.Records - 1
		}
	}
	return impact.Of(outcome, loss.RecordCount, at)
}

func isAtEnd(p *survey.Partition, loss survey.Loss) bool {
	return loss.UnknownFrom != nil || loss.Offsets.End() > intactEnd(p)
}

// intactEnd returns the offset after the last batch that any copy has intact.
func intactEnd(p *survey.Partition) (end int64) {
	for _, r := range p.Replicas {
		end = max(end, r.IntactEnd())
	}
	return end
}

// marksLostEnd reports whether the repaired log continues after some offsets that are lost at its end, so that new records
// don't get them. The old message formats have no empty batch that could mark them.
func marksLostEnd(p *planned.Partition, lost offsets.Spans) bool {
	wasCompared := len(p.Replicas) > 0 && p.Replicas[0].Log != nil
	return wasCompared && len(p.Terms().Epochs) > 0 && lost.End() > intactEnd(p.Seen)
}

// lossIfStarted returns what consumers miss if the broker starts with a replica as it is. gone is the part that no repair
// brings back. If startup costs no more than that, both have the same figure.
func (problem *Remedy) lossIfStarted(r *planned.Replica, gone impact.Impact) impact.Impact {
	lacked := problem.lackedAfterStartup(r)
	shortensLog := problem.Lost || problem.TruncatedAtStartup
	var i impact.Impact
	switch isGone := gone.Outcome == impact.Loses; {
	case isGone && (lacked.Records <= gone.Records || !shortensLog):
		i = gone
	case problem.EmptiesOtherReplicas():
		i = lossImpact(impact.Loses, lacked)
		i.MayBeMore = true
	case !shortensLog && problem.onlyHidesRecords(r):
		i = lossImpact(impact.Unreadable, lacked)
	case !shortensLog, problem.mayGetRecordsElsewhere(r):
		i = lossImpact(impact.MayLose, lacked)
	default:
		i = lossImpact(impact.Loses, lacked)
	}
	if i.Outcome == impact.MayLose && problem.Absent() { // a checkpoint may be older than the last records
		i.MayBeMore = true
	}
	i.BlocksConsumers = problem.Code.Class() == finding.BrokenBytes && !shortensLog
	i.ReusesOffsets = shortensLog && !problem.CausesEarlyExpiry() && problem.leavesLogTooShort(lacked)
	return i
}

// onlyHidesRecords reports whether a repair is known to bring back what consumers can't get until then. A gap in one of several
// replicas doesn't count, because consumers never see it if another one leads, and it can spread to the others if not.
func (problem *Remedy) onlyHidesRecords(r *planned.Replica) bool {
	class := problem.Code.Class()
	mayBecomeLoss := class != finding.BrokenBytes && problem.mayGetRecordsElsewhere(r)
	return class.HarmsLog() && problem.lossIsSettled() && !problem.Tiered && !mayBecomeLoss
}

// leavesLogTooShort is false if startup only truncates a closed segment, and keeps the later ones.
func (problem *Remedy) leavesLogTooShort(lacked survey.Loss) bool {
	prediction := problem.Replica.Prediction
	return prediction == nil || lacked.Offsets == nil || lacked.Offsets.End() > prediction.LogEnd
}

// mayGetRecordsElsewhere reports whether the loss of this replica needn't be one of the partition, or may not happen.
func (problem *Remedy) mayGetRecordsElsewhere(r *planned.Replica) bool {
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

// lackedAfterStartup adds what startup removes from a replica to what it lacks already. For example, a deleted segment had
// the offsets 10 to 18, and startup truncates the 10 records from offset 40 on. That makes 19 records.
func (problem *Remedy) lackedAfterStartup(r *planned.Replica) survey.Loss {
	own := survey.Loss{RecordCount: problem.Affected(), Offsets: offsets.Union(problem.offsets()...)}
	own.Records = max(0, own.Records)
	if r.Partition.Seen.Name.IsMetadata() { // the problem leaves out what a snapshot covers
		return own
	}
	before := r.Partition.Seen.LossIn(r.Seen)
	truncatesDamage := problem.TruncatedAtStartup && problem.Code != finding.RecordsMissing
	removesRecords := problem.CountsStartupLoss() || truncatesDamage
	switch {
	case !removesRecords && before.Records > 0:
		return before
	case !removesRecords && problem.Code.Class() == finding.BrokenBytes:
		// Its Records include those that a later recovery would delete.
		own.Offsets = offsets.Between(problem.Finding.Offset, max(problem.Finding.Offset, problem.Finding.LastOffset)+1)
		own.Records = min(own.Records, own.Offsets.Count())
		return own
	case !removesRecords:
		return own
	}
	// The problem doesn't count the records of a batch that can't be read to its end.
	alreadyLacked := before.Offsets.Intersect(own.Offsets).Count()
	all := survey.Loss{Offsets: own.Offsets.Plus(before.Offsets)}
	all.Records = max(own.Records, problem.intactRemoved()+alreadyLacked) + before.Records - alreadyLacked
	all.Records = min(all.Records, cmp.Or(all.Offsets.Count(), all.Records))
	all.MayBeFewer = own.MayBeFewer || before.MayBeFewer && all.Records > own.Records
	all.MayBeMore = before.MayBeMore || own.MayBeMore && all.Records < all.Offsets.Count()
	return all
}

// intactRemoved counts the intact records that startup truncates along with damaged bytes, or leaves past the log end.
func (problem *Remedy) intactRemoved() int64 {
	switch prediction := problem.Replica.Prediction; {
	case prediction == nil, problem.CausesEarlyExpiry():
		return 0
	case problem.TruncatedAtStartup:
		return prediction.Lost.IntactRecords
	default:
		return prediction.PastEnd.IntactRecords
	}
}

// impactOfCutEnd describes the unreadable end that startup cuts off a replica. No file proves that a producer got an
// acknowledgement for it, or the plan wouldn't leave it to startup.
func impactOfCutEnd(r *planned.Replica) impact.Impact {
	p, prediction := r.Partition.Seen, r.Seen.CheckResult.Prediction
	if p.RunningLeader >= 0 || intactEnd(p) > prediction.LogEnd {
		return impact.Impact{Outcome: impact.Fetches}
	}
	cut := survey.Loss{UnknownFrom: new(prediction.LogEnd)}
	cut.MayBeMore = true
	i := lossImpact(impact.CutsEnd, cut)
	i.ReusesOffsets = true
	return i
}
