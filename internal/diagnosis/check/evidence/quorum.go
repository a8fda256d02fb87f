package evidence

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file checks that a KRaft node can rejoin its quorum, by comparing its configuration, quorum-state and directory
// id with the recorded voters.
//
// A static quorum takes its voters from controller.quorum.voters, and a dynamic one records them in the metadata
// log (Cluster.Voters).

// ownMetadataLog returns the metadata log in this log dir, nil if there is none in use.
func (d *Dir) ownMetadataLog() *Cluster {
	for _, c := range d.setup.Clusters { // the metadata logs of all nodes that the user gave
		if c.Path == filepath.Join(d.Path, MetadataDir) && d.Broker.Mode == KRaft {
			return c
		}
	}
	return nil
}

// reportChangedStaticVoters compares controller.quorum.voters with the voters that quorum-state has from the last run.
// Releases up to 3.7 refuse to start if they differ (QuorumState.initialize), and later ones don't compare them.
func (f *startupCheck) reportChangedStaticVoters() {
	b, own := &f.Broker, f.ownMetadataLog()
	if own == nil || b.Config == nil || own.QuorumState == nil {
		return
	}
	// Only a dynamic quorum writes version 1 of quorum-state.
	if isDynamic := len(own.Voters) > 0 || own.QuorumState.DataVersion > 0; isDynamic {
		return
	}
	before, now := own.voterIDs(), b.Config.Voters()
	// changed are the ids that are in only one of the two lists.
	changed := slices.DeleteFunc(slices.Concat(before, now), func(id int32) bool { return slices.Contains(before, id) && slices.Contains(now, id) })
	const differ = "controller.quorum.voters has the nodes %v, but quorum-state has %v"
	settings := b.Config.Settings
	hasRunInQuorum := own.LastEpoch > 0 // the leader epoch of the last record in its metadata log
	configuredAsDynamic := settings["controller.quorum.voters"] == "" && settings["controller.quorum.bootstrap.servers"] != ""
	switch {
	case b.Role == RoleController && hasRunInQuorum && configuredAsDynamic:
		f.reportError(finding.QuorumMismatch, f.Path, "the node doesn't vote", "the quorum is static, but the configuration lacks controller.quorum.voters")
	case len(now) == 0, len(own.QuorumState.CurrentVoters) == 0: // there is nothing to compare
	case len(changed) > 0 && b.Release.Before(3, 8):
		f.reportError(finding.QuorumMismatch, f.Path, brokerDoesNotStart, differ, now, before)
	// After one change, every old majority overlaps every new one. After more changes, that isn't guaranteed.
	case len(changed) > 1 && b.Role == RoleController:
		f.reportUnverified(finding.QuorumMismatch, f.Path, "nodes without the newest metadata may elect a leader", differ, now, before)
	}
}

// forgottenLeadership checks a controller that has lost its quorum-state file. Such a node exits if
// another voter tells it that it is the leader (KafkaRaftClient.maybeTransition). witness is such
// a voter, or −1. unseen means that the files of some voters weren't given.
func (d *Dir) forgottenLeadership() (witness int32, unseen bool) {
	own := d.ownMetadataLog()
	// A node whose metadata log has a leader epoch above 0 has been in a quorum, and so must have had the file.
	lostFile := own != nil && own.QuorumState == nil && own.LastEpoch > 0
	if !lostFile || d.BrokerRunning || d.Broker.Role != RoleController {
		return -1, false
	}
	for _, id := range d.Broker.Voters {
		// Find this voter's metadata log. A node of another cluster may have the same id.
		i := slices.IndexFunc(d.setup.Clusters, func(c *Cluster) bool {
			return c.NodeID != nil && *c.NodeID == id && c.isClusterOf(d.Listing, d.MetaProperties)
		})
		if i < 0 {
			unseen = unseen || id != d.NodeID()
			continue
		}
		q := d.setup.Clusters[i].QuorumState
		namesThisNode := q != nil && id != d.NodeID() && q.LeaderID == d.NodeID()
		// The voter's memory only counts if the metadata log shows no later epoch. d.Cluster is the log that is used
		// for this log dir, and may be another node's.
		if namesThisNode && q.LeaderEpoch >= d.Cluster.LastEpoch {
			return id, false
		}
	}
	return -1, unseen
}

const endsAsLeader = "the node exits as soon as another voter names it as the leader"

// reportLostQuorumState warns of a lost quorum-state file if the files of some voters weren't given, so that one of
// them may still name this node as the leader. It says nothing if the node's metadata log is damaged.
func (f *startupCheck) reportLostQuorumState() {
	if _, unseen := f.forgottenLeadership(); unseen && len(f.ownMetadataLog().Damage) == 0 {
		f.reportUnverified(finding.QuorumStateMalformed, f.Path, endsAsLeader, "controller %d has no quorum-state file, so the other controllers must elect a leader before it starts", f.NodeID())
	}
}

// reportLostQuorumState reports a lost quorum-state file if another voter is known to name this node as the leader.
func (a *stateBuilder) reportLostQuorumState() {
	// Only the metadata partition has this file. Skip it if its directory has a suffix (Marker) such as -delete.
	if !a.partition.ParsedName.IsMetadata() || a.partition.ParsedName.Marker != logdir.NoMarker || !a.partition.Quorum().Absent() {
		return
	}
	if witness, _ := a.logDir.forgottenLeadership(); witness >= 0 {
		f := finding.At(finding.QuorumStateMalformed, filepath.Join(a.partition.Path, logdir.KindQuorumState.String()))
		f.Message, f.Broker = fmt.Sprintf("the file is missing, and node %d remembers this node as the leader", witness), endsAsLeader
		a.Findings = append(a.Findings, f)
	}
}

// checkVoterDirectoryID reports a controller that a dynamic quorum knows by another directory id
// (VoterSet.isVoter).
func (f *startupCheck) checkVoterDirectoryID() {
	if f.Cluster == nil || f.MetaProperties == nil || f.MetaProperties.DirectoryID == nil || !f.Listing.Has(logdir.MetadataTopic, 0) {
		return
	}
	voters := f.Cluster.Voters
	i := slices.IndexFunc(voters, func(v cluster.Voter) bool { return v.ID == f.NodeID() })
	if i >= 0 && voters[i].DirectoryID != statefile.ZeroUUID && voters[i].DirectoryID != *f.MetaProperties.DirectoryID {
		isError := len(voters) == 1 // without its only voter the quorum can't work; otherwise this is a warning
		f.report(isError, finding.QuorumMismatch, f.metaPath(), "the node doesn't vote",
			"the quorum knows node %d by the directory.id %s, but %s has %s", f.NodeID(), voters[i].DirectoryID, f.Path, f.MetaProperties.DirectoryID)
	}
}
