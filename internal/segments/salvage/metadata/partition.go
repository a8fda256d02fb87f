package metadata

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// When lost cluster metadata is rebuilt, this file chooses each partition's replicas, ISR, leader and leader epoch from
// the brokers' logs.

// Partition is a partition in the new metadata.
type Partition struct {
	Number int32
	*cluster.Partition
	// GivenReplicas are the replicas found in the given log dirs, by node. If there are none, the
	// restored partition is empty.
	GivenReplicas []*Replica
	// Written means that the new metadata needs a record for this partition. It is false if the state in the copy
	// is kept.
	Written bool
}

// InSync returns the replicas that can lead after startup. After a clean shutdown of all brokers, the ISR in the
// copy may be empty, and these are then the replicas that were in sync last.
func (p *Partition) InSync() []int32 { return electable(p.Partition) }

// LeaderAfterStartup returns the replica that leads after startup, −1 if there is none.
func (p *Partition) LeaderAfterStartup() int32 {
	if in := p.InSync(); p.Leader < 0 && len(in) > 0 {
		return in[0]
	}
	return p.Leader
}

// LeaderReplica returns the directory of the leader, nil if it isn't in the log
// dirs.
func (p *Partition) LeaderReplica() *Replica {
	if at := slices.IndexFunc(p.GivenReplicas, func(r *Replica) bool { return r.Node == p.LeaderAfterStartup() }); at >= 0 {
		return p.GivenReplicas[at]
	}
	return nil
}

// Truncated returns the replicas that are known to have records which the leader lacks, and so will truncate their logs
// when they become followers. Such a log ends after the leader's, or at the same offset but in an older epoch.
func (p *Partition) Truncated() []*Replica {
	leader := p.LeaderReplica()
	if leader == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.GivenReplicas), func(r *Replica) bool {
		hasOlderEpoch := r.Epoch >= 0 && r.Epoch < leader.Epoch
		lastRecordDiffers := r.LogEnd == leader.LogEnd && hasOlderEpoch
		return r.LogEnd <= leader.LogEnd && !lastRecordDiffers
	})
}

// rank returns 0 for a directory that its broker can't load, 1 for a stray one, 2
// for one in use.
func (r *Replica) rank() int {
	switch {
	case !r.Loads:
		return 0
	case r.Stray:
		return 1
	}
	return 2
}

// compare orders replicas by their records: first by the leader epoch of the last
// one, then by the log end. The best replica is the greatest. One that its broker can't load is less than all
// others.
func (r *Replica) compare(o *Replica) int {
	// Capping the rank at 1 makes a stray directory equal to one in use.
	return cmp.Or(cmp.Compare(min(r.rank(), 1), min(o.rank(), 1)), cmp.Compare(r.Epoch, o.Epoch), cmp.Compare(r.LogEnd, o.LogEnd))
}

