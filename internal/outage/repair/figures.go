package repair

// This file works out the two figures of each partition. Package survey counts the records. What is decided here is which of them
// the repair gives up, and which replica stands for the partition.

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Figures count the records of a partition that existed above its log start offset, and that consumers can't get.
type Figures struct {
	Partition string
	// IfStarted is about a startup with the files as they are. It includes whatever is lost AfterRepair, whose outcome is
	// KeepsAll if nothing is known to be.
	IfStarted, AfterRepair impact.Impact
	// Avoidable counts the records that startup removes although they are intact, or can be corrected.
	Avoidable facts.RecordCount
	// Cause is the problem that explains IfStarted best. It is nil if only the repair has found the loss.
	Cause *Remedy
	// Reach says up to which offset records may be missing.
	Reach Reach
}

// FiguresOf returns the figures of the partitions in which some problems concern records. givenUp are the losses of the repair,
// which may have read more than the check of those problems.
func FiguresOf(problems []*Remedy, givenUp []*planned.Loss) []Figures {
	var ledgers []*ledger
	byName := make(map[string]*ledger)
	ledgerOf := func(name string) *ledger {
		if byName[name] == nil {
			byName[name] = &ledger{name: name}
			ledgers = append(ledgers, byName[name])
		}
		return byName[name]
	}
	for _, problem := range problems {
		if problem.countsInFigures() {
			ledgerOf(problem.Partition).addProblem(problem)
		}
	}
	for _, loss := range givenUp {
		ledgerOf(loss.Partition).addGivenUp(loss)
	}
	all := make([]Figures, len(ledgers))
	for i, l := range ledgers {
		all[i] = l.figures()
	}
	return all
}

// countsInFigures is false if the broker fetches the records by itself, and for files that it discards as a whole.
func (problem *Remedy) countsInFigures() bool {
	return problem.replica != nil && problem.concernsRecords() && problem.Action != advice.ToStart && !problem.discardsFiles()
}

// ledger collects what is known about the losses of one partition.
type ledger struct {
	name      string
	partition *planned.Partition // nil if only the journal of an interrupted repair has the offsets
	problems  []*Remedy
	// gone are the offsets that no repair brings back. hasUnknownOffsets means that no file shows all of them.
	gone              offsets.Spans
	hasUnknownOffsets bool
	// isOpen means that a decision or another broker can still change what is gone.
	isOpen bool
}

func (l *ledger) addProblem(problem *Remedy) {
	l.partition = problem.replica.Partition
	l.problems = append(l.problems, problem)
	switch {
	case !problem.lossIsSettled():
		l.isOpen = true
	case problem.WaitsFor != nil: // the plan only gives them up once the operator has accepted that
		l.gone = append(l.gone, problem.inNoCopy...)
		l.hasUnknownOffsets = l.hasUnknownOffsets || problem.hasUnknownOffsets()
	}
}

func (l *ledger) addGivenUp(loss *planned.Loss) {
	l.partition = cmp.Or(loss.Of, l.partition)
	l.gone = append(l.gone, loss.Span)
}

func (l *ledger) figures() Figures {
	gone := l.countGone()
	f := Figures{Partition: l.name, AfterRepair: l.afterRepair(gone)}
	f.IfStarted = f.AfterRepair
	f.Reach = l.reachOfGone(gone, f.AfterRepair)
	for _, problem := range l.problems {
		if problem.Finding.Internal.UnreadLog == "" {
			lacked := problem.lackedAfterStartup(gone)
			f.include(problem, lacked)
			f.Reach.IfStarted = max(f.Reach.IfStarted, problem.reachOfStartup(lacked.Loss))
		}
	}
	f.IfStarted.MayBeMore = f.IfStarted.MayBeMore || f.AfterRepair.MayBeMore
	if f.IfStarted.Records == f.AfterRepair.Records { // they are the same records
		f.IfStarted.MayBeFewer = f.IfStarted.MayBeFewer || f.AfterRepair.MayBeFewer
	}
	return f
}

// include takes account of one more problem. Any replica may become the leader, so the one that lacks most counts.
func (f *Figures) include(problem *Remedy, lacked survey.StartupLoss) {
	ifStarted := problem.impactOfStartup(lacked, f.AfterRepair)
	switch {
	case f.Cause == nil, ifStarted.Records > f.IfStarted.Records:
		f.IfStarted = ifStarted
		f.Avoidable = lacked.Avoidable
		f.Cause = problem
	case ifStarted.Records == f.IfStarted.Records:
		f.IfStarted = impact.Worse(f.IfStarted, ifStarted)
		if compareCauses(problem, f.Cause) < 0 {
			f.Cause = problem
		}
	}
}

// compareCauses puts the problem first that explains a loss better. That is one at which startup removes records, unless it is an
// index. For example, the .index of a log that was cut short hides its intact records too, but the cut is to blame.
func compareCauses(a, b *Remedy) int {
	return cmp.Or(
		order.TrueFirst(a.Code.Area() != finding.AreaIndex, b.Code.Area() != finding.AreaIndex),
		order.TrueFirst(a.CountsStartupLoss(), b.CountsStartupLoss()))
}

func (l *ledger) countGone() survey.Loss {
	if l.partition == nil {
		return survey.LossOfOffsets(l.name, l.gone)
	}
	gone := l.partition.Seen.LossOf(l.gone)
	gone.MayBeMore = gone.MayBeMore || l.hasUnknownOffsets
	return gone
}

func (l *ledger) afterRepair(gone survey.Loss) impact.Impact {
	p := l.partition
	switch {
	case l.gone != nil || l.hasUnknownOffsets:
		i := lossImpact(impact.Loses, gone)
		i.ReusesOffsets = p != nil && isAtEnd(p.Seen, gone) && !marksLostEnd(p, gone.Offsets)
		return i
	case p.Seen.EndIsTorn() && !l.isOpen:
		return impactOfTornEnd(p.Seen.IntactEnd())
	}
	return impact.Impact{Outcome: impact.KeepsAll}
}

// impactOfTornEnd describes the unreadable bytes from an offset on. No file proves that a producer got an acknowledgement for them.
func impactOfTornEnd(from int64) impact.Impact {
	torn := survey.Loss{UnknownFrom: &from, MayBeMore: true}
	i := lossImpact(impact.CutsEnd, torn)
	i.ReusesOffsets = true
	return i
}

func lossImpact(outcome impact.Outcome, loss survey.Loss) impact.Impact {
	at := loss.Extent()
	if at == nil && loss.UnknownFrom != nil {
		at = offsets.Spans{{First: *loss.UnknownFrom, Last: -1}}
	}
	return impact.Of(outcome, loss.RecordCount, at)
}

func isAtEnd(p *survey.Partition, loss survey.Loss) bool {
	return loss.UnknownFrom != nil || loss.Offsets.End() > p.IntactEnd()
}

// marksLostEnd reports whether the repaired log continues after some offsets that are lost at its end, so that new records
// don't get them.
func marksLostEnd(p *planned.Partition, lost offsets.Spans) bool {
	wasCompared := len(p.Replicas) > 0 && p.Replicas[0].Log != nil
	return wasCompared && p.Terms().MarksLostEnd() && lost.End() > p.Seen.IntactEnd()
}
