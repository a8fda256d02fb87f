package repair

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/text"
)

// This file says what a problem and its repair cost, before anybody applies the plan.

// Costs returns what the steps give up or bring back, each as the rest of "The repair …".
func (plan *Plan) Costs() (costs []string) {
	if len(plan.Losses) > 0 {
		costs = append(costs, "gives up "+plan.lossText()+": no copy has them intact")
	}
	for _, s := range plan.Steps {
		if s.cost != "" {
			costs = append(costs, s.cost)
		}
	}
	return costs
}

// lossText names the losses of the first partition, and counts the other partitions.
func (plan *Plan) lossText() string {
	name := plan.Losses[0].Partition
	var first offsets.Spans
	others := 0
	for i, l := range plan.Losses {
		if l.Partition == name {
			first = append(first, l.Span)
		} else if l.Partition != plan.Losses[i-1].Partition {
			others++
		}
	}
	line := fmt.Sprintf("%s of %s", first, name)
	if others > 0 {
		line += ", and offsets of " + text.Count(others, "more partition")
	}
	return line
}

// atStake returns how many offsets of a damaged log no available copy has intact. The problem's
// Records is often far higher, because startup truncates everything after the damage, whereas the
// repair keeps those records or the leader has them. It returns nil if startup itself would lose
// more, or if the number is unknown.
func (p *partition) atStake(problem *Remedy) *int64 {
	if p.Verdict == nil || !problem.Code.Class().HarmsLog() {
		return nil
	}
	onlyReplica := len(p.Assigned) <= 1 && len(p.replicas) == 1
	switch lost := p.Verdict.Lost.Count(); {
	case problem.Holder >= 0 && (lost == 0 || p.RunningLeader >= 0):
		return new(int64(0))
	case problem.Lost && onlyReplica, lost == 0, lost >= problem.Records, p.Verdict.TailLost, !p.InFull():
		return nil
	default:
		return &lost
	}
}
