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
		brokerUser:    brokerUserOf(listing, s.User),
	}
	if m := listing.Meta(); m.OK() {
		d.MetaProperties = &m.Value
	}
	// Find the metadata, unless the broker doesn't use any. After a reverted migration to KRaft, the metadata
	// log remains although the broker is back on ZooKeeper. Graylog writes a log dir without any cluster.
	b := &d.Broker
	configuredForZooKeeper := b.Config != nil && b.Config.UsesZooKeeper()
	if b.Mode != Graylog && !configuredForZooKeeper {
		d.Cluster = s.clustersFor(listing).Of(listing, d.MetaProperties)
		// The metadata doesn't know a new disk yet, so try the broker's other log dirs, unless their ids contradict this
		// one's. Without the configuration, a partition that was moved to the new disk must confirm the cluster.
		for _, o := range b.Dirs {
			if d.Cluster != nil || o == listing || !haveOneNodeID(listing, o) || conflict(listing, o) != "" {
				continue
			}
			c := s.Clusters.Of(o, new(o.Meta().Value))
			if c == nil {
				continue
			}
			if b.HasAllDirsFromConfig || c.explainsPartitionsOf(listing) {
				d.Cluster = c
			}
		}
		// A freshly formatted disk may replace the broker's only one. Prefer metadata which shows that the
		// cluster has run (PastMetadata), even if it comes from another node's log dir.
		if b.HasAllDirsFromConfig && d.newlyFormatted() {
			d.Cluster = cmp.Or(d.PastMetadata(), d.Cluster)
		}
		// A metadata log suggests KRaft. Unless the user named the log with --metadata, that is only a guess, because
		// it may be left over from a reverted migration.
		if d.Cluster != nil && b.Mode == ZooKeeper {
			b.Mode, b.ModeGuessed = KRaft, !d.Cluster.Named
		}
	}
	// Find out whether the node is a broker, a controller or both, and who the voters are.
	d.findRole()
	d.findUnseenDisks()
	return d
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
