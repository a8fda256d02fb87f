package store

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file looks up a topic setting in Kafka's order of precedence, and decides whether the value is certain. For
// example, log.retention.hours from server.properties is only a guess if no source has the topic's settings, because the
// topic may override it with retention.ms. kafsck still uses an uncertain value as its best guess.

// layer is one source of settings.
type layer struct {
	source         Source
	values         map[string]string
	usesBrokerKeys bool // the keys are the broker's synonyms
	complete       bool // a key that values lacks is certainly not set in this source
}

// layers are sources of settings in Kafka's order of precedence:
//
//	FromTopic    the topic's own settings               in the KRaft metadata log
//	FromLeaders  its own and its inherited settings     in the --leaders file
//	FromBroker   the dynamic settings of its broker     in the KRaft metadata log
//	FromCluster  the dynamic settings of all brokers    in the KRaft metadata log
//	FromConfig   server.properties
//
// A layer with the source FromFlag has values from kafsck's own flags.
type layers []layer

// values returns the settings from flags under a topic's keys.
func (t *TopicFlags) values() map[string]string {
	values := map[string]string{}
	set := func(key string, value *int64) {
		if value != nil {
			values[key] = strconv.FormatInt(*value, 10)
		}
	}
	set("index.interval.bytes", t.IndexInterval)
	set("segment.index.bytes", t.MaxIndexSize)
	set("segment.bytes", t.SegmentBytes)
	switch t.Policy {
	case evidence.PolicyDelete:
		values["cleanup.policy"] = "delete"
	case evidence.PolicyCompact:
		values["cleanup.policy"] = "compact"
	}
	return values
}

// configs are the dynamic settings of the metadata log, by the topic or broker that they apply to.
type configs = map[cluster.Resource]map[string]string

// dynamicConfigsAtLoad returns the dynamic broker settings that a KRaft node knows while it loads
// its logs: none, or since 4.1 those in its newest snapshot
// (DynamicBrokerConfig.readDynamicBrokerConfigsFromSnapshot). nil means unknown.
func (s *Store) dynamicConfigsAtLoad(b *evidence.Broker) *configs {
	if b.Release.Before(4, 1) {
		noSettings := new(configs)
		return noSettings
	}
	for _, d := range b.Dirs {
		// own is the metadata log in this log dir, and BrokerConfigs are the settings in its newest snapshot. An
		// error is reported when that log is checked.
		if own, _ := s.OwnMetadata(d); own != nil {
			return &own.BrokerConfigs
		}
	}
	return nil
}

// dynamicLayers returns the layers from the metadata log. metadata and topic are nil if they are unknown, and
// node is −1. loading, if not nil, is the result of dynamicConfigsAtLoad, and replaces the current dynamic broker
// settings.
func dynamicLayers(metadata *evidence.Cluster, topic *cluster.Topic, node int32, loading *configs) layers {
	l := layers{{source: FromTopic}}
	if metadata == nil {
		return l
	}
	if topic != nil {
		l[0].values, l[0].complete = metadata.Configs[cluster.Resource{Type: "topic", Name: topic.Name}], metadata.Current()
	}
	brokers := *cmp.Or(loading, &metadata.Configs)
	ofThisBroker := brokers[cluster.Resource{Type: "broker", Name: strconv.Itoa(int(node))}]
	ofAllBrokers := brokers[cluster.Resource{Type: "broker"}]
	return append(l,
		layer{source: FromBroker, values: ofThisBroker, usesBrokerKeys: true, complete: node >= 0},
		layer{source: FromCluster, values: ofAllBrokers, usesBrokerKeys: true, complete: true})
}

// withDescribed returns the layers with a topic's settings from the --leaders file. They follow those from the metadata
// log, or replace them if that log lacks the topic or may be missing changes.
func (l layers) withDescribed(topic *described.Topic) layers {
	own := slices.IndexFunc(l, func(o layer) bool { return o.source == FromTopic })
	before := l[:own]
	if l[own].complete {
		before = l[:own+1]
	}
	return slices.Concat(before, layers{{source: FromLeaders, values: topic.Configs, complete: true}}, l[own+1:])
}

