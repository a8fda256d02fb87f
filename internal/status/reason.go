package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
)

// reasonForNext returns the objection that the advice deals with, if that isn't the main one. For example, the main
// objection may be a damaged index, while the advice asks for the partition leaders because of a replica that no
// coordinator can load.
func (a adviser) reasonForNext() string {
	r := a.report
	if r.mainObjection == nil || r.Next.IsZero() || a.adviceDealsWith(r.mainObjection) {
		return ""
	}
	i := slices.IndexFunc(r.allObjections, a.adviceDealsWith)
	if i < 0 || r.allObjections[i].Reason == r.Reason {
		return ""
	}
	return r.allObjections[i].Reason
}

func (a adviser) adviceDealsWith(o *objection) bool {
	step := a.stepToResolve(o)
	if a.report.Question == nil {
		return isSameAction(step, a.report.Next)
	}
	ways := []advice.Step{step}
	if o.problem != nil && o.problem.WaitsFor != nil {
		if a.report.Question.Quorum != nil && o.problem.WaitsFor.AsksQuorum() {
			return true
		}
		ways = append(ways, o.problem.WaitsFor.Choices...)
	}
	return slices.ContainsFunc(ways, func(s advice.Step) bool { return s.InQuestion })
}

// isSameAction compares steps by their program and its first argument, such as "kafsck rebuild-index". The paths may
// differ, because the advice combines the steps for several problems.
func isSameAction(a, b advice.Step) bool {
	if len(a.Commands) == 0 || len(b.Commands) == 0 {
		return !a.IsZero() && a.Instruction == b.Instruction
	}
	action := func(c advice.Command) advice.Command { return c[:min(len(c), 2)] }
	return slices.Equal(action(a.Commands[0]), action(b.Commands[0]))
}
