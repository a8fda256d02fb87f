package status

// A replica's problem is its worst fault, but the repair may correct that one completely, and give up the records of
// another. This file finds that other fault, so that the list of problems blames the right one for a loss.

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// problemObjects describes a problem, followed by the fault that causes the loss of its partition if that is another one.
func (s *Report) problemObjects(names Names, p *repair.Remedy, loss survey.Loss, commands Commands) []ProblemObject {
	own := s.problemObject(names, p, commands)
	cause := otherCause(p, loss)
	if cause == nil {
		return []ProblemObject{own}
	}
	// The plan's remedy is for the whole replica, and what it says about lost records belongs to the cause.
	ofCause := *p
	ofCause.Problem = *p.Replica.NewProblem(cause)
	ofCause.Records = cmp.Or(loss.Records, -1)
	ofCause.Bounds = loss.Bounds
	ofCause.AtStake = nil
	ofCause.Ranges, ofCause.Repaired = nil, nil
	second := s.problemObject(names, &ofCause, commands)
	own.AtStake = nil
	own.Bounds = p.Bounds
	if !p.CountsStartupLoss() {
		own.Records = number(names, p.Finding.Records())
		own.FirstOffset = number(names, p.Finding.Offset)
		own.LastOffset = number(names, p.Finding.LastOffset)
		own.Ranges = nil
	} else if p.Repaired != nil { // those are the offsets of the cause
		own.Ranges = offsets.Spans{offsetsOf(p.Finding)}
	}
	if own.ToDo != "" {
		own.ToDo = "repair it, which loses no records here"
	}
	return []ProblemObject{own, second}
}

// otherCause returns the fault at the lost offsets, if the problem's own faults are known to be elsewhere. Otherwise it
// returns nil.
func otherCause(p *repair.Remedy, loss survey.Loss) (cause *finding.Finding) {
	if p.Replica == nil || !p.Code.Class().HarmsLog() {
		return nil
	}
	isElsewhere := false
	for _, f := range p.Replica.Findings {
		switch {
		case f.Severity == finding.Info || !f.Code.Class().HarmsLog():
		case f.Code == p.Code && (f.Offset < 0 || isAtLoss(f, loss)):
			return nil
		case f.Code == p.Code:
			isElsewhere = true
		// Missing records only name the effect, so a damaged batch at the same offsets is the better cause.
		case isAtLoss(f, loss) && (cause == nil || cause.Code == finding.RecordsMissing):
			cause = f
		}
	}
	if !isElsewhere {
		return nil
	}
	return cause
}

// isAtLoss reports whether a finding is known to be about some of the lost offsets.
func isAtLoss(f *finding.Finding, l survey.Loss) bool {
	if f.Offset < 0 {
		return false
	}
	span := offsetsOf(f)
	reachesUnknownEnd := l.UnknownFrom != nil && span.Last >= *l.UnknownFrom
	return l.Offsets.Touches(span) || reachesUnknownEnd
}

func offsetsOf(f *finding.Finding) offsets.Span {
	return offsets.Span{First: f.Offset, Last: max(f.Offset, f.LastOffset)}
}
