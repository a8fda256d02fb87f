package repair

// This file has what a plan adds after a power cut. Package crash describes that event.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// deepeningForTransactions returns the partitions that a quick check should read in depth after all, or nil. Only their batches
// show whether the repair has to ask about a transaction at a lost end. Large logs are left to the repair, unless that
// has no other step, and so might change nothing.
func (plan *Plan) deepeningForTransactions() *facts.Deepening {
	deepening := plan.cluster.Report.Deepening()
	var size int64
	for _, p := range plan.partitions {
		if !hasUnreadQuestion(p) {
			continue
		}
		deepening.Add(p.Seen.Name, offsetsToPlanFrom(p))
		for _, r := range p.Seen.Local() {
			size += r.CheckResult.StoredSize()
		}
	}
	isCertain := func(s *planned.Step) bool { return s.Of == nil || s.Of.Where(mayAskAboutTransaction) == nil }
	mayChangeNothing := len(plan.Steps) > 0 && !slices.ContainsFunc(plan.Steps, isCertain)
	worthReading := size <= facts.FullUpTo || mayChangeNothing
	if size == 0 || !worthReading {
		return nil
	}
	return deepening
}

func mayAskAboutTransaction(r *planned.Replica) bool {
	asksIfOnlyBroker := r.Partition.Pending != nil && r.Partition.Pending.IfOnlyBroker != nil
	mayGiveUpEnd := r.Rewritten || asksIfOnlyBroker
	lacksEnd := r.Seen.LostEnd() || r.Seen.TailDamaged && r.Seen.CheckResult != nil
	isOpenAtEnd := lacksEnd && r.Seen.CheckResult.HasOpenTransaction()
	return mayGiveUpEnd && (isOpenAtEnd || r.Seen.Abandoned() != nil) || mayHaveLostMarker(r)
}

// mayHaveLostMarker reports whether the operator is asked to accept a loss in a log with transactions. A quick check doesn't replay
// such a log unless startup does, so it can't tell whether one is open at the loss.
func mayHaveLostMarker(r *planned.Replica) bool {
	if pending := r.Partition.Pending; pending == nil || pending.Kind != decision.Lost || r.Seen.CheckResult == nil {
		return false
	}
	hasTransactions, _ := r.Seen.CheckResult.ShowsTransactions(r.Seen.Missing)
	return hasTransactions
}

// hasUnreadQuestion reports whether a closer look at the partition may lead to a question about a transaction.
func hasUnreadQuestion(p *planned.Partition) bool {
	return !p.Seen.InDepth() && p.Where(mayAskAboutTransaction) != nil
}

// canBeSelected reports whether --topic and --partition can name a partition.
func canBeSelected(p *planned.Partition) bool { return !p.Seen.Name.IsMetadata() }

// CatchesUpAfterPowerCut reports whether the steps copy records between replicas that have all lost power.
func (plan *Plan) CatchesUpAfterPowerCut() bool {
	return slices.ContainsFunc(plan.Steps, func(s *planned.Step) bool { return s.Restored > 0 && s.Of.Seen.AllLostPower() })
}

// UnevenEnds counts the partitions whose brokers may all have crashed, and in which the plan leaves an electable replica
// shorter than another. That is harmless after kill -9. After a power cut that no file proves, it may cost acknowledged records.
func (plan *Plan) UnevenEnds() (partitions int) {
	for _, p := range plan.partitions {
		if p.Pending == nil && p.Seen.AllMayHaveCrashed() && slices.ContainsFunc(p.Local(), staysShorter) {
			partitions++
		}
	}
	return partitions
}

func staysShorter(r *planned.Replica) bool {
	goesFurther := func(other *survey.Replica) bool {
		return min(other.IntactEnd(), other.DivergesAt, other.UnconfirmedFrom) > r.Log.Target.End
	}
	return r.Seen.MayLead() && !r.Refetched && slices.ContainsFunc(r.Partition.Seen.Replicas, goesFurther)
}
