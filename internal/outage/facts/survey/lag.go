package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
)

// A replica can be intact and still lack committed records, because its broker stopped before the others.
// If Kafka elects it after a restart, the other replicas truncate their logs to match. This file counts
// such lagging replicas, and reports which brokers to start first to avoid that.

// leftISRCleanly reports whether a lagging replica is just the normal result of stopping brokers one by
// one: its broker shut down cleanly, and so did a broker that has every committed record. The lagging
// replica has then left the ISR, so only an unclean election could choose it. This matters with ZooKeeper,
// where no file of a broker shows the ISR.
func (p *Partition) leftISRCleanly(r *Replica) bool {
	stoppedCleanly := func(o *Replica) bool { return o.LogDir != nil && o.LogDir.Clean && !o.DirectoryMissing() }
	stoppedComplete := func(o *Replica) bool { return stoppedCleanly(o) && p.Verdict.CommittedPastEnd(&o.Copy) == nil }
	return !p.MayElectUncleanly() && stoppedCleanly(r) && slices.ContainsFunc(p.Replicas, stoppedComplete)
}

// wasCompared reports whether the partition's replicas were read and compared without an error. It is
// false for the KRaft metadata log, whose elections follow other rules.
func (p *Partition) wasCompared() bool {
	return p.Verdict != nil && p.Err == nil && !p.Name.IsMetadata()
}

// reportLag counts the replicas whose election would lose committed records, and adds a safe order for
// starting the brokers to the report.
func (c *Cluster) reportLag() {
	var risky []*Partition
	for _, p := range c.Partitions {
		if !p.wasCompared() {
			continue
		}
		lagging := p.Where(p.Risks)
		c.Report.Lagging += len(lagging)
		if len(lagging) > 0 {
			risky = append(risky, p)
		}
		for _, r := range lagging {
			// A replica on another machine has no entry of its own in the report. So record for the
			// whole report that "no leader lacks records", a precondition of startup, is unverified.
			if r.LogDir == nil {
				c.Report.MarkUnverified(finding.NeedsNoShortLeader, p.RiskText(r))
			}
		}
	}
	// The order is nil if none is safe or none is needed. Its first StartTogether brokers must start at the same time,
	// because they are also controllers, and the others follow one by one.
	c.Report.StartOrder, c.Report.StartTogether = c.startOrder(risky)
}
