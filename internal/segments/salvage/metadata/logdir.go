package metadata

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// This file reads what each broker's log dir shows about its cluster: the ids, the replicas, and what is left of
// the KRaft metadata log. Lost cluster metadata is reconstructed from that.

// UUID is an id of a topic or of a log dir.
type UUID = statefile.UUID

// LogDir is what a log dir contains about its cluster.
type LogDir struct {
	Path      string
	ClusterID string
	Node      int32 // −1 if it is unknown
	ID        UUID  // directory.id; UnassignedDirectoryID before release 3.7
	Replicas  []Replica
	ReadAt    int64 // for a digest, when its newest part was read, in epoch milliseconds; 0 for a log dir
	// EndsUncertain is set for a digest whose logs may be longer than it shows, because the broker was running, or
	// because scrub hadn't read everything yet.
	EndsUncertain bool

	Log  string // the directory of its metadata log, "" if there is none
	Copy *Copy  // that log, replayed up to its first damage; nil if that part is empty
	// ProducerID is the highest producer id in the log dir, −1 if there is none.
	ProducerID int64
	// Keys has the group ids and transactional ids that were found, by the name of their internal topic. Each is
	// stored in the partition given by its hash, so they show how many partitions that topic has.
	Keys map[string][]Key
	// Nameless are the partition directories without a topic id, because their partition.metadata is missing or
	// unusable. No KRaft cluster accepts them as they are.
	Nameless []string
	Running  bool // a broker is using it

	broker     evidence.Broker // what is known about the node that uses it
	changeable bool            // new metadata can be installed here: its node is known, and it isn't in an archive
	bootstraps bool            // it has a bootstrap.checkpoint, which must be moved aside for a new one
}

// Replica is a partition directory, in the state after the next startup of its broker.
type Replica struct {
	Path      string
	Topic     string
	TopicID   UUID
	Partition int32
	Node      int32
	LogDir    UUID
	Stray     bool  // whether the directory is marked as stray, and must be renamed first
	Loads     bool  // whether the broker can load it
	Epoch     int32 // leader epoch of the last record, −1 if there is none
	LogEnd    int64
	Tiered    bool // whether the files show that the topic uses tiered storage

	// possibleEpoch is the latest epoch in which the log may have records after LogEnd. It is nil if LogEnd is certain.
	possibleEpoch *int32
}

// Copy is a copy of the metadata log.
type Copy struct {
	Path   string // path of the partition directory
	Node   int32
	Damage []finding.Finding // findings of severity error, including a lost end that the other files prove
	*cluster.Result
	// LastReadable is the offset of the last record that can be read, also after damage.
	LastReadable int64

	partition *logdir.Partition
}

// readTarget reads the log dir of a broker, its digest, or a saved directory __cluster_metadata-0.
// In a log dir, it reads what the broker reads when it starts.
func readTarget(ctx context.Context, s *store.Store, target *logdir.Target) (d *LogDir, err error) {
	d = &LogDir{Path: target.Path, Node: -1, ID: statefile.UnassignedDirectoryID, ProducerID: -1, Running: s.FS().LockedNear(target.Path)}
	switch {
	case target.File != nil:
		err = d.readDigest(s.FS())
	case target.LogDir != nil:
		err = errors.Join(d.readIDs(target.LogDir), d.Read(ctx, s, target.LogDir))
		d.broker = s.DirEvidence(target.LogDir).Broker
		inArchive := s.FS().InArchive(d.Path)
		d.changeable = d.Node >= 0 && !inArchive
		d.bootstraps = target.LogDir.Bootstrap != nil
	case target.Partition.ParsedName.Topic == logdir.MetadataTopic:
		err = d.readCopy(ctx, target.Partition)
		if d.Copy != nil {
			for _, v := range d.Copy.Voters {
				d.broker.Voters = append(d.broker.Voters, v.ID)
			}
		}
	default:
		err = fmt.Errorf("%s: is not a log dir, a digest.kfd from kafsck scrub, or a copy of %s; give the log dirs of the brokers", d.Path, logdir.MetadataTopic)
	}
	return d, err
}

