package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/election"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file uses the topic ids in the --leaders file to recognise replicas of deleted topics, which need no repair.

// markSuperseded finds the partitions whose topic was deleted and created again while their
// brokers were down. Nobody misses their records.
//
// A different topic id alone doesn't prove that. A cluster that has lost its metadata gives every topic a
// new id, and a file from an earlier outage may have the id of an even older topic. So the --leaders file
// must be current, and must have the right id for some other partition of these brokers.
func (c *Cluster) markSuperseded() {
	// The file is current for a partition if it was saved after the partition's brokers stopped.
	knowsID := func(p *Partition) bool {
		return p.InCurrentLeadersFile && p.TopicID != statefile.ZeroUUID && c.Leaders.Topics[p.Name.Topic].ID == p.TopicID
	}
	isOutdated := func(p *Partition) bool { return p.LeadersFileOutdated }
	if !slices.ContainsFunc(c.Partitions, knowsID) || slices.ContainsFunc(c.Partitions, isOutdated) {
		return
	}
	namesakes := map[logdir.PartitionDir][]*Partition{}
	for _, p := range c.Partitions {
		namesakes[p.Name] = append(namesakes[p.Name], p)
	}
	for _, p := range c.Partitions {
		p.Superseded = p.hasSuccessor()
		if !p.Superseded {
			continue
		}
		c.tellSuccessor(p, namesakes[p.Name])
		for _, r := range p.InGivenLogDirs {
			// The missing directory of a deleted topic is no problem.
			if r.DirectoryMissing() {
				c.Report.Problems = slices.DeleteFunc(c.Report.Problems, func(problem *facts.Problem) bool { return problem.Replica == r.CheckResult })
			}
		}
	}
}

// tellSuccessor notes in the new topic's partition which brokers still have the deleted one. A broker can't have both,
// so nobody need look for the new records there.
func (c *Cluster) tellSuccessor(deleted *Partition, namesakes []*Partition) {
	newID := c.Leaders.Topics[deleted.Name.Topic].ID
	for _, p := range namesakes {
		if p.TopicID != newID {
			continue
		}
		for _, r := range deleted.InGivenLogDirs {
			if !r.DirectoryMissing() {
				p.withDeletedTopic = append(p.withDeletedTopic, r.Node)
			}
		}
	}
}

// hasSuccessor reports whether the --leaders file has the topic with another id, and none of the brokers whose log
// dirs were given can be elected for that new topic. It is false if one of those brokers has run since a line of the
// topic was saved.
func (p *Partition) hasSuccessor() bool {
	topic := p.cluster.Leaders.Topics[p.Name.Topic]
	if topic == nil || equalOrUnknown(topic.ID, p.TopicID) || !topic.Complete() {
		return false
	}
	for _, line := range topic.Partitions {
		// A broker that still knows its broker epoch keeps its place in the ELR, so that is the cautious assumption.
		mayLead := func(r *Replica) bool {
			return slices.Contains(line.Replicas, r.Node) && p.cluster.electionIn(line, r.LogDir).MayLead(r.Node, election.WithEpoch)
		}
		if p.isOutdatedLine(line) || slices.ContainsFunc(p.InGivenLogDirs, mayLead) {
			return false
		}
	}
	return true
}
