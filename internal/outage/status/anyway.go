package status

// The reason for "no" says what startup would do, but the reason for "not yet" only names what is wrong. This file says
// what happens if the operator starts the broker in spite of that.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// Outcome is the worst that follows from a startup which is known to succeed.
type Outcome string

// The outcomes, the mildest first.
const (
	UnknownOutcome Outcome = ""
	IndexesRebuilt Outcome = "indexes-rebuilt" // startup recovers the segments whose indexes are wrong
	ProblemsRemain Outcome = "problems-remain" // every log is complete, but other files or its content stay wrong
	ShortLeader    Outcome = "short-leader"    // a replica that lacks records may be elected
	WritesRefused  Outcome = "writes-refused"  // a partition takes no new records
	RecordsAtRisk  Outcome = "records-at-risk" // a log is damaged or incomplete
)

// outcomeOfStartingAnyway is only known if no objection leaves open whether the broker starts.
func (s *Report) outcomeOfStartingAnyway() Outcome {
	if s.Start != facts.Later || s.BrokerRunning || s.OnlyCopies() {
		return UnknownOutcome
	}
	found := make(map[Outcome]bool)
	for _, o := range s.allObjections {
		found[o.outcome()] = true
	}
	for _, outcome := range []Outcome{UnknownOutcome, RecordsAtRisk, WritesRefused, ShortLeader, ProblemsRemain, IndexesRebuilt} {
		if found[outcome] {
			return outcome
		}
	}
	return ProblemsRemain
}

func (o *objection) outcome() Outcome {
	switch {
	case o.unloadable != nil: // a coordinator only loads its partition after startup
		return ProblemsRemain
	case o.problem != nil:
		return outcomeOf(o.problem)
	case o.Precondition == finding.NeedsNoShortLeader:
		return ShortLeader
	}
	return UnknownOutcome
}

// outcomeOf relies on the simulation of startup, which only covers how a broker loads the logs of its partitions.
func outcomeOf(p *repair.Remedy) Outcome {
	isSimulated := p.Replica != nil && !p.Replica.Name.IsMetadata() && p.Finding.Internal.UnreadLog == ""
	if !isSimulated || isDeletion(p) { // the reason for a deletion says what startup does
		return UnknownOutcome
	}
	harm, _ := p.WorstHarm()
	switch class := p.Code.Class(); {
	case p.Finding.Detail.BeforeLogStart && !slices.ContainsFunc(p.Replica.Findings, mayReachConsumers):
		if slices.ContainsFunc(p.Replica.Findings, refusesWrites) {
			return WritesRefused
		}
		return ProblemsRemain
	case class.HarmsLog(), class == finding.BadContent, p.Code == finding.SegmentRenamed:
		return RecordsAtRisk
	case class == finding.Lagging:
		return ShortLeader
	case class == finding.Derived && harm == finding.RecoveryAtStartup:
		return IndexesRebuilt
	case class == finding.Derived:
		return ProblemsRemain
	}
	return UnknownOutcome
}

func mayReachConsumers(f *finding.Finding) bool {
	return finding.IsProblem(f) && !f.Detail.BeforeLogStart
}

func refusesWrites(f *finding.Finding) bool { return f.Does(finding.WritesRefused) }
