package evidence

import (
	"cmp"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Dir is a log dir (one entry of log.dirs), together with its broker and the KRaft metadata of its cluster. The
// checks use these to decide what the log dir should contain.
type Dir struct {
	// Listing is the log dir. For a partition outside of a log dir, it has no files.
	Listing *logdir.Dir
	Path    string
	// Place says how the broker was left when the check began.
	Place situation.Place
	// CleanShutdown means that there is a clean-shutdown marker. BrokerRunning also holds for an archive that was made
	// while the broker ran.
	CleanShutdown, BrokerRunning bool
	// MetaProperties is the content of meta.properties, nil if it is missing or damaged.
	MetaProperties *statefile.MetaProperties
	// Cluster is the content of the metadata log, nil if none is available.
	Cluster *Cluster
	// Broker is the process that uses the log dir.
	Broker Broker
	// Elsewhere has the ids of the broker's log dirs that weren't given, including failed ones. OnUnseenDisks are
	// the partitions that the metadata assigns to them, and that none of the given log dirs has.
	Elsewhere     []statefile.UUID
	OnUnseenDisks []string

	setup      Setup
	brokerUser brokerUser
}

// NewDir joins a log dir with its broker and the newest metadata of its cluster. s has everything that the user
// gave: all log dirs, the copies of the metadata log (s.Clusters), and the broker's configuration.
func NewDir(listing *logdir.Dir, s Setup) *Dir {
	if !slices.Contains(s.Dirs, listing) {
		// If the log dir was listed again, its earlier listing would look like a second node with the same id.
		isEarlierListing := func(o *logdir.Dir) bool { return o.Path == listing.Path }
		s.Dirs = append(slices.DeleteFunc(slices.Clone(s.Dirs), isEarlierListing), listing)
	}
	if s.Grouping == nil || !slices.Equal(s.Grouping.dirs, s.Dirs) {
		s.Grouping = GroupByBroker(s.Dirs, s.Config, func() Clusters { return s.Clusters })
	}
	place := situation.PlaceOfDir(listing).Value
	d := &Dir{
		Listing:       listing,
		Path:          listing.Path,
		Place:         place,
		CleanShutdown: listing.Clean(),
		BrokerRunning: place.Live(),
		Broker:        s.brokerOf(listing),
		setup:         s,
	}
	d.brokerUser = brokerUserOf(listing, &d.Broker, s.User)
	if m := listing.Meta(); m.OK() {
		d.MetaProperties = &m.Value
	}
	if d.Broker.mayUseMetadataLog() {
		d.findCluster()
	}
	// Find out whether the node is a broker, a controller or both, and who the voters are.
	d.findRole()
	d.findUnseenDisks()
	return d
}

// mayUseMetadataLog is false for Graylog, which writes a log dir without any cluster, and for a broker that is configured
// for ZooKeeper. Such a broker still has a metadata log if its migration to KRaft was reverted.
func (b *Broker) mayUseMetadataLog() bool {
	isConfiguredForZooKeeper := b.Config != nil && b.Config.UsesZooKeeper()
	return b.Mode != Graylog && !isConfiguredForZooKeeper
}

// findCluster chooses the metadata of the log dir, and corrects the broker's mode by it.
func (d *Dir) findCluster() {
	d.Cluster = d.clusterOfBroker()
	// Only that metadata shows whether the disk is newly formatted. If so, the disk may replace the broker's only one, so
	// prefer metadata which shows that the cluster has run, even if it comes from another node's log dir.
	if d.Broker.HasAllDirsFromConfig && d.newlyFormatted() {
		d.Cluster = cmp.Or(d.PastMetadata(), d.Cluster)
	}
	// A metadata log suggests KRaft. Unless the user named the log with --metadata, that is only a guess, because
	// it may be left over from a reverted migration.
	if d.Cluster != nil && d.Broker.Mode == ZooKeeper {
		d.Broker.Mode = KRaft
		d.Broker.ModeGuessed = !d.Cluster.Named
	}
}

// clusterOfBroker returns the metadata that belongs to this log dir, or else to another one of its broker, because the
// metadata doesn't know a new disk yet. It returns nil if there is none.
func (d *Dir) clusterOfBroker() *Cluster {
	if own := d.setup.clustersFor(d.Listing).Of(d.Listing, d.MetaProperties); own != nil {
		return own
	}
	for _, other := range d.Broker.Dirs {
		isSameNode := other != d.Listing && haveOneNodeID(d.Listing, other) && conflict(d.Listing, other) == ""
		if !isSameNode {
			continue
		}
		c := d.setup.Clusters.Of(other, new(other.Meta().Value))
		if c == nil {
			continue
		}
		// Without the configuration, a partition that was moved to the new disk must confirm the cluster.
		if d.Broker.HasAllDirsFromConfig || c.explainsPartitionsOf(d.Listing) {
			return c
		}
	}
	return nil
}

// Unread joins the errors of meta.properties and the checkpoint files that exist, but couldn't be read. Missing
// and damaged ones don't count: a check of these files reports them.
func (d *Dir) Unread() error {
	errs := []error{d.Listing.Meta().Unread()}
	for _, kind := range logdir.Checkpoints {
		errs = append(errs, d.Listing.Checkpoint(kind).Unread())
	}
	return errors.Join(errs...)
}

// Offsets are a partition's entries in log-start-offset-checkpoint, replication-offset-checkpoint and
// cleaner-offset-checkpoint. −1 means no entry.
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