// readDigest reads the summary file (digest) that kafsck scrub has written for a broker whose log dirs
// aren't available. A digest contains neither the log dir of a partition nor
// producer ids.
func (d *LogDir) readDigest(fsys *logdir.FS) error {
	f, err := digest.Open(fsys, d.Path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	d.Node, d.ClusterID = f.BrokerID, f.ClusterID
	d.EndsUncertain = !f.Stopped
	for _, ref := range f.Refs {
		p, err := f.Load(ref)
		if err != nil {
			return err
		}
		d.ReadAt = max(d.ReadAt, p.ReadAt)
		if p.Topic == logdir.MetadataTopic {
			continue
		}
		if !p.HasID() {
			d.Nameless = append(d.Nameless, d.Path+": "+p.String())
			continue
		}
		d.Replicas = append(d.Replicas, d.replicaInDigest(p))
	}
	return nil
}

// replicaInDigest describes a partition of a digest by the records that it is known to have.
func (d *LogDir) replicaInDigest(p *digest.Partition) Replica {
	r := Replica{Path: d.Path, Topic: p.Topic, TopicID: p.ID, Partition: p.Number, Node: d.Node, LogDir: d.ID, Loads: true, LogEnd: p.End}
	if d.EndsUncertain {
		// scrub may have read the newest segment days before it read the checkpoints.
		r.LogEnd = max(p.End, p.HighWatermark)
		r.possibleEpoch = new(p.Epochs.Latest())
	}
	// A broker that was elected but wrote nothing has a later epoch in its leader-epoch-checkpoint. That epoch must not
	// make it the leader of a longer replica.
	r.Epoch, _ = p.Epochs.At(r.LogEnd - 1)
	return r
}

// readIDs reads the ids of the node, the cluster and the log dir from meta.properties.
func (d *LogDir) readIDs(dir *logdir.Dir) error {
	meta := dir.Meta()
	if !meta.OK() && !meta.Absent() {
		return meta.Err
	}
	m := meta.Value
	d.Node, d.ClusterID = m.ID(), dir.ClusterID()
	if m.DirectoryID != nil {
		d.ID = *m.DirectoryID
	}
	return nil
}

// Read reads the partitions of a log dir for the node that d names.
func (d *LogDir) Read(ctx context.Context, s *store.Store, dir *logdir.Dir) error {
	d.Keys = map[string][]Key{}
	errs := []error{dir.Unread()} // the I/O errors from listing the log dir, if any
	for _, ref := range dir.Partitions {
		name := ref.ParsedName
		transient := name.Marker == logdir.Delete || name.Marker == logdir.Future // the suffix -delete or -future
		unusedMetadataLog := name.Topic == logdir.MetadataTopic && !name.IsMetadata()
		if ctx.Err() != nil || transient || unusedMetadataLog {
			continue
		}
		p, err := ref.Open()
		switch {
		case err != nil:
		case name.IsMetadata():
			err = d.readCopy(ctx, p)
		default:
			// readCoordinator collects Keys and producer ids from __consumer_offsets and __transaction_state.
			err = errors.Join(d.readReplica(ctx, s, p), d.readCoordinator(ctx, p))
		}
		errs = append(errs, err)
	}
	if len(d.Replicas) > 0 && d.Node < 0 {
		errs = append(errs, fmt.Errorf("%s: has no meta.properties, so it is unknown which broker these partitions belong to", d.Path))
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return errors.Join(errs...)
}

// readReplica adds a partition directory, in the state that the broker's log recovery would leave.
func (d *LogDir) readReplica(ctx context.Context, s *store.Store, p *logdir.Partition) error {
	o := s.StartupOptions(p)
	o.OnlyOutcome = true // read only what a starting broker reads, which is enough for the offsets, epochs and producers
	plan, err := startup.Partition(ctx, p, o)
	if err != nil {
		return err
	}
	d.ProducerID = max(d.ProducerID, plan.Producers.HighestProducer())
	name, id := p.ParsedName, p.TopicID()
	if !id.OK() {
		d.Nameless = append(d.Nameless, p.Path)
		return id.Unread() // nil if the file is just missing or damaged
	}
	d.Replicas = append(d.Replicas, Replica{
		Path: plan.Path, Topic: name.Topic, TopicID: id.Value, Partition: name.Partition, Node: d.Node, LogDir: d.ID,
		Stray: name.Marker == logdir.Stray, Loads: plan.Loads, Epoch: leaderepoch.History(plan.Epochs).Latest(), LogEnd: plan.LogEnd,
		Tiered: s.Bounds(p).Enabled.On,
	})
	return nil
}

// readCopy reads the copy of the metadata log up to its first gap or other damage.
func (d *LogDir) readCopy(ctx context.Context, p *logdir.Partition) error {
	d.Log = p.Path
	var damage []finding.Finding
	result, err := cluster.Read(ctx, targetOf(p), topiclog.All, func(f finding.Finding) {
		if f.Severity == finding.Error {
			damage = append(damage, f)
		}
	})
	if err != nil {
		return err
	}
	if loss, ok := evidence.LostEndOfMetadata(p, result.LastOffset); ok {
		damage = append(damage, loss)
	}
	// The replay goes on after damage.
	lastReadable := result.LastOffset
	if result.IntactOffset < lastReadable { // replay it again, but stop at the damage
		result, err = cluster.Read(ctx, targetOf(p), result.IntactOffset, func(finding.Finding) {})
	}
	if err == nil && result.LastOffset >= 0 {
		d.Copy = &Copy{Path: p.Path, partition: p, Node: d.Node, Damage: damage, Result: result, LastReadable: lastReadable}
	}
	return err
}

func targetOf(p *logdir.Partition) *logdir.Target { return &logdir.Target{Path: p.Path, Partition: p} }
