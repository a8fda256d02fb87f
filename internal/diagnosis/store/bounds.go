package store

import (
	"cmp"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

// Bounds returns where a partition begins, and what is known about its offsets in remote storage.
func (s *Store) Bounds(p *logdir.Partition) tier.Range {
	remote := s.Config(p).remote
	return tier.NewRange(remote.enabled, situation.LogStartOf(p).Checkpointed(), p.FirstBase(), remote.catalog)
}

// remoteFacts is the part of a partition's remote range that doesn't depend on its local segments.
type remoteFacts struct {
	enabled tier.Setting
	catalog remotelog.Catalog
}

// remoteFacts returns these facts for a partition whose other settings have been resolved.
func (s *Store) remoteFacts(p *logdir.Partition, c *TopicConfig) remoteFacts {
	switch {
	case s.stagedRemote != nil:
		return *s.stagedRemote
	case !p.HasName || p.ParsedName.IsMetadata():
		return remoteFacts{}
	}
	return remoteSources{
		topic:         c.Topic,
		inConfig:      c.RemoteStorage.Value,
		described:     c.Described,
		hasIndexCache: func() bool { return s.DirEvidence(p.LogDir()).Broker.HasIndexCache() },
		catalog: func(key remotelog.Key) remotelog.Catalog {
			return s.RemoteLogMetadata(p.LogDir()).Catalog(key, s.brokerOf(p.LogDir()))
		},
	}.factsOf(p)
}

// remoteSources are the inputs of a run that know about a topic's remote storage.
type remoteSources struct {
	topic         *cluster.Topic   // in the metadata log, or nil
	inConfig      bool             // remote.storage.enable of that topic
	described     *described.Topic // in the --leaders file, or nil
	catalog       func(remotelog.Key) remotelog.Catalog
	hasIndexCache func() bool
}

// factsOf combines the sources for one partition.
func (from remoteSources) factsOf(p *logdir.Partition) remoteFacts {
	var signs tier.Signs
	topicID := p.TopicID().Value
	if from.topic != nil {
		signs.InMetadataLog = &from.inConfig
		topicID = from.topic.ID
	}
	if from.described != nil {
		signs.InLeadersFile = new(from.described.Tiered())
		topicID = cmp.Or(topicID, from.described.ID)
	}
	// Most topics aren't tiered, so avoid reading __remote_log_metadata if a config says so.
	if setting := signs.Setting(); setting.Source != tier.Unknown && !setting.On {
		return remoteFacts{enabled: setting}
	}
	catalog := from.catalog(remotelog.Key{TopicID: topicID, Partition: p.ParsedName.Partition})
	signs.HasStoredSegments = slices.ContainsFunc(catalog.Segments, func(s remotelog.Segment) bool { return !s.Deleted })
	if p.LogDir().OfBroker() && from.hasIndexCache() {
		start := situation.LogStartOf(p)
		signs.HasIndexCache = true
		signs.StartBelowSegments = start.HasLine() && start.Value < p.FirstBase()
	}
	return remoteFacts{signs.Setting(), catalog}
}

// RemoteLogMetadata returns the replicas of __remote_log_metadata in a log dir, and in the other log dirs of its
// cluster. d may be nil.
func (s *Store) RemoteLogMetadata(d *logdir.Dir) *remotelog.Library {
	id := d.ClusterID()
	isAlone := id == "" || !slices.Contains(s.Dirs(), d)
	key := libraryKey{clusterID: id}
	if isAlone {
		key = libraryKey{alone: d}
	}
	k := s.cache.Load()
	return loadOrStore(k, k.libraries, key, sync.OnceValue(func() *remotelog.Library {
		var dirs []*logdir.Dir
		switch {
		case !isAlone:
			dirs = slices.DeleteFunc(s.Dirs(), func(o *logdir.Dir) bool { return o.ClusterID() != id })
		case d != nil:
			dirs = append(dirs, d)
		}
		return remotelog.NewLibrary(s.ctx, dirs, remoteLogPartitions(s.Cluster(d), s.options.Leaders))
	}))()
}

// brokerOf returns what the broker of a log dir knew about the replicas of __remote_log_metadata. d may be nil.
func (s *Store) brokerOf(d *logdir.Dir) remotelog.Broker {
	if d == nil {
		return remotelog.Broker{}
	}
	own := s.BrokerMetadata(d)
	if own == nil || !own.Current() {
		return remotelog.Broker{}
	}
	return remotelog.Broker{Node: d.Node(), Metadata: own.Image, Topic: own.Topic(topics.RemoteLogMetadata.String(), statefile.ZeroUUID)}
}

// libraryKey names either a cluster, or a log dir that isn't known to belong to the others.
type libraryKey struct {
	clusterID string
	alone     *logdir.Dir
}

// remoteLogPartitions returns the number of partitions of __remote_log_metadata, or 0 if it is unknown.
func remoteLogPartitions(metadata *evidence.Cluster, leaders *described.Cluster) int32 {
	name := topics.RemoteLogMetadata.String()
	if metadata != nil && metadata.Current() {
		if topic := metadata.Topic(name, statefile.ZeroUUID); topic != nil {
			return int32(len(topic.Partitions))
		}
	}
	if topic := leaders.TopicWithSettings(name, statefile.ZeroUUID); topic != nil {
		return topic.PartitionCount
	}
	return 0
}

// LearnLeaders adds the topics' settings from the saved output of kafka-topics.sh --describe. Call it before a command
// uses the store. It does nothing if leaders is nil, or already known.
func (s *Store) LearnLeaders(leaders *described.Cluster) {
	if leaders != nil && leaders != s.options.Leaders {
		s.options.Leaders = leaders
		s.forgetConclusions()
	}
}
