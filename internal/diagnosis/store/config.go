package store

import (
	"math"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file works out a partition's effective settings without asking a broker. It consults the layers. Some may be
// unavailable, so each Setting says whether its value is certain.

// Kafka's defaults (LogConfig).
const (
	DefaultIndexInterval   = 4096
	DefaultMaxIndexSize    = 10 << 20
	DefaultSegmentBytes    = 1 << 30
	DefaultRetention       = 7 * 24 * time.Hour
	DefaultDeleteRetention = 24 * time.Hour
)

// unlimitedRetention is the retention.ms or retention.bytes that keeps everything.
const unlimitedRetention = -1

// Source is where the value of a setting comes from.
type Source string

// The sources, in order of precedence.
const (
	FromFlag  Source = "flag"
	FromTopic Source = "topic" // the topic's own config in the metadata log
	// FromLeaders is the --leaders file. It shows the topic's own config, and what the topic inherits from the broker
	// that answered, apart from synonyms such as log.retention.hours.
	FromLeaders Source = "leaders"
	FromBroker  Source = "broker" // this broker's dynamic config there
	// FromController is the dynamic config of a controller. It only counts for elections.
	FromController Source = "controller"
	FromCluster    Source = "cluster" // the dynamic default of all brokers there
	FromConfig     Source = "config"  // server.properties
	// FromIndexes is an index.interval.bytes that no setting gives, but the spacing of the intact indexes shows.
	FromIndexes Source = "indexes"
	FromDefault Source = "default"
)

// Phrase names the source in a sentence, after "from".
func (s Source) Phrase() string {
	switch s {
	case FromFlag:
		return "the command line"
	case FromLeaders:
		return "the --leaders file"
	case FromConfig:
		return "server.properties"
	case FromIndexes:
		return "the intact indexes"
	case FromDefault:
		return "Kafka's defaults"
	}
	return "the " + string(s) + "'s config"
}

// Setting is a value with its source.
type Setting[T any] struct {
	Value  T
	Source Source
	// Known means that every source that would override this one was seen. Otherwise
	// Value is the best guess, which must never lead to a deletion.
	Known bool
}

// TopicFlags are the settings that the user gave as flags. nil and zero mean that a flag wasn't given.
type TopicFlags struct {
	IndexInterval, MaxIndexSize, SegmentBytes *int64
	Policy                                    evidence.Policy
	// BrokerRetention replaces log.retention.ms of server.properties, and lets kafsck treat Kafka's
	// defaults for that file as known. A topic's own retention still takes precedence.
	BrokerRetention *time.Duration
}

// Cleanup is a cleanup.policy.
type Cleanup struct{ Delete, Compact bool }

// TopicConfig are the settings with which a broker treats a partition.
type TopicConfig struct {
	IndexInterval  Setting[int64] // index.interval.bytes
	MaxIndexSize   Setting[int64] // segment.index.bytes
	SegmentBytes   Setting[int64]
	RetentionMs    Setting[int64] // negative: no limit
	RetentionBytes Setting[int64] // negative: no limit
	Cleanup        Setting[Cleanup]
	// RemoteStorage is remote.storage.enable. Without the metadata log, its Value comes from the signs in package tier.
	RemoteStorage Setting[bool]
	// DeleteRetentionMs is how long the cleaner keeps a tombstone.
	DeleteRetentionMs Setting[int64]
	// Preallocate means that a new log has the size SegmentBytes at once, and ends in zeros until it is closed.
	Preallocate Setting[bool]
	// UncleanElection is unclean.leader.election.enable, for the broker or for any controller.
	UncleanElection Setting[bool]

	// Topic is nil if no metadata log has the topic, as with ZooKeeper.
	Topic *cluster.Topic
	// Described is nil unless the --leaders file has the topic's settings.
	Described *described.Topic
	// BrokerKnown means that the broker's static settings are known.
	BrokerKnown bool
	// Cleaned means that the log cleaner has compacted the partition, whatever the policy is now.
	Cleaned bool

	remote remoteFacts
}

// TopicKnown reports whether a source shows the settings of the topic itself. Otherwise the values are only the broker's defaults.
func (c *TopicConfig) TopicKnown() bool { return c.Topic != nil || c.Described != nil }

// Config returns the settings of a partition.
func (s *Store) Config(p *logdir.Partition) TopicConfig { return s.config(p, nil) }

// LoadConfig returns the settings with which a broker loads a partition at startup.
// They can differ from Config, because a KRaft broker doesn't know its dynamic settings yet at that point, or
// since 4.1 only those in its newest metadata snapshot.
func (s *Store) LoadConfig(p *logdir.Partition) TopicConfig {
	return s.config(p, s.dynamicConfigsAtLoad(&s.Evidence(p).Broker))
}

// ConfigForNewFiles returns the settings for new files, which the broker must also accept while it loads
// the partition.
func (s *Store) ConfigForNewFiles(p *logdir.Partition) TopicConfig {
	c := s.Config(p)
	if size := s.LoadConfig(p).MaxIndexSize; size.Value < c.MaxIndexSize.Value {
		c.MaxIndexSize = size
	}
	return c
}

// config resolves the settings of a partition. loading, if not nil, replaces the dynamic broker settings with those
// that the broker knows while it loads its logs.
func (s *Store) config(p *logdir.Partition, loading *configs) TopicConfig {
	var c TopicConfig
	var controllers layers
	// A layer is complete if all its values are known, so that a key which it lacks is really unset.
	l := layers{{source: FromFlag, complete: true, values: s.options.TopicFlags.values()}}
	if !p.ParsedName.IsMetadata() { // the metadata log has no topic, and ignores the broker's log.* settings
		logDir := p.LogDir()
		metadata := s.Cluster(logDir)
		if metadata != nil && p.HasName { // the directory is named like orders-0
			c.Topic = metadata.Topic(p.ParsedName.Topic, p.TopicID().Value)
		}
		c.Described = s.describedTopic(p, c.Topic)
		controllers = controllerLayers(metadata)
		static := s.staticLayers(logDir)
		l = slices.Concat(l, dynamicLayers(metadata, c.Topic, logDir.Node(), loading), static)
		serverProperties := static[len(static)-1]
		c.BrokerKnown = serverProperties.complete
	}
	c.resolve(l)
	// The active controller holds the elections with its own dynamic settings, and any controller may become
	// the active one. So the setting counts as on if it is on for one of them, or for the broker.
	c.UncleanElection = uncleanElection(c.UncleanElection, l, controllers)
	// The --leaders file also shows dynamic settings, which a KRaft broker may not know yet while it loads its logs.
	if loadsWithKRaft := loading != nil && c.Topic != nil; c.Described != nil && !loadsWithKRaft {
		c.addDescribed(l)
	}
	if p.ParsedName.IsMetadata() { // its segments are only deleted when a snapshot covers them
		c.Cleanup.Value = Cleanup{}
		c.RetentionMs.Value = unlimitedRetention
	}
	c.Cleaned = p.Cleaned()
	c.remote = s.remoteFacts(p, &c)
	c.RemoteStorage.Value = c.remote.enabled.On
	return c
}

// describedTopic returns the topic of a partition in the --leaders file, or nil. inMetadata may be nil.
func (s *Store) describedTopic(p *logdir.Partition, inMetadata *cluster.Topic) *described.Topic {
	switch {
	case s.options.Leaders == nil || !p.HasName:
		return nil
	case inMetadata != nil:
		return s.options.Leaders.TopicWithSettings(p.ParsedName.Topic, inMetadata.ID)
	}
	return s.options.Leaders.TopicWithSettings(p.ParsedName.Topic, p.TopicID().Value)
}

// addDescribed resolves the settings again, with the --leaders file among the layers. It leaves out the two settings
// for which a disagreement of the sources matters. Package tier weighs one of them, and package survey the other.
func (c *TopicConfig) addDescribed(l layers) {
	own := *c
	c.resolve(l.withDescribed(c.Described))
	c.RemoteStorage, c.UncleanElection = own.RemoteStorage, own.UncleanElection
	c.RetentionMs = describedLimit(own.RetentionMs, c.RetentionMs)
	c.RetentionBytes = describedLimit(own.RetentionBytes, c.RetentionBytes)
}

// describedLimit chooses between a limit of retention without and with the --leaders file. That file only improves a guess,
// because it shows the defaults of whichever broker has answered, and with --zookeeper those of no broker.
func describedLimit(own, withFile Setting[int64]) Setting[int64] {
	if own.Known {
		return own
	}
	withFile.Known = false
	return withFile
}

// resolve sets all settings, and returns the values that it could not parse.
func (c *TopicConfig) resolve(l layers) []statefile.Property {
	r := &resolver{layers: l}
	c.IndexInterval = resolve(r, DefaultIndexInterval, between(0, math.MaxInt32), "index.interval.bytes", "log.index.interval.bytes")
	c.MaxIndexSize = resolve(r, DefaultMaxIndexSize, between(0, math.MaxInt32), "segment.index.bytes", "log.index.size.max.bytes")
	c.SegmentBytes = resolve(r, DefaultSegmentBytes, between(1, math.MaxInt32), "segment.bytes", "log.segment.bytes")
	// Kafka 4 only allows segments below 1 MiB through this key, which overrides the other one.
	if internal := resolve(r, 0, between(1, math.MaxInt32), "internal.segment.bytes"); internal.Value > 0 && c.SegmentBytes.Source != FromFlag {
		c.SegmentBytes = internal
	}
	c.RetentionMs = resolve(r, DefaultRetention.Milliseconds(), milliseconds, "retention.ms", "log.retention.ms", "log.retention.minutes", "log.retention.hours")
	c.RetentionBytes = resolve(r, unlimitedRetention, between(math.MinInt64, math.MaxInt64), "retention.bytes", "log.retention.bytes")
	c.Cleanup = resolve(r, Cleanup{Delete: true}, cleanup, "cleanup.policy", "log.cleanup.policy")
	c.RemoteStorage = resolve(r, false, boolean, "remote.storage.enable")
	c.DeleteRetentionMs = resolve(r, DefaultDeleteRetention.Milliseconds(), between(0, math.MaxInt64), "delete.retention.ms", "log.cleaner.delete.retention.ms")
	c.Preallocate = resolve(r, false, boolean, "preallocate", "log.preallocate")
	c.UncleanElection = resolve(r, false, boolean, uncleanKey, uncleanKey)
	return r.unparsed
}
