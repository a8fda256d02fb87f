package survey

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// A KRaft node that has lost its metadata log can fetch it again ("refetch"), but that is only safe while a majority of
// the controllers runs without it. This file checks that against the --quorum file and the --leaders file.

// VotersOf returns the controllers of a log dir's cluster, nil if they are unknown.
func (c *Cluster) VotersOf(d *facts.LogDir) []int32 {
	for _, o := range slices.Concat([]*facts.LogDir{d}, c.Report.Dirs) {
		voters := o.Evidence.Broker.Voters
		if len(voters) > 0 && o.Evidence.Listing.ClusterID() == d.Evidence.Listing.ClusterID() {
			return voters
		}
	}
	return nil
}

// IsOnlyController reports whether the node of a log dir is known to be the only voter of its cluster.
func (c *Cluster) IsOnlyController(d *facts.LogDir) bool {
	return slices.Equal(c.VotersOf(d), []int32{d.Evidence.NodeID()})
}

// VotersUnseen reports whether a controller that wasn't given may have the metadata log.
func (c *Cluster) VotersUnseen(d *facts.LogDir) bool {
	voters := c.VotersOf(d)
	return voters == nil || slices.ContainsFunc(voters, func(node int32) bool { return !c.Stopped(node) })
}

// MajorityMayRun reports whether the controllers that weren't given can elect a leader.
func (c *Cluster) MajorityMayRun(d *facts.LogDir) bool {
	voters := c.VotersOf(d)
	return voters == nil || isMajority(len(slices.DeleteFunc(slices.Clone(voters), c.Stopped)), len(voters))
}

func isMajority(some, all int) bool { return 2*some > all }

// MayRefetch reports whether --quorum and --leaders show that a node can start without
// its metadata log.
func (c *Cluster) MayRefetch(d *facts.LogDir) bool {
	return c.Quorum != nil && c.AgainstRefetch(d) == ""
}

// AgainstRefetch says why the --quorum file doesn't allow a node to start without its metadata log, or returns
// "".
func (c *Cluster) AgainstRefetch(d *facts.LogDir) string {
	if c.Quorum == nil {
		return ""
	}
	return c.refetchOf(d).obstacle()
}

// AgainstOtherLeader says why the --quorum file doesn't show that the other controllers have elected a leader since a node
// has stopped. It returns "" if the file does, or if there is none.
func (c *Cluster) AgainstOtherLeader(d *facts.LogDir) string {
	if c.Quorum == nil {
		return ""
	}
	return c.refetchOf(d).againstMajority()
}

// QuorumLacksRecords reports whether the --quorum file shows that the running controllers have a shorter
// metadata log than a node.
func (c *Cluster) QuorumLacksRecords(d *facts.LogDir) bool {
	return c.Quorum != nil && c.refetchOf(d).leaderIsShort()
}

func (c *Cluster) refetchOf(d *facts.LogDir) refetch {
	own, _ := c.Store.OwnMetadata(d.Evidence.Listing) // the check of the log reports the error
	return refetch{
		node: d.Evidence.NodeID(), own: own, voters: c.VotersOf(d), quorum: c.Quorum, stopped: c.Stopped,
		leadersGiven: c.Leaders != nil, topicsConfirmed: c.TopicsConfirmed(d),
	}
}

// refetch is what decides whether a node may start without its metadata log. With an empty log it
// votes for any candidate, so a majority must be running without it, and must have the whole log.
type refetch struct {
	node int32
	// own is the replay of what is left of the node's metadata log, and voters are the controllers that the given files
	// name. Both may be nil.
	own    *evidence.Cluster
	voters []int32
	quorum *described.Quorum
	// stopped reports whether the files of a node show that it isn't running now.
	stopped                       func(node int32) bool
	leadersGiven, topicsConfirmed bool
}

// unusable says why the --quorum file doesn't describe this cluster after the node's shutdown, or returns "".
func (r refetch) unusable() string {
	switch q := r.quorum; {
	case r.voters != nil && !slices.Contains(r.voters, q.Leader.Node):
		return fmt.Sprintf("the leader in the --quorum file is node %d, which isn't a controller of this cluster, so the file may be from another cluster", q.Leader.Node)
	case q.Runs(r.node):
		return fmt.Sprintf("the --quorum file still shows node %d as running; create it again a few seconds after the node has stopped", r.node)
	// The leader's LastFetch is when the file was made, and LastTimestamp is the time of the node's last record.
	case r.own != nil && q.Leader.LastFetch < r.own.LastTimestamp:
		return fmt.Sprintf("the --quorum file is older than the shutdown of node %d; create it again", r.node)
	}
	return ""
}

// leaderIsShort reports whether the running leader lacks records of the node.
func (r refetch) leaderIsShort() bool {
	return r.unusable() == "" && r.own != nil && r.quorum.Leader.LogEnd <= r.own.IntactOffset
}

