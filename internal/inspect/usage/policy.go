package usage

import (
	"math"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// This file decides which cleanup policy and retention limits the report on disk usage applies to a partition. kafsck
// can't ask a broker, so it may have to guess.

// policy is what is known about the cleanup policy and the retention of a partition.
type policy struct {
	config store.TopicConfig
	// limits has only the retention limits that are known to apply. The others are −1.
	limits          retention.Limits
	compact, delete bool
	// policyUnknown means that the policy is unknown: data that the cleaner keeps must not be
	// mistaken for data that retention deletes.
	policyUnknown bool
	// assumed means that the broker's cleanup policy stands in for the topic's, which wasn't seen. That only allows
	// proposals which lose records. The topic's retention stays unknown.
	assumed bool
}

// policyOf returns the policy of a partition. zooKeeper means that its cluster keeps its metadata in ZooKeeper.
func policyOf(name logdir.PartitionDir, c store.TopicConfig, zooKeeper bool) policy {
	p := policy{config: c, limits: retention.Limits{Ms: -1, Bytes: -1}}
	own := func(s store.Setting[int64]) bool { return s.Known && s.Source == store.FromTopic }
	ownRetention := own(c.RetentionMs) || own(c.RetentionBytes)
	policyIsConfigured := c.Cleanup.Known && c.Cleanup.Source != store.FromDefault
	hasBrokerSettings := c.BrokerKnown || c.RetentionMs.Source == store.FromConfig
	switch {
	case name.IsMetadata():
		// The metadata log is trimmed after a metadata snapshot, and not by retention. So it gets a limit that never
		// expires. With −1, the report would say that its data is kept forever.
		p.delete = true
		p.limits.Ms = math.MaxInt64
		return p
	case c.Cleaned && !policyIsConfigured:
		// No setting names the policy, but the log cleaner has processed the log, so the topic is compacted.
		p.compact = true
		return p
	case c.Cleanup.Known: // use cleanup.policy as it is
	case !c.BrokerKnown && ownRetention:
		// The topic has its own retention and shows no sign of compaction, so take the policy to be delete.
		// This doesn't apply if kafsck has seen the broker's settings and still doesn't know the policy,
		// because a value that kafsck can't resolve may be compact.
	case zooKeeper && hasBrokerSettings && !strings.HasPrefix(name.Topic, "_"):
		// The topic's settings are in ZooKeeper, so assume the broker's policy. That would be wrong for internal
		// topics, whose names begin with "_", because they always have their own settings.
		p.assumed = true
	default:
		p.policyUnknown = true
		return p
	}
	p.compact = c.Cleanup.Value.Compact
	p.delete = c.Cleanup.Value.Delete
	limit := func(s store.Setting[int64]) int64 {
		// With tiered storage, no limit is applied, because the log dir doesn't show which segments were uploaded.
		if p.delete && !c.RemoteStorage.Value && s.Known && !p.assumed {
			return s.Value
		}
		return -1
	}
	p.limits.Ms = limit(c.RetentionMs)
	p.limits.Bytes = limit(c.RetentionBytes)
	return p
}

// brokerLimits returns the limits that the topic has if it doesn't override the broker's.
func (p *policy) brokerLimits() retention.Limits {
	limits := p.limits
	if p.delete && !p.config.RemoteStorage.Value {
		limits.Ms = p.config.RetentionMs.Value
		limits.Bytes = p.config.RetentionBytes.Value
	}
	return limits
}

// Settings are the limits of a partition's retention; −1 is none.
type Settings struct {
	RetentionMs    Limit `json:"retentionMs"`
	RetentionBytes Limit `json:"retentionBytes"`
}

// Limit is a setting with its source. If Known is false, a source that kafsck hasn't seen
// may override the value.
type Limit struct {
	Value  int64        `json:"value"`
	Source store.Source `json:"source"`
	Known  bool         `json:"known"`
}

func (p *policy) settings() Settings {
	return Settings{Limit(p.config.RetentionMs), Limit(p.config.RetentionBytes)}
}
