package planned

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

// IsLinkOrMount reports whether the operator has put a replica on another disk than its log dir. Moving a link would
// leave the old files where they are, and a mount point can't be moved.
func IsLinkOrMount(r *survey.Replica) bool {
	return r.Listing != nil && (r.Listing.Link != "" || place.IsMountPoint(r.Path))
}

// Removal returns the changes that remove a replica's log. A link or a mount point stays, so that
// the broker fetches the records to the same disk.
func Removal(p *survey.Partition, r *survey.Replica) []journal.Change {
	if !IsLinkOrMount(r) {
		return []journal.Change{journal.MoveAway(r.Path)}
	}
	var changes []journal.Change
	for _, e := range r.Listing.Files() {
		changes = append(changes, journal.MoveAway(e.Path))
	}
	return append(changes, EmptyReplica(p, r, 0)...)
}

// EmptyReplica returns the changes that write the files of a replica without records, whose next offset is end. It needs
// partition.metadata, because a broker renames a directory without a topic id to -stray. An empty segment sets the next
// offset, and shows that no log has been lost since.
func EmptyReplica(p *survey.Partition, r *survey.Replica, end int64) (changes []journal.Change) {
	if p.TopicID != statefile.ZeroUUID { // since Kafka 2.8
		content := statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: p.TopicID})
		changes = append(changes, journal.Write(filepath.Join(r.Path, logdir.KindPartitionMetadata.String()), content))
	}
	return append(changes, journal.Write(filepath.Join(r.Path, logdir.FileName(end, logdir.KindLog)), []byte{}))
}
