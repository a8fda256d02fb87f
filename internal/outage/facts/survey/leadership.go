package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/broker/election"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// If a replica lacks the newest records, that is mere lag for a follower, but can lose them if the replica is elected.
//
// This file finds the newest known leader and ISR of a partition, in the KRaft metadata or in --leaders. It then gives
// each copy one of three roles:
//   - A Follower can't be elected before it has caught up.
//   - A Candidate can be elected, although it may lag.
//   - An InSync replica can be elected, and must have every committed record.

// Leadership is what is known about who has a partition, and who may lead it. It is embedded in Partition, which
// collects the copies of one partition to compare them.
type Leadership struct {
	// Assigned are the brokers with a replica. Eligible are those in the ISR, among the eligible leader replicas
	// (ELR) or in the last known ELR. Both are nil if unknown, as with ZooKeeper.
	Assigned, Eligible []int32
	// RunningLeader is a broker that is running and leads, or is in sync; −1 if none is known.
	RunningLeader int32
	// The --leaders file is current if it was saved after the given brokers stopped, and outdated if it was saved
	// before. A partition only counts as omitted if the file has other partitions of these brokers.
	InCurrentLeadersFile, LeadersFileOutdated, OmittedFromLeadersFile bool
	// StillInSync means that the --leaders file is outdated because it still has a stopped broker in the ISR: the
	// cluster hadn't noticed the shutdown yet.
	StillInSync bool
	// Superseded means that the topic was deleted and created again according to the --leaders file, so its old
	// records needn't be restored.
	Superseded bool

	// assignedAt is the epoch and the offset at which the newest copy of the metadata log ends. Assigned and
	// Eligible come from that copy.
	assignedAt  [2]int64
	leaderEpoch int32 // −1 if unknown
	// lastLeader is the partition's most recent leader in that copy, or −1 if unknown. ledEpoch is the leader epoch
	// in which it led.
	lastLeader, ledEpoch int32
	// unclean combines what all sources say about unclean.leader.election.enable.
	unclean uncleanSources
	// electionState is the partition's leader and ISR according to the newest source, which may still be stale. It is nil
	// if they are unknown.
	electionState *election.State
}

// takeAssignmentIfNewer takes the partition's replicas and ISR from the metadata of r's broker, unless newer metadata
// was already seen. epoch and offset are where that broker's metadata log ends.
func (p *Partition) takeAssignmentIfNewer(r *Replica, epoch int32, offset int64) {
	at := [2]int64{int64(epoch), offset}
	newer := p.Assigned == nil || slices.Compare(at[:], p.assignedAt[:]) > 0
	if len(r.Assigned) == 0 || !newer {
		return
	}
	p.Assigned = r.Assigned
	p.Eligible = r.Eligible
	p.assignedAt = at
	p.electionState = nil // stays nil for a replica on another machine, of which only those two lists are known
	p.lastLeader = election.NoLeader
	if r.LogDir != nil {
		state := r.Config.Topic.Partitions[r.Partition]
		p.leaderEpoch = state.LeaderEpoch
		p.electionState = evidence.Election(state)
		p.lastLeader = p.electionState.LastLeader()
		p.ledEpoch = state.LeaderEpoch
		if state.Leader == election.NoLeader {
			p.ledEpoch-- // the controller raised the epoch when the partition lost its leader
		}
	}
}

// ledLast reports whether a replica's broker was the last leader. If so, the replica must have every record that
// a follower fetched in that epoch. Only the broker's own, undamaged copy of the metadata log can prove this: after
// the end of an older copy, the broker might have followed another leader, and truncated its log.
func (p *Partition) ledLast(r *Replica) bool {
	// A -future directory is only the unfinished target of a move between log dirs.
	isOwnLog := !r.Backup && !r.Future() && r.Node == p.lastLeader
	ledByOther := p.RunningLeader >= 0
	return isOwnLog && !ledByOther && p.cluster.hasIntactMetadataOf(p, r.Node) && p.metadataIsCurrent()
}

// learnLeader looks for a running leader in two sources that can be newer than a stopped broker's metadata: the
// log dirs that are in use, and the --leaders file.
func (p *Partition) learnLeader() {
	for _, r := range p.InGivenLogDirs { // unlike p.Replicas, this includes the replicas of running brokers
		p.unclean.add(r.Config.UncleanElection)
		// A running broker that is in sync counts as the leader, unless the check of its own files has found a problem
		// with this replica.
		if r.LogDir.Evidence.BrokerRunning && slices.Contains(p.Eligible, r.Node) && r.CheckResult.Problem() == nil {
			p.RunningLeader = r.Node
		}
	}
	if p.electionState != nil {
		p.electionState.Unclean = p.unclean.isOn()
	}
	if p.cluster.Leaders != nil {
		p.learnDescribed() // unless the file is outdated, its leader and ISR replace those found so far
	}
}

