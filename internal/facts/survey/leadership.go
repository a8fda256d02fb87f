package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/broker/election"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/verdict"
)

// Leadership is what is known about who has a partition, and who may lead it.
type Leadership struct {
	// Assigned are the brokers with a replica, and Eligible those that are in sync or were
	// last. Both are nil if unknown, as with ZooKeeper.
	Assigned, Eligible []int32
	// RunningLeader is a broker that is running and leads, or is in sync; −1 if none is known.
	RunningLeader int32
	// Described means that the running cluster's answer has the partition, and is newer than
	// the stop of the brokers at hand. Outdated means that it is older, and Omitted that it lacks
	// the partition, although it has others of these brokers.
	Described, Outdated, Omitted bool
	// StillInSync means that it is outdated because the cluster hasn't noticed the stop yet.
	StillInSync bool
	// Superseded means that the answer has a later topic of this name.
	Superseded bool

	// assignedAt is the epoch and the offset at which the newest metadata ends.
	assignedAt  [2]int64
	leaderEpoch int32 // −1 if unknown
	// lastLeader is the broker that led last by that metadata, −1 if unknown, and ledEpoch its epoch.
	lastLeader, ledEpoch int32
	unclean              uncleanSources
	// newest is the controller's state by the newest source, which may still be stale; nil if unknown.
	newest *election.State
}

// assign takes the assignment that a replica knows, if its metadata is the newest.
func (p *Partition) assign(r *Replica, epoch int32, offset int64) {
	at := [2]int64{int64(epoch), offset}
	newer := p.Assigned == nil || slices.Compare(at[:], p.assignedAt[:]) > 0
	if len(r.Assigned) == 0 || !newer {
		return
	}
	p.Assigned, p.Eligible, p.assignedAt = r.Assigned, r.Eligible, at
	p.newest = nil // a digest has only the two lists
	p.lastLeader = election.NoLeader
	if r.Dir != nil {
		state := r.Config.Topic.Partitions[r.Partition]
		p.leaderEpoch = state.LeaderEpoch
		p.newest = evidence.Election(state)
		p.lastLeader = p.newest.LastLeader()
		p.ledEpoch = state.LeaderEpoch
		if state.Leader == election.NoLeader {
			p.ledEpoch-- // the loss of the leader has begun an epoch
		}
	}
}

// ledLast reports whether a replica's broker was the last leader. If the metadata were older than
// that broker's, it might have followed a later one, and truncated its log.
func (p *Partition) ledLast(r *Replica) bool {
	isOwnLog := !r.Backup && !r.Future() && r.Node == p.lastLeader
	ledByOther := p.RunningLeader >= 0
	return isOwnLog && !ledByOther && p.cluster.knowsMetadataOf(p, r.Node) && p.metadataIsCurrent()
}

// learnLeader adds what is newer than the metadata of a stopped broker: a log dir that is in
// use, and the answer of the running cluster.
func (p *Partition) learnLeader() {
	for _, r := range p.InDirs {
		p.unclean.add(r.Config.UncleanElection)
		if r.Dir.Says.Live && slices.Contains(p.Eligible, r.Node) && r.Seen.Problem() == nil {
			p.RunningLeader = r.Node
		}
	}
	if p.newest != nil {
		p.newest.Unclean = p.unclean.isOn()
	}
	if p.cluster.Leaders != nil {
		p.learnDescribed()
	}
}

// Stopped reports whether a broker's log dirs or digest are at hand, and it isn't running.
func (c *Cluster) Stopped(node int32) bool {
	isStopped := func(d *facts.LogDir) bool { return d.Says.Node() == node && !d.Says.Live }
	return c.Digest(node) != nil || slices.ContainsFunc(c.Report.Dirs, isStopped)
}

