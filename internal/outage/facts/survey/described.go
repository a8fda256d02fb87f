package survey

import (
	"fmt"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// A stopped broker's files can't show who leads a partition now. So the operator can give the --leaders file. This file
// takes the leader, the ISR and the replicas from a partition's line in it. It trusts the leader and the ISR only if
// the line seems to have been saved after the broker stopped.

// clockSkew is how far the clocks of two machines may be apart.
const clockSkew = 10 * time.Minute

// learnDescribed takes the partition's replicas, leader and ISR from the --leaders file, which is
// p.cluster.Leaders.
func (p *Partition) learnDescribed() {
	line := p.describedState()
	if line == nil {
		return
	}
	// The line lacks a replica that was moved to another broker while its own was stopped. That broker still loads it
	// at startup, so it stays in the list. For example, 1,2,3 and the line's 2,3,4 give 2,3,4,1 if broker 1's log dir
	// was given.
	assigned := slices.Clone(line.Replicas)
	for _, r := range p.InGivenLogDirs {
		wasAssigned := p.Assigned == nil || slices.Contains(p.Assigned, r.Node)
		if wasAssigned && !slices.Contains(assigned, r.Node) {
			assigned = append(assigned, r.Node)
		}
	}
	p.Assigned = assigned
	// StillInSync only changes the advice: the operator should wait a few seconds and save the output again.
	p.StillInSync = hasStoppedInSync(line, p.cluster.Stopped)
	p.LeadersFileOutdated = p.isOutdatedLine(line)
	if p.LeadersFileOutdated {
		return
	}
	p.InCurrentLeadersFile = true
	p.RunningLeader = line.Leader
	p.electionState = p.cluster.electionIn(line, p.InGivenLogDirs[0].LogDir)
	// These are the brokers in the ISR or among the eligible leader replicas.
	p.Eligible = p.electionState.Eligible()
	// p.unclean collects unclean.leader.election.enable from several sources, of which this output is one.
	p.unclean.inLeadersFile = p.cluster.Leaders.UncleanElections(p.Name.Topic)
	if p.unclean.isOn() { // the setting may come from another broker's files
		p.electionState.Unclean = true
	}
}

// describedState returns the line about the partition, or nil.
func (p *Partition) describedState() *described.Partition {
	line := p.cluster.Leaders.Partition(p.Name.Topic, p.Name.Partition)
	if line == nil {
		return nil
	}
	var nodes []int32
	for _, r := range p.InGivenLogDirs {
		nodes = append(nodes, r.Node)
	}
	if !isSamePartition(p.TopicID, p.cluster.Leaders.Topics[p.Name.Topic].ID, nodes, line.Replicas) {
		return nil
	}
	return line
}

// isSamePartition reports whether a line is about a partition in the log dirs of some nodes. Only
// a topic id, or one of these nodes among the replicas, shows that it isn't about a partition of
// the same name in another cluster. Zero ids and negative nodes are unknown.
func isSamePartition(ownID, describedID statefile.UUID, nodes, describedReplicas []int32) bool {
	if ownID != statefile.ZeroUUID && describedID != statefile.ZeroUUID {
		return ownID == describedID
	}
	return slices.ContainsFunc(nodes, func(node int32) bool { return node < 0 || slices.Contains(describedReplicas, node) })
}

// hasStoppedInSync reports whether a line has a leader, and still lists a stopped broker in the ISR. Such
// a broker leaves the ISR within seconds, so the line is out of date. The whole cluster may have stopped
// since, and the broker could then be elected even with an empty log.
func hasStoppedInSync(line *described.Partition, stopped func(node int32) bool) bool {
	return line.Leader != described.NoLeader && slices.ContainsFunc(line.ISR, stopped)
}

// isOutdatedLine reports whether the line was saved before a broker stopped, or before the cluster noticed that.
func (p *Partition) isOutdatedLine(line *described.Partition) bool {
	wroteSince := func(r *Replica) bool {
		stopped := !r.LogDir.Evidence.BrokerRunning
		return stopped && isLongAfter(r.lastWrite(), p.cluster.Leaders.Saved)
	}
	return hasStoppedInSync(line, p.cluster.Stopped) || slices.ContainsFunc(p.InGivenLogDirs, wroteSince)
}

// isLongAfter reports whether a replica was written so long after the output was saved that the output must be from an
// earlier outage. saved is zero if the output was read from a pipe.
func isLongAfter(written, saved time.Time) bool {
	return !saved.IsZero() && written.Sub(saved) > clockSkew
}

// lastWrite returns when the replica last got a record or a leader epoch.
func (r *Replica) lastWrite() (last time.Time) {
	if logs := r.Listing.Logs(); len(logs) > 0 {
		last = logs[len(logs)-1].ModTime
	}
	if epochs := r.Listing.LeaderEpochs; epochs != nil && epochs.ModTime.After(last) {
		last = epochs.ModTime
	}
	return last
}

// markOmitted marks the partitions that the --leaders file doesn't have, so that a repair asks whether the file is cut
// short or the topic was deleted. It marks none unless the file has a current line for some other partition, because
// the whole file may otherwise be outdated, or from another cluster.
func (c *Cluster) markOmitted() {
	isDescribed := func(p *Partition) bool { return p.InCurrentLeadersFile }
	if !slices.ContainsFunc(c.Partitions, isDescribed) {
		return
	}
	for _, p := range c.Partitions {
		p.OmittedFromLeadersFile = !p.InCurrentLeadersFile && !p.LeadersFileOutdated
	}
}

// futureRule says whether the unfinished target of a move (a -future directory) counts as a replica.
type futureRule int

const (
	countFutures futureRule = iota
	ignoreFutures
)

// hasPartition reports whether the broker of log dir d has a directory for a partition, or has a replica among those
// gathered so far, which include empty placeholders for missing directories.
func (g *gathering) hasPartition(d *facts.LogDir, name logdir.PartitionDir, futures futureRule) bool {
	counts := func(r *Replica) bool {
		isIgnoredFuture := futures == ignoreFutures && r.Future()
		return r.Node == d.Evidence.NodeID() && !isIgnoredFuture
	}
	isOnBroker := func(p *Partition) bool { return p.Where(counts) != nil }
	// A new, empty directory would take the name that an unfinished installation still needs.
	isBeingInstalled := func(ref logdir.PartitionRef) bool { return ref.ParsedName.IsBeingInstalled() }
	return d.Evidence.Broker.Has(name.Topic, name.Partition) ||
		slices.ContainsFunc(d.Evidence.Listing.DirectoriesOf(name), isBeingInstalled) ||
		slices.ContainsFunc(g.partitionsByName[name.String()], isOnBroker)
}

// WaitsForEmpty reports whether the partition is offline, and waits for a broker that has lost its directory.
// When that broker becomes the leader, the other replicas delete their records.
func (p *Partition) WaitsForEmpty() bool {
	offline := p.InCurrentLeadersFile && p.RunningLeader < 0
	mayLeadEmpty := func(r *Replica) bool { return r.DirectoryMissing() && r.MayLead() }
	// All given copies are empty (Verdict.End is their highest log end), but the replicas that weren't given may have
	// records.
	return offline && p.UnreadReplicas().Any() && p.Verdict.End == 0 && slices.ContainsFunc(p.Local(), mayLeadEmpty)
}

// WaitsForEmptyText says what startup does to such a partition, which it calls by a name.
func (p *Partition) WaitsForEmptyText(name string) string {
	return fmt.Sprintf("%s is on no disk of %s, which is its next leader, so the replicas on %s would be emptied",
		name, p.Local()[0].Title(), Brokers(p.UnreadReplicas().Brokers))
}
