package usage

import (
	"math"
	"strings"

	"github.com/kafsck/kafsck/internal/broker/retention"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// policy is what is known about the cleanup policy and the retention of a partition.
type policy struct {
	config store.TopicConfig
	// limits has only what is known or assumed to delete data.
	limits          retention.Limits
	compact, delete bool
	// unknown means that the policy is unknown: data that the cleaner keeps must not be
	// mistaken for data that retention deletes.
	unknown bool
	// assumed means that the broker's settings stand in for the topic's, which weren't seen. Deleting
	// data by these settings never counts as safe.
	assumed bool
}

func policyOf(name logdir.PartitionDir, c store.TopicConfig, zooKeeper bool) policy {
	p := policy{config: c, limits: retention.Limits{Ms: -1, Bytes: -1}}
	own := func(s store.Setting[int64]) bool { return s.Known && s.Source == store.FromTopic }
	ownRetention := own(c.RetentionMs) || own(c.RetentionBytes)
	switch {
	case name.IsMetadata(): // controllers delete it by their own rules, after a checkpoint
		p.delete, p.limits.Ms = true, math.MaxInt64
		return p
	case c.Cleaned && !(c.Cleanup.Known && c.Cleanup.Source != store.FromDefault):
		p.compact = true // the cleaner only processes compacted topics
		return p
	case c.Cleanup.Known:
	case !c.BrokerKnown && ownRetention:
		// A broker that compacts by default would have cleaned the closed segments. If its
		// settings were seen and still don't show the policy, they may hide such a default.
	case zooKeeper && (c.BrokerKnown || c.RetentionMs.Source == store.FromConfig) && !strings.HasPrefix(name.Topic, "_"):
		p.assumed = true // internal topics always have their own settings
	default:
		p.unknown = true
		return p
	}
	p.compact, p.delete = c.Cleanup.Value.Compact, c.Cleanup.Value.Delete
	limit := func(s store.Setting[int64]) int64 {
		// The log dir doesn't show which segments a remote store has.
		if p.delete && !c.Remote.Value && (s.Known || p.assumed) {
			return s.Value
		}
		return -1
	}
	p.limits.Ms, p.limits.Bytes = limit(c.RetentionMs), limit(c.RetentionBytes)
	return p
}

// Settings are the limits of a partition's retention; −1 is none.
type Settings struct {
	RetentionMs    Limit `json:"retentionMs"`
	RetentionBytes Limit `json:"retentionBytes"`
}

// Limit is a setting with its source. Unless it is known, a source that wasn't seen
// may override it.
type Limit struct {
	Value  int64        `json:"value"`
	Source store.Source `json:"source"`
	Known  bool         `json:"known"`
}

func (p *policy) shown() Settings {
	return Settings{Limit(p.config.RetentionMs), Limit(p.config.RetentionBytes)}
}
