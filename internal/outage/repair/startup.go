package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// StartupRepair is a replica that needs no step, because the next startup removes or ignores its fault.
type StartupRepair struct {
	Path, Partition string
	Replica         *facts.Replica
	Impact          impact.Impact
}

// StartupRepairs returns the replicas that LeftToStartup counts.
func (plan *Plan) StartupRepairs() (all []StartupRepair) {
	for _, p := range plan.partitions {
		for _, r := range p.Where((*planned.Replica).IsRepairedByStartup) {
			checked := r.Seen.CheckResult
			if checked == nil {
				continue
			}
			repair := StartupRepair{Path: r.Seen.Path, Partition: checked.DirName(), Replica: checked}
			switch {
			case r.EndIsCutAtStartup() && p.Seen.ContinuesPast(checked.Prediction.LogEnd):
				repair.Impact.Outcome = impact.Fetches
			case r.EndIsCutAtStartup():
				repair.Impact = impactOfTornEnd(checked.Prediction.LogEnd)
			case slices.ContainsFunc(checked.Problems(), (*facts.Problem).IsIgnoredByStartup):
				repair.Impact.Outcome = impact.MisleadsNobody
			default:
				repair.Impact.Outcome = impact.Fixed
			}
			all = append(all, repair)
		}
	}
	return all
}
