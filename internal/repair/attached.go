package repair

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/statefile"
)

// This file is about replicas that the operator has put on another disk than their log dir. The directory of such a
// replica is a symbolic link or a mount point.
//
// The functions only plan. They return changes that package journal carries out later, in a way that can be
// undone: MoveAway moves a file or a directory into the journal's own directory.

// isLinkOrMount reports whether the replica's directory is a link or a mount point. Moving a link
// would leave the old files where they are, and a mount point can't be moved.
func (r *replica) isLinkOrMount() bool {
	return r.Listing != nil && (r.Listing.Link != "" || place.IsMountPoint(r.Path))
}

// removalChanges returns the changes that remove a replica's log. A link or a mount point stays, so that
// the broker fetches the records to the same disk.
func (p *partition) removalChanges(r *replica) []journal.Change {
	if !r.isLinkOrMount() {
		return []journal.Change{journal.MoveAway(r.Path)}
	}
	var changes []journal.Change
	for _, e := range r.Listing.Files() {
		changes = append(changes, journal.MoveAway(e.Path))
	}
	return append(changes, p.emptyReplica(r))
}

// emptyReplica returns the change that writes the one file which a replica without records needs. That is
// partition.metadata, because a broker renames a directory without a topic id to -stray. If there is no topic id,
// it is an empty first segment.
func (p *partition) emptyReplica(r *replica) journal.Change {
	if p.TopicID == statefile.ZeroUUID { // before Kafka 2.8
		return journal.Write(filepath.Join(r.Path, logdir.FileName(0, logdir.KindLog)), []byte{})
	}
	content := statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: p.TopicID})
	return journal.Write(filepath.Join(r.Path, logdir.KindPartitionMetadata.String()), content)
}
