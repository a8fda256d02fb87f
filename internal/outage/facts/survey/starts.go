package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file finds an order in which to start the stopped brokers, so that no lagging replica is elected. The
// first broker to come up may become the leader of its partitions, so it must have all their committed records.
// Once a partition has such a leader, its other replicas can start safely.

// startOrder returns the brokers to start first, so that each partition gets a leader with all
// its records. The result together says how many of them must start at the same time; the rest follow one
// by one. The order is nil if no order is safe. waiting has the partitions in which Kafka could elect a
// replica that lacks records.
func (c *Cluster) startOrder(waiting []*Partition) (order []int32, together int) {
	if len(waiting) == 0 {
		return nil, 0
	}
	order, ok := c.majority(waiting)
	if !ok {
		return nil, 0
	}
	together = max(1, len(order))
	for {
		// A partition stops waiting as soon as one of the started brokers has a replica of it.
		waiting = slices.DeleteFunc(waiting, func(p *Partition) bool { return p.onAny(order) })
		if len(waiting) == 0 {
			return order, together
		}
		nodes := brokersOf(waiting)
		i := slices.IndexFunc(nodes, func(node int32) bool { return c.mayStartFirst(node, waiting) })
		if i < 0 {
			return nil, 0
		}
		order = append(order, nodes[i])
	}
}

// majority returns the brokers that must run before any leader can be elected, because they are also
// controllers and the quorum needs them.
// ok is false if no safe set of them exists. If the voters or the metadata are unknown, none is required.
func (c *Cluster) majority(waiting []*Partition) (brokers []int32, ok bool) {
	// Take the voters and the metadata from the log dir of any local replica.
	files := waiting[0].Local()[0].LogDir.Evidence
	if len(files.Broker.Voters) == 0 || files.Cluster == nil {
		return nil, true
	}
	isBroker := func(node int32) bool { return files.Cluster.Brokers[node] != nil }
	return brokersForMajority(files.Broker.Voters, isBroker, func(node int32) bool { return c.mayStartFirst(node, waiting) })
}

// brokersForMajority returns the brokers that complete a majority of the voters. Of three nodes that
// are both broker and controller, one alone elects no leader. ok is false if every majority needs a
// broker that must not start yet.
func brokersForMajority(voters []int32, isBroker, mayStart func(node int32) bool) (brokers []int32, ok bool) {
	needed := len(voters)/2 + 1
	for _, node := range slices.Sorted(slices.Values(voters)) {
		switch {
		case !isBroker(node): // a pure controller has no replicas, so it can always start
			needed--
		case mayStart(node):
			brokers = append(brokers, node)
		}
	}
	if len(brokers) < needed {
		return nil, false
	}
	return brokers[:max(0, needed)], true
}

// mayStartFirst reports whether a broker has all records of each waiting partition that it may lead.
func (c *Cluster) mayStartFirst(node int32, waiting []*Partition) bool {
	mayLag := func(p *Partition) bool {
		r := p.OnBroker(node)
		if r == nil {
			return slices.Contains(p.Assigned, node) // its replica wasn't given
		}
		// The replica lacks committed offsets, either past its end or inside its log.
		return p.Verdict.CommittedPastEnd(&r.Copy).Plus(p.Verdict.Holes(&r.Copy)) != nil
	}
	return !slices.ContainsFunc(waiting, mayLag) && !c.hasEmptyDisk(node)
}

// brokersOf returns the brokers whose replicas of some partitions were compared, in order.
func brokersOf(partitions []*Partition) (nodes []int32) {
	for _, p := range partitions {
		for _, r := range p.Replicas {
			// OnBroker never returns a backup or a -future directory, so this skips them.
			if r.Node >= 0 && p.OnBroker(r.Node) == r {
				nodes = append(nodes, r.Node)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// onAny reports whether one of these brokers has a replica of the partition.
func (p *Partition) onAny(nodes []int32) bool {
	return slices.ContainsFunc(nodes, func(node int32) bool { return p.OnBroker(node) != nil })
}

// hasEmptyDisk reports whether a broker may have lost partitions without a trace. If it started
// first, it would lead them without records. A log dir without an id may be any broker's.
func (c *Cluster) hasEmptyDisk(node int32) bool {
	return slices.ContainsFunc(c.Report.Dirs, func(d *facts.LogDir) bool {
		mayBeItsDisk := d.Evidence.NodeID() == node || d.Evidence.NodeID() < 0
		// IsEmpty also requires that there is no checkpoint of high watermarks or recovery points.
		return mayBeItsDisk && len(d.Evidence.Listing.Partitions) == 0 && IsEmpty(d.Evidence.Listing)
	})
}

// StartFirst tells the operator in which order to start the brokers.
func StartFirst(order []int32, together int) string {
	first := "start " + Brokers(order[:together])
	rest := order[together:]
	if together > 1 {
		first += " together"
	}
	switch {
	case len(rest) > 0:
		return first + ", then " + Brokers(rest) + ", then the others, each when the earlier ones have become leaders"
	case together > 1:
		return first + ", and the others once these have become leaders"
	}
	return first + " first, and the others once it has become the leader"
}
