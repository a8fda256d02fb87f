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
		costs = append(costs, "gives up records that none of the given copies has intact: "+plan.lossText())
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
	line := fmt.Sprintf("in %s, %s", name, first)
	if others > 0 {
		line += ", and records in " + text.Count(others, "more partition")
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
	return damagedRecords{
		reported:       problem.Records,
		lostEverywhere: p.Verdict.Lost.Count(),
		hasHolder:      problem.Holder >= 0,
		leaderRuns:     p.RunningLeader >= 0,
		startupLoses:   problem.Lost,
		assigned:       len(p.Assigned),
		copies:         len(p.replicas),
		endUnknown:     p.Verdict.TailLost,
		partlyRead:     !p.InFull(),
	}.atStake()
}

// damagedRecords is what is known about the extent of the damage in one replica.
type damagedRecords struct {
	// reported is the replica's own count. lostEverywhere counts the offsets that no copy has.
	reported, lostEverywhere int64
	// hasHolder means that the advice takes the records from another broker.
	hasHolder, leaderRuns bool
	startupLoses          bool
	// assigned counts the partition's brokers, 0 if unknown. copies counts the compared copies.
	assigned, copies       int
	endUnknown, partlyRead bool
}

func (d damagedRecords) atStake() *int64 {
	onlyReplica := d.assigned <= 1 && d.copies == 1
	switch lost := d.lostEverywhere; {
	case d.hasHolder && (lost == 0 || d.leaderRuns):
		return new(int64(0))
	case d.startupLoses && onlyReplica, lost == 0, lost >= d.reported, d.endUnknown, d.partlyRead:
		return nil
	default:
		return &lost
	}
}
