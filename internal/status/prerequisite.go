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
	beginsOutsideRepair := s.Question == nil && !s.Next.Repairs()
	if worst < 0 || !beginsOutsideRepair {
		return advice.Step{}
	}
	p := s.Problems[worst]
	// The plan asks nothing about a problem that its steps remove along the way, such as a missing log dir that it fills.
	isLeftOpen := slices.Contains(s.openDecisions, p.WaitsFor)
	beginsWithMetadata := restoresMetadata(p) && isSameAction(s.Next, p.WaitsFor.Recommended)
	if isLeftOpen && (explainsOthers(p) || beginsWithMetadata) {
		return s.Next.WithRecheck()
	}
	return advice.Step{}
}
