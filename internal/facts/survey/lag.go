package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
)

// leftISRCleanly reports whether a replica that lags has left the in-sync replicas in good order.
// With ZooKeeper only those can be elected, and the last broker to stop cleanly is one of them.
func (p *Partition) leftISRCleanly(r *Replica) bool {
	stoppedCleanly := func(o *Replica) bool { return o.Dir != nil && o.Dir.Clean && !o.Absent() }
	finished := func(o *Replica) bool { return stoppedCleanly(o) && p.Verdict.Behind(&o.Copy) == nil }
	return !p.MayElectUncleanly() && stoppedCleanly(r) && slices.ContainsFunc(p.Replicas, finished)
}

// wasCompared reports whether the partition is one of a topic, and has a verdict.
func (p *Partition) wasCompared() bool {
	return p.Verdict != nil && p.Err == nil && !p.Name.IsMetadata()
}

// reportLag counts the replicas whose election would cost records, and finds an order of
// starts that avoids it.
func (c *Cluster) reportLag() {
	var risky []*Partition
	for _, p := range c.Partitions {
		if !p.wasCompared() {
			continue
		}
		lagging := p.Where(p.Risks)
		if c.Report.Lagging += len(lagging); len(lagging) > 0 {
			risky = append(risky, p)
		}
		for _, r := range lagging {
			if r.Dir == nil { // a replica in a digest has no problem in this report
				c.Report.LeaveOpen(finding.NeedsNoShortLeader, p.RiskText(r))
			}
		}
	}
	c.Report.StartOrder, c.Report.StartTogether = c.startOrder(risky)
}