// againstMajority says why the --quorum file doesn't show a majority that runs without the node, and has its records. It
// returns "" if the file does.
func (r refetch) againstMajority() string {
	if why := r.unusable(); why != "" {
		return why
	}
	q := r.quorum
	count := len(allVoters(q, r.node, r.voters, r.own))
	caughtUp := q.CaughtUp()
	switch {
	case r.leaderIsShort():
		return fmt.Sprintf("the leader in the --quorum file has a shorter log than node %d, so the running controllers may have lost records; don't let this node fetch from them", r.node)
	case !isMajority(len(caughtUp), count) && count > len(q.Voters):
		return fmt.Sprintf("the --quorum file lists only %d of %d voters: save the whole output, or give the node's --config", len(q.Voters), count)
	case !isMajority(len(caughtUp), count):
		return fmt.Sprintf("the --quorum file shows only %d of %d voters as caught up. Create that file again once a majority has caught up", len(caughtUp), len(q.Voters))
	case !isMajority(len(slices.DeleteFunc(caughtUp, r.stopped)), count):
		return "the --quorum file counts a controller that is stopped now; create it again"
	}
	return ""
}

// obstacle says why the node may not start, or returns "" if it may.
func (r refetch) obstacle() string {
	switch why := r.againstMajority(); {
	case why != "":
		return why
	case r.topicsConfirmed:
		return ""
	case !r.leadersGiven:
		return "add the list of topics with --leaders, to show that the running controllers still know these topics"
	}
	return fmt.Sprintf("the --leaders file lists no partition of node %d, or was saved before that node stopped. Create it again from this node's cluster", r.node)
}

// allVoters returns the voters that the --quorum file or a node's files name. The file alone isn't enough,
// because it may be cut short, and its first row would then look like a majority of one.
func allVoters(q *described.Quorum, node int32, known []int32, own *evidence.Cluster) []int32 {
	voters := slices.Clone(known)
	for _, m := range q.Voters {
		voters = append(voters, m.Node)
	}
	// Assume that this node is a voter too, unless the file lists observers. Those come last, so the list of
	// voters is then complete.
	if known == nil && q.Observers == nil {
		voters = append(voters, node)
	}
	// Count the controllers that are registered in the node's metadata log too.
	if known == nil && own != nil {
		voters = slices.AppendSeq(voters, maps.Keys(own.Controllers))
	}
	slices.Sort(voters)
	return slices.Compact(voters)
}

// TopicsConfirmed reports whether the running cluster knows one of a node's partitions, or the node has none.
// Controllers that have all started with an empty log also form a majority, but they would make the broker
// rename every partition to -stray.
func (c *Cluster) TopicsConfirmed(d *facts.LogDir) bool {
	hasTopics := false
	for _, p := range c.Partitions {
		// Only the node's own replicas of ordinary topics count, and no directory with a suffix such as -stray.
		if p.Name.IsMetadata() || p.Name.Marker != logdir.NoMarker || p.OnBroker(d.Evidence.NodeID()) == nil {
			continue
		}
		if p.InCurrentLeadersFile {
			return true
		}
		hasTopics = true
	}
	return !hasTopics
}

// acceptRefetches removes two findings about each node that may refetch: a missing metadata log, and a
// directory id that the quorum doesn't know. Both only matter if the quorum needs the node's vote.
// The first is also removed from the report's list of problems.
func (c *Cluster) acceptRefetches() {
	report := c.Report
	for _, d := range report.Dirs {
		if !c.MayRefetch(d) {
			continue
		}
		report.Withdraw(func(f finding.Finding) bool { return LacksMetadataLog(d, f) || LacksVote(d, f) })
		report.Problems = slices.DeleteFunc(report.Problems, func(p *facts.Problem) bool { return LacksMetadataLog(d, *p.Finding) })
	}
}

// acceptLostQuorumStates removes the finding about a node that has lost its quorum-state, if another node is the leader.
// No voter can then tell the node that it is the leader itself.
func (c *Cluster) acceptLostQuorumStates() {
	for _, d := range c.Report.Dirs {
		if c.Quorum != nil && c.AgainstOtherLeader(d) == "" {
			c.Report.Withdraw(func(f finding.Finding) bool { return LacksQuorumState(d, f) })
		}
	}
}

// LacksQuorumState reports whether a finding says that a controller without a quorum-state may still be known as the leader.
func LacksQuorumState(d *facts.LogDir, f finding.Finding) bool {
	return f.Code == finding.QuorumStateMalformed && logdir.Same(f.File, d.Path)
}

// LacksMetadataLog reports whether a finding says that a log dir has no metadata log, however its path is spelled.
func LacksMetadataLog(d *facts.LogDir, f finding.Finding) bool {
	return f.Code == finding.MetadataLogMissing && logdir.Same(f.Dir(), d.Path)
}

// LacksVote reports whether a finding says that the quorum doesn't know the directory id of a log dir.
func LacksVote(d *facts.LogDir, f finding.Finding) bool {
	meta := d.Evidence.Listing.MetaProperties
	return f.Code == finding.QuorumMismatch && meta != nil && logdir.Same(f.File, meta.Path)
}