// Stopped reports whether a broker's log dirs or digest are available, and it isn't running.
func (c *Cluster) Stopped(node int32) bool {
	isStopped := func(d *facts.LogDir) bool { return d.Evidence.NodeID() == node && !d.Evidence.BrokerRunning }
	return c.Digest(node) != nil || slices.ContainsFunc(c.Report.Dirs, isStopped)
}

// assignRoles gives each copy its role.
func (p *Partition) assignRoles() {
	if p.Name.IsMetadata() {
		p.assignVoterRoles()
		return
	}
	current := p.InCurrentLeadersFile || p.metadataIsCurrent()
	offline := p.RunningLeader < 0
	for _, r := range p.Replicas {
		// A broker whose clean-shutdown marker lacks its last broker epoch registers as crashed, and the
		// controller removes it from the ELR. kafsck can't rely on that removal in two cases. If the partition is
		// offline, all brokers may have died at once, and the controller may elect one that it hasn't fenced yet. If
		// the replica is on another machine, its marker can't be read.
		mayStayInELR := offline || r.LogDir == nil || p.cluster.mayKnowBrokerEpoch(r.LogDir)
		r.Role = candidacy{
			neverElected:   r.Backup || r.Future(),
			mayLead:        p.stateSinceShutdownOf(r).MayLead(r.Node, election.Registration(mayStayInELR)),
			offline:        offline,
			eligible:       slices.Contains(p.Eligible, r.Node),
			current:        current,
			uncleanElected: p.unclean.isOn() && p.endOf(r).mayBeUncleanLeader(),
		}.role()
		// The other replicas would truncate their logs to match such a replica. So it must have their last records too,
		// even those above their high watermarks.
		r.LastInSync = r.Role == verdict.InSync && len(p.Eligible) == 1 && p.isUnprovenLeader(r)
		r.TornWithoutLeader = offline && r.CheckResult != nil && r.hasUnreadableEnd() && situation.HasCrashed(r.Listing)
	}
}

// candidacy is what the controller's state says about one copy of a partition.
type candidacy struct {
	// neverElected means that it is a backup or the target of a move, which Kafka never elects.
	neverElected bool
	// mayLead means that the replica can be elected before it has caught up. It is true if the state is unknown.
	mayLead bool
	// offline means that no running leader is known. eligible means that the replica is in the ISR or among
	// the eligible leader replicas. current means that no replica has made progress since that state.
	offline, eligible, current bool
	// uncleanElected means that the replica may only be in the ISR because of an unclean election.
	uncleanElected bool
}

// role returns InSync only if Kafka promises that the replica has every committed record. What
// such a replica lacks is a loss, whereas a Candidate may only lag.
func (c candidacy) role() verdict.Role {
	switch {
	case c.neverElected, !c.mayLead:
		return verdict.Follower
	// With a running leader or stale metadata, the partition may have gone on without this replica.
	case c.offline && c.eligible && c.current && !c.uncleanElected:
		return verdict.InSync
	}
	return verdict.Candidate
}

// logEnd has the facts about a replica and its partition that mayBeUncleanLeader needs.
type logEnd struct {
	end, highWatermark int64
	endLost            bool // the log may have gone on past its last intact batch
	// latestEpoch is the newest leader epoch in the replica's log, and leaderEpoch the one in the metadata.
	latestEpoch, leaderEpoch int32
	eligibleReplicas         int
	// furthest is the highest log end that any replica is known to have had, including records that it has lost.
	furthest int64
}

func (p *Partition) endOf(r *Replica) logEnd {
	e := logEnd{
		end: r.IntactEnd(), highWatermark: r.HighWatermark, endLost: r.EndLost(),
		latestEpoch: r.Epochs.Latest(), leaderEpoch: p.leaderEpoch, eligibleReplicas: len(p.Eligible),
	}
	for _, o := range p.Replicas {
		if !o.Backup {
			e.furthest = max(e.furthest, o.HighestKnownEnd())
		}
	}
	return e
}