// cast gives each copy its role.
func (p *Partition) cast() {
	if p.Name.IsMetadata() {
		p.castVoters()
		return
	}
	current := p.Described || p.metadataIsCurrent()
	offline := p.RunningLeader < 0
	for _, r := range p.Replicas {
		eligible := slices.Contains(p.Eligible, r.Node)
		// If all brokers died at once, the controller hasn't fenced them; see election.State.MayLead.
		knowsEpoch := offline || r.Dir == nil || p.cluster.knowsEpoch(r.Dir)
		switch {
		case r.Backup, r.Future():
			r.Role = verdict.Follower
		case !p.sinceStopOf(r).MayLead(r.Node, knowsEpoch):
			r.Role = verdict.Follower
		case offline && eligible && current && !p.mayBeUncleanLeader(r):
			r.Role = verdict.InSync
		default:
			r.Role = verdict.Candidate
		}
	}
}

// mayBeUncleanLeader reports whether a replica may be in sync only because it was elected uncleanly,
// and stopped before it began that epoch. It then never had the records that it lacks.
func (p *Partition) mayBeUncleanLeader(r *Replica) bool {
	yetToLead := len(p.Eligible) == 1 && p.leaderEpoch > r.Epochs.Latest()
	showsNoLoss := !r.EndLost() && r.End() > 0 && r.HighWatermark == r.End()
	hasMore := func(o *Replica) bool { return !o.Backup && o.Reached() > r.End() }
	return p.unclean.isOn() && yetToLead && showsNoLoss && slices.ContainsFunc(p.Replicas, hasMore)
}

// sinceStopOf returns the controller's state if that is newer than the stop of a replica's broker,
// or else nil. Older metadata proves nothing: the broker may have joined the ISR afterwards.
func (p *Partition) sinceStopOf(r *Replica) *election.State {
	c := p.cluster
	switch {
	case r.Node < 0:
		return nil
	case p.Described, c.knowsMetadataOf(p, p.RunningLeader):
		return p.newest
	}
	// Whoever has led it since would know, and so would a majority of the controllers.
	unknown := func(node int32) bool { return !c.knowsMetadataOf(p, node) }
	otherUnknown := func(node int32) bool { return node != r.Node && unknown(node) }
	voters := p.Local()[0].Dir.Says.Broker.Voters
	knownVoters := slices.DeleteFunc(slices.Clone(voters), unknown)
	if !slices.ContainsFunc(p.Assigned, otherUnknown) || 2*len(knownVoters) > len(voters) {
		return p.newest
	}
	return nil
}

// metadataIsCurrent reports whether the metadata at hand is as new as the highest high
// watermark. A broker that crashed still finds itself in sync in its own copy. Beside a disk
// of a broker that went on, that must not pass for a loss.
func (p *Partition) metadataIsCurrent() bool {
	furthest := p.Local()[0]
	for _, r := range p.Replicas {
		if !r.Backup && r.HighWatermark > furthest.HighWatermark {
			furthest = r
		}
	}
	voters := p.Local()[0].Dir.Says.Broker.Voters
	ofOnlyVoter := len(voters) == 1 && p.cluster.hasMetadataOf(voters[0])
	return ofOnlyVoter || p.cluster.hasMetadataOf(furthest.Node)
}

// hasMetadataOf reports whether a node's own copy of the metadata log is at hand.
func (c *Cluster) hasMetadataOf(node int32) bool {
	if b := c.Digest(node); b != nil {
		return b.Metadata != nil
	}
	return slices.ContainsFunc(c.Store.Dirs(), func(d *logdir.Dir) bool { return d.Node() == node && d.Has(logdir.MetadataTopic, 0) })
}

// castVoters gives the copies of the metadata log their roles. Raft never elects a voter that
// lacks committed records, unless it is the only one or has lost them.
func (p *Partition) castVoters() {
	voters := p.Local()[0].Dir.Says.Broker.Voters
	for _, r := range p.Replicas {
		mayBeController := r.Dir != nil && r.MayVote()
		votes := mayBeController || slices.Contains(voters, r.Node)
		r.Role, r.WatermarkLost = verdict.Follower, true // no file has its high watermark
		unprotected := len(voters) == 1 || r.Found(SpoilsMetadata)
		if votes && unprotected {
			r.Role = verdict.InSync
		}
	}
}