// completeReplicas returns the nodes that have all records.
func completeReplicas(held []*Replica) (nodes []int32) {
	if len(held) == 0 {
		return nil
	}
	best := slices.MaxFunc(held, (*Replica).compare)
	for _, r := range held {
		if r.compare(best) == 0 {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}

// lastEpoch returns the highest leader epoch that the logs may have, −1 if there is none.
func lastEpoch(held []*Replica) int32 {
	epoch := int32(-1)
	for _, r := range held {
		epoch = max(epoch, r.Epoch)
		if r.possibleEpoch != nil {
			epoch = max(epoch, *r.possibleEpoch)
		}
	}
	return epoch
}

// stateFromLogs returns the state of a partition that only the log dirs know. The order of
// replicas rotates, so that not every partition prefers the same leader.
func stateFromLogs(number int32, held []*Replica) *cluster.Partition {
	p := &cluster.Partition{LeaderEpoch: lastEpoch(held) + 1, ISR: completeReplicas(held)}
	for i := range held {
		r := held[(i+int(number))%len(held)]
		p.Replicas = append(p.Replicas, r.Node)
		p.Directories = append(p.Directories, r.LogDir)
	}
	chooseLeader(p)
	return p
}

// correctedState returns the state of a partition in the copy, corrected by the logs. If
// they agree, it returns inCopy itself.
//
// The logs take precedence if they have a leader epoch that the copy lacks, or if a replica that
// could become the leader lacks records of another one. Nothing is known about replicas whose log
// dir isn't available: if one of them could lead, the copy's state is kept.
func correctedState(inCopy *cluster.Partition, held []*Replica) *cluster.Partition {
	copyIsStale := lastEpoch(held) > inCopy.LeaderEpoch
	if !copyIsStale { // a directory that the copy doesn't assign to its broker is a leftover
		held = slices.DeleteFunc(slices.Clone(held), func(r *Replica) bool { return !slices.Contains(inCopy.Replicas, r.Node) })
	}
	candidates := electable(inCopy)
	complete := completeReplicas(held)
	notGiven := func(node int32) bool {
		return !slices.ContainsFunc(held, func(r *Replica) bool { return r.Node == node })
	}
	allCandidatesGiven := !slices.ContainsFunc(candidates, notGiven)
	candidateLacksRecords := slices.ContainsFunc(candidates, func(node int32) bool { return !slices.Contains(complete, node) })
	p := *inCopy
	switch {
	case len(held) == 0:
		return inCopy
	case copyIsStale, allCandidatesGiven && candidateLacksRecords:
		p.ISR = complete
	case relocated(inCopy, held): // the same replicas can lead, but the state needs their new directory ids
		p.ISR = candidates
	default:
		return inCopy
	}
	p.Replicas, p.Directories = slices.Clone(inCopy.Replicas), slices.Clone(inCopy.Directories)
	// Assign the partition to every broker that has it, and record the log dir in which it was found.
	for _, r := range held {
		at := slices.Index(p.Replicas, r.Node)
		switch {
		case at < 0:
			p.Replicas = append(p.Replicas, r.Node)
			if p.Directories != nil {
				p.Directories = append(p.Directories, r.LogDir)
			}
		case at < len(p.Directories) && r.LogDir != statefile.UnassignedDirectoryID:
			p.Directories[at] = r.LogDir
		}
	}
	p.LeaderEpoch = max(inCopy.LeaderEpoch, lastEpoch(held)) + 1
	p.PartitionEpoch++
	// The new ISR is authoritative, so drop what the controller kept for elections without one: the recovery state
	// after an unclean election, and the eligible leader replicas.
	p.Recovering = false
	p.ELR = nil
	p.LastKnownELR = nil
	chooseLeader(&p)
	return &p
}

// electable returns the replicas that can become the leader after startup: the ISR or, if that is empty,
// the eligible leader replicas (ELR).
func electable(p *cluster.Partition) []int32 {
	for _, nodes := range [][]int32{p.ISR, p.ELR, p.LastKnownELR} {
		if len(nodes) > 0 {
			return nodes
		}
	}
	return nil
}

// relocated reports whether a replica is in another log dir than the copy says, for example on a new disk.
// With the old directory id in the metadata, its broker would not count as having the replica.
func relocated(inCopy *cluster.Partition, held []*Replica) bool {
	return slices.ContainsFunc(held, func(r *Replica) bool {
		at := slices.Index(inCopy.Replicas, r.Node)
		if at < 0 || at >= len(inCopy.Directories) {
			return false
		}
		recorded := inCopy.Directories[at]
		// Kafka reserves some directory ids for states such as "unassigned" and "lost". They name no real log dir.
		bothKnown := !recorded.ReservedDirectory() && r.LogDir != statefile.UnassignedDirectoryID
		return bothKnown && recorded != r.LogDir
	})
}

// chooseLeader makes the first in-sync replica the leader.
func chooseLeader(p *cluster.Partition) {
	p.Leader = -1
	if at := slices.IndexFunc(p.Replicas, func(node int32) bool { return slices.Contains(p.ISR, node) }); at >= 0 {
		p.Leader = p.Replicas[at]
	}
}

// emptyState returns the state of a partition that no log dir has. It is placed on the nodes that have
// another partition of its topic.
func emptyState(number int32, other []*Replica) *cluster.Partition {
	p := stateFromLogs(number, other)
	p.LeaderEpoch = 0
	p.ISR = p.Replicas
	chooseLeader(p)
	return p
}