// mayBeUncleanLeader reports whether a replica may be in sync only because it was elected uncleanly,
// and stopped before it began that epoch. It then never had the records that it lacks. For example, the controller
// has it as the only ISR member in epoch 5, but its undamaged log ends in epoch 4, at its high watermark of 80,
// while another replica reached offset 100.
func (e logEnd) mayBeUncleanLeader() bool {
	yetToLead := e.eligibleReplicas == 1 && e.leaderEpoch > e.latestEpoch
	showsNoLoss := !e.endLost && e.end > 0 && e.highWatermark == e.end
	return yetToLead && showsNoLoss && e.furthest > e.end
}

// stateSinceShutdownOf returns the controller's state if that is newer than the shutdown of a replica's broker.
// Otherwise it returns nil, which counts as "may lead", because the broker may have joined the ISR afterwards.
func (p *Partition) stateSinceShutdownOf(r *Replica) *election.State {
	if brokerUnknown := r.Node < 0; brokerUnknown {
		return nil
	}
	sources := metadataSources{
		runningLeader: p.RunningLeader,
		replicas:      p.Assigned,
		voters:        p.Local()[0].LogDir.Evidence.Broker.Voters,
		available:     func(node int32) bool { return p.cluster.hasIntactMetadataOf(p, node) },
	}
	if p.InCurrentLeadersFile || sources.coverShutdownOf(r.Node) {
		return p.electionState
	}
	return nil
}

// metadataSources are the nodes whose copies of the metadata log matter for a partition.
type metadataSources struct {
	runningLeader    int32 // −1 if none is known
	replicas, voters []int32
	// available reports whether the copy of a node was read, and has lost nothing.
	available func(node int32) bool
}

// coverShutdownOf reports whether the available copies have every change to the ISR up to the shutdown of a
// broker. Whoever has led the partition since would know them, and so would a majority of the controllers.
func (m metadataSources) coverShutdownOf(stopped int32) bool {
	missing := func(node int32) bool { return !m.available(node) }
	otherMissing := func(node int32) bool { return node != stopped && missing(node) }
	// It is enough to have the copy of the running leader, or the copies of all other brokers with a replica.
	if m.available(m.runningLeader) || !slices.ContainsFunc(m.replicas, otherMissing) {
		return true
	}
	return isMajority(len(slices.DeleteFunc(slices.Clone(m.voters), missing)), len(m.voters))
}

// metadataIsCurrent reports whether the metadata log is available from the only controller, or from the broker
// whose replica has the highest high watermark. Other copies may be stale: a crashed broker is still in sync in
// its own copy of the metadata. If another broker continued without it, its shorter log must not be mistaken for a
// loss.
func (p *Partition) metadataIsCurrent() bool {
	furthest := p.Local()[0]
	for _, r := range p.Replicas {
		if !r.Backup && r.HighWatermark > furthest.HighWatermark {
			furthest = r
		}
	}
	voters := p.Local()[0].LogDir.Evidence.Broker.Voters
	ofOnlyVoter := len(voters) == 1 && p.cluster.hasMetadataOf(voters[0])
	return ofOnlyVoter || p.cluster.hasMetadataOf(furthest.Node)
}

// hasMetadataOf reports whether a node's own copy of the metadata log, or a digest's summary of it, was given.
// Unlike hasIntactMetadataOf, it doesn't require that the copy has lost nothing.
func (c *Cluster) hasMetadataOf(node int32) bool {
	if b := c.Digest(node); b != nil {
		return b.Metadata != nil
	}
	hasItsCopy := func(d *logdir.Dir) bool { return d.Node() == node && d.Has(logdir.MetadataTopic, 0) }
	return slices.ContainsFunc(c.Store.Dirs(), hasItsCopy)
}

// assignVoterRoles gives the copies of the metadata log their roles. Raft never elects a voter that
// lacks committed records, unless it is the only one or has lost them.
func (p *Partition) assignVoterRoles() {
	voters := p.Local()[0].LogDir.Evidence.Broker.Voters
	for _, r := range p.Replicas {
		mayBeController := r.LogDir != nil && r.MayVote()
		votes := mayBeController || slices.Contains(voters, r.Node)
		r.Role = verdict.Follower
		r.WatermarkLost = true // no file has this log's high watermark, so any record may be committed
		// Raft may elect a voter with whatever it has left if it is the only one, or if its log itself is damaged
		// (wrong indexes don't count). Such a voter is treated like an in-sync replica.
		unprotected := len(voters) == 1 || r.Found(DamagesMetadata)
		if votes && unprotected {
			r.Role = verdict.InSync
		}
	}
}
