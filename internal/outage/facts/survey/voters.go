package survey

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// A dynamic KRaft quorum knows each voter by its node id and its directory id. A replaced disk has a new
// directory id, so its controller starts as an observer. This file finds such controllers, so that the
// operator can be told to add them to the quorum again.

// controllerDisk is the log dir in which a node keeps its metadata log.
type controllerDisk struct {
	node        int32
	directoryID statefile.UUID
	// newController means that the node is configured as a controller, and has never run on this disk.
	newController bool
	// staticConfig means that the configuration has controller.quorum.voters.
	staticConfig bool
	// voters are the directory ids of the voters, by the newest source; nil if there is none. A static
	// quorum has only zero ids.
	voters map[int32]statefile.UUID
}

// listing says how the quorum lists the node.
func (d controllerDisk) listing() facts.VoterListing {
	listed, isVoter := d.voters[d.node]
	switch {
	case isVoter && listed != statefile.ZeroUUID && listed != d.directoryID:
		return facts.ListedWithOldID
	case isVoter, !d.newController:
		return facts.ListedAsIs
	case d.voters == nil && !d.staticConfig:
		return facts.ListingUnknown
	case isDynamic(d.voters):
		return facts.NotListed
	}
	return facts.ListedAsIs
}

// isDynamic reports whether any voter has a directory id, which only a dynamic quorum records.
func isDynamic(voters map[int32]statefile.UUID) bool {
	for _, id := range voters {
		if id != statefile.ZeroUUID {
			return true
		}
	}
	return false
}

// reportNonVoters adds the controllers to the report that the quorum doesn't list with their current disk.
func (c *Cluster) reportNonVoters() {
	for _, d := range c.Report.Dirs {
		meta := d.Evidence.MetaProperties
		broker := &d.Evidence.Broker
		if meta == nil || meta.DirectoryID == nil || !holdsMetadataLog(d) {
			continue
		}
		// d.New means that no file shows that a node has run on this log dir. BootstrapsTopics means that kafsck
		// rebuild-metadata has prepared it to begin a new metadata log, so it doesn't count as a replaced disk.
		disk := controllerDisk{
			node:          d.Evidence.NodeID(),
			directoryID:   *meta.DirectoryID,
			newController: d.New && broker.HasAllDirsFromConfig && broker.Role == evidence.RoleController && !d.Evidence.BootstrapsTopics(),
			staticConfig:  broker.HasAllDirsFromConfig && len(broker.Config.Voters()) > 0,
			voters:        c.voterDirectories(d),
		}
		if listing := disk.listing(); listing != facts.ListedAsIs {
			c.Report.NonVoters = append(c.Report.NonVoters, facts.NonVoter{LogDir: d, Listing: listing, OldDirectoryID: disk.voters[disk.node]})
		}
	}
}

// holdsMetadataLog reports whether a log dir has the metadata log, or gets it by the configuration.
func holdsMetadataLog(d *facts.LogDir) bool {
	if broker := &d.Evidence.Broker; broker.HasAllDirsFromConfig {
		return logdir.Same(d.Path, broker.Config.MetadataLogDir)
	}
	return d.Evidence.Listing.Has(logdir.MetadataTopic, 0)
}

// voterDirectories returns the voters in the --quorum file, or else those in the metadata log.
func (c *Cluster) voterDirectories(d *facts.LogDir) map[int32]statefile.UUID {
	voters := make(map[int32]statefile.UUID)
	switch {
	case c.MayRefetch(d): // the --quorum file was given, and shows that this node can fetch the metadata log again
		for _, member := range c.Quorum.Voters {
			voters[member.Node] = member.DirectoryID
		}
	case d.Evidence.Cluster != nil:
		for _, voter := range d.Evidence.Cluster.Voters {
			voters[voter.ID] = voter.DirectoryID
		}
	}
	if len(voters) == 0 {
		return nil
	}
	return voters
}
