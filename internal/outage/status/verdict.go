package status

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// State is the state of the data.
type State string

// The states.
const (
	Damaged   State = "damaged"
	Healthy   State = "sound"     // everything was read and is intact
	Unchecked State = "unchecked" // everything that was read is intact
)

// decide makes the verdict. The answer is only yes if every precondition has evidence and no objection.
// planObjections come from the repair plan, and are added to those from the report's own problems.
func (s *Report) decide(planObjections []repair.Objection) {
	slices.SortStableFunc(s.Problems, func(a, b *repair.Remedy) int { return facts.Compare(&a.Problem, &b.Problem) })
	s.State = s.state()
	objections := s.objections(planObjections)
	evidence := make([]grounds, len(preconditions))
	for i, entry := range preconditions {
		// entry.show looks for the evidence in the report.
		evidence[i] = s.groundsFor(entry.show)
		if !evidence[i].enough {
			objections = append(objections, leavesOpen(entry.name, evidence[i].text))
		}
	}
	// A deletion is usually intended, so any other objection should be given as the reason first.
	if s.onlyDeletionsRemain() {
		slices.SortStableFunc(objections, func(a, b *objection) int { return order.TrueFirst(!a.isAboutDeletion(), !b.isAboutDeletion()) })
	}
	for i, entry := range preconditions {
		s.Preconditions = append(s.Preconditions, weigh(entry.name, evidence[i], objections))
	}
	s.Start = verdictOf(s.Preconditions)
	s.allObjections = objections
	s.mainObjection = strongest(objections)
	if s.mainObjection != nil {
		s.Reason = s.mainObjection.Reason
	}
}

// onlyDeletionsRemain reports whether each problem is a deletion, or is repaired by startup (ToStart).
func (s *Report) onlyDeletionsRemain() bool {
	isOther := func(p *repair.Remedy) bool { return !isDeletion(p) && p.Action != advice.ToStart }
	return !slices.ContainsFunc(s.Problems, isOther)
}

func (s *Report) state() State {
	switch {
	case slices.ContainsFunc(s.Problems, provesDamage):
		return Damaged
	case s.Full():
		return Healthy
	}
	return Unchecked
}

// provesDamage reports whether a problem is an error in files that kafsck could read. A problem only has the worst
// finding of its replica, so if that one is about an unreadable log, the other findings decide.
func provesDamage(p *repair.Remedy) bool {
	if p.Finding.Internal.UnreadLog == "" {
		return p.Severity == finding.Error
	}
	return slices.ContainsFunc(p.Replica.Findings, func(f *finding.Finding) bool {
		return f.Severity == finding.Error && !finding.OnlyUnchecked(f)
	})
}

// weigh returns the state of one precondition. If its evidence is missing, the caller must have added that to
// the objections.
func weigh(name finding.Precondition, grounds grounds, objections []*objection) Precondition {
	ofOthers := func(o *objection) bool { return o.Precondition != name }
	against := strongest(slices.DeleteFunc(slices.Clone(objections), ofOthers))
	switch {
	case against == nil:
		return Precondition{Name: name, Standing: Shown, Reason: grounds.text}
	case against.Refutes:
		return Precondition{Name: name, Standing: Refuted, Reason: against.Reason, strongestObjection: against}
	}
	return Precondition{Name: name, Reason: against.Reason, strongestObjection: against}
}

// strongest returns the first objection that refutes, or else the first, or nil.
func strongest(objections []*objection) *objection {
	if i := slices.IndexFunc(objections, func(o *objection) bool { return o.Refutes }); i >= 0 {
		return objections[i]
	}
	return cmp.Or(objections...)
}

func verdictOf(weighed []Precondition) facts.When {
	shown := 0
	for _, precondition := range weighed {
		switch precondition.Standing {
		case Refuted:
			return facts.No
		case Shown:
			shown++
		}
	}
	if shown < len(preconditions) {
		return facts.Later
	}
	return facts.Yes
}

// Failing reports whether there is an error, the broker may lack access to a file, or replicas differ. A difference counts
// even if it is unknown which replica is wrong.
func (s *Report) Failing() bool {
	differs := func(p *repair.Remedy) bool { return p.Code == finding.ReplicaIncomplete }
	return s.State == Damaged || slices.ContainsFunc(s.Problems, differs) ||
		slices.ContainsFunc(s.Problems, func(p *repair.Remedy) bool { return deniesAccess(*p.Finding) }) ||
		slices.ContainsFunc(s.Unverified, deniesAccess)
}

// deniesAccess reports whether the broker's user can't use a file, regardless of that user's groups.
func deniesAccess(f finding.Finding) bool {
	return f.Code == finding.OwnerMismatch && f.Detail.Group == nil
}
