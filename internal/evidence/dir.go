package evidence

import (
	"errors"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// Dir is a log dir together with what its cluster knows.
type Dir struct {
	// Listing is the log dir. For a partition that is alone, it has no files.
	Listing *logdir.Dir
	Path    string
	// Clean means that there is a clean-shutdown marker, Live that a broker is
	// running.
	Clean, Live bool
	// Meta is the content of meta.properties, nil if it is missing or damaged.
	Meta *statefile.MetaProperties
	// Cluster is the content of the metadata log, nil if none is available.
	Cluster *Cluster

	policy func(*logdir.Partition) Policy
	user   user
}

// NewDir joins a log dir with the newest metadata of its cluster. policy returns the
// cleanup policy of a partition in it.
func NewDir(listing *logdir.Dir, clusters Clusters, policy func(*logdir.Partition) Policy) *Dir {
	d := &Dir{Listing: listing, Path: listing.Path, Clean: listing.Clean(), Live: listing.Running(), policy: policy, user: newUser(listing)}
	if m := listing.Meta(); m.OK() {
		d.Meta = &m.Value
	}
	d.Cluster = clusters.Of(d.Path, d.Meta)
	return d
}

// Unread joins the errors of the small files whose content is unknown. Missing and
// damaged ones don't count: a check of these files reports them.
func (d *Dir) Unread() error {
	errs := []error{d.Listing.Meta().Unread()}
	for _, kind := range logdir.Checkpoints {
		errs = append(errs, d.Listing.Checkpoint(kind).Unread())
	}
	return errors.Join(errs...)
}

// Offsets are a partition's entries in the checkpoints of a log dir. −1 means
// no entry.
type Offsets struct{ LogStart, HighWatermark, CleanedTo int64 }

// Offsets returns a partition's entries in the checkpoints.
func (d *Dir) Offsets(topic string, partition int32) Offsets {
	find := func(kind logdir.Kind) int64 {
		if offset, ok := d.Listing.Checkpoint(kind).Value.Lookup(topic, partition); ok {
			return offset
		}
		return -1
	}
	return Offsets{find(logdir.KindLogStarts), find(logdir.KindHighWatermarks), find(logdir.KindCleanerOffsets)}
}
