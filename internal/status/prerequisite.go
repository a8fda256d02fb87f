package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
)

// OfPlan returns the status of the log dirs for which a plan was made. It has no Costs.
func OfPlan(plan *repair.Plan) *Report { return newReport(plan, plan.Store()) }

// Prerequisite returns the next step if that must be taken outside of a repair, and before it. An example is to correct
// meta.properties by hand. Otherwise it returns the zero Step.
func (s *Report) Prerequisite() advice.Step {
	worst := slices.IndexFunc(s.Problems, func(p *repair.Remedy) bool { return p.Action != advice.ToStart })
	if worst < 0 || !slices.Contains(s.openDecisions, s.Problems[worst].WaitsFor) || s.Question != nil || s.Next.Repairs() {
		return advice.Step{}
	}
	if p := s.Problems[worst]; explainsOthers(p) || restoresMetadata(p) && isSameAction(s.Next, p.WaitsFor.Recommended) {
		return s.Next.WithRecheck()
	}
	return advice.Step{}
}