// staticLayers returns the settings that the broker of a log dir is started with.
func (s *Store) staticLayers(d *logdir.Dir) layers {
	file := layer{source: FromConfig, usesBrokerKeys: true}
	// The file of --config is used unless it certainly belongs to another node. Its values are only certain without a
	// mismatch, which is any reason to doubt that this broker runs with them.
	f := s.configMatchFor(d)
	if f.settingsUsed {
		file.values, file.complete = s.serverProperties.Settings, f.mismatch == ""
	}
	retention := s.options.TopicFlags.BrokerRetention
	if retention == nil {
		return layers{file}
	}
	// The user has given the broker's retention with a flag. If no server.properties is used, the flag stands in
	// for it, so that the missing file doesn't make every value uncertain.
	file.complete = file.complete || !f.settingsUsed
	ms := retention.Milliseconds()
	if unlimited := *retention < 0; unlimited {
		ms = -1
	}
	ofFlag := map[string]string{"log.retention.ms": strconv.FormatInt(ms, 10)}
	return layers{{source: FromFlag, values: ofFlag, usesBrokerKeys: true, complete: true}, file}
}

// resolver looks up settings, and keeps the values that it can't parse for Store.Unparsed to list.
type resolver struct {
	layers   layers
	unparsed []statefile.Property
}

// resolve returns the first value in the layers for a topic's key, or for the broker's synonyms of it. fallback is
// Kafka's default. The value is only certain if every layer down to its source is complete. A value that can't be
// parsed, such as one from a config provider, is skipped, and makes the result uncertain too.
func resolve[T any](r *resolver, fallback T, parse func(key, text string) (T, bool), key string, synonyms ...string) Setting[T] {
	certain := true
	for _, layer := range r.layers {
		for _, key := range layer.keys(key, synonyms) {
			certain = certain && layer.complete
			text, ok := layer.values[key]
			if !ok {
				continue
			}
			if value, ok := parse(key, strings.TrimSpace(text)); ok {
				// A broker applies none of its dynamic settings if one of them is invalid.
				refusable := layer.dynamic() && r.layers.mayBeRefused()
				return Setting[T]{value, layer.source, certain && !refusable}
			}
			certain = false
			r.unparsed = append(r.unparsed, statefile.Property{Key: key, Value: text})
		}
	}
	return Setting[T]{fallback, FromDefault, certain}
}

// between returns a parser for an integer from least to most.
func between(least, most int64) func(_, text string) (int64, bool) {
	return func(_, text string) (int64, bool) {
		n, err := strconv.ParseInt(text, 10, 64)
		return n, err == nil && least <= n && n <= most
	}
}

// milliseconds parses a period in the unit that its key names. Any negative number gives −1, for no limit.
func milliseconds(key, text string) (int64, bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	unit := int64(1)
	switch {
	case n == 0 && strings.HasPrefix(key, "log."): // 0 is valid for a topic, but not for a broker
		return 0, false
	case n < 0:
		return -1, err == nil
	case strings.HasSuffix(key, ".minutes"):
		unit = time.Minute.Milliseconds()
	case strings.HasSuffix(key, ".hours"):
		unit = time.Hour.Milliseconds()
	}
	return min(n, math.MaxInt64/unit) * unit, err == nil
}

// cleanup parses cleanup.policy.
func cleanup(_, text string) (c Cleanup, ok bool) {
	for policy := range strings.SplitSeq(text, ",") {
		switch strings.ToLower(strings.TrimSpace(policy)) {
		case "delete":
			c.Delete = true
		case "compact":
			c.Compact = true
		case "":
		default:
			return c, false
		}
	}
	return c, true
}

func boolean(_, text string) (value, ok bool) {
	value = strings.EqualFold(text, "true")
	return value, value || strings.EqualFold(text, "false")
}
