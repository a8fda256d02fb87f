package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/statefile/described"
)

// lastRunOf returns what shows whether a log dir has the files with which its broker last ran.
//
// A clean shutdown flushes every log, so its marker proves that the files were complete at that moment. It doesn't
// prove that the broker hasn't run since, because a snapshot of a stopped broker has the marker too.
func (c *Cluster) lastRunOf(d *facts.LogDir) facts.LastRun {
	if known, ok := c.lastRuns[d]; ok {
		return known
	}
	if c.lastRuns == nil {
		c.lastRuns = make(map[*facts.LogDir]facts.LastRun)
	}
	switch {
	case !d.Evidence.CleanShutdown:
		c.lastRuns[d] = facts.Crashed
	case ranSince(d.Evidence.NodeID(), c.Store.BrokerMetadata(d.Evidence.Listing), d.Evidence.Cluster, c.Leaders):
		c.lastRuns[d] = facts.RanSince
	default:
		c.lastRuns[d] = facts.ShutDownCleanly
	}
	return c.lastRuns[d]
}

// ranSince reports whether the cluster knows of a run of a broker that its own copy of the metadata log ends before.
// newest is the newest available copy. Each of the three sources may be nil.
func ranSince(node int32, own, newest *evidence.Cluster, leaders *described.Cluster) bool {
	if own == nil || !own.Current() || own.Brokers[node] == nil {
		return false
	}
	// A broker registers with a higher epoch at every startup.
	if newest != nil && newest.Brokers[node] != nil && newest.Brokers[node].Epoch > own.Brokers[node].Epoch {
		return true
	}
	if leaders == nil {
		return false
	}
	for name, topic := range leaders.Topics {
		for number, line := range topic.Partitions {
			if joinedSince(node, own, name, topic.ID, number, line) {
				return true
			}
		}
	}
	return false
}

// joinedSince reports whether a broker is eligible to lead a partition now, but wasn't when its metadata log ended.
// Only a running broker can join the ISR, and only members of the ISR become eligible leader replicas. For example, if
// the log ends with the ISR 1,3, and --leaders shows the ISR 2, then broker 2 has run after that end.
func joinedSince(node int32, own *evidence.Cluster, name string, id statefile.UUID, number int32, line *described.Partition) bool {
	eligibleNow := slices.Contains(slices.Concat(line.ISR, line.ELR, line.LastKnownELR), node)
	savedBeforeShutdown := line.Leader != described.NoLeader && line.InSync(node)
	if !eligibleNow || savedBeforeShutdown {
		return false
	}
	topic := own.Topic(name, id)
	if topic == nil || topic.Partitions[number] == nil {
		return true // the partition was created later, and its first ISR had only running brokers
	}
	return !slices.Contains(evidence.Election(topic.Partitions[number]).Eligible(), node)
}
