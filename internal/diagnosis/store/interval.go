package store

import (
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// With ZooKeeper, no file has a topic's index.interval.bytes. This file estimates it from the intact indexes.

// SuggestedInterval returns the index.interval.bytes that the spacing of the partition's intact indexes suggests, or
// else the spacing in the topic's other partitions. It returns true only if the interval from Config is a guess, and
// doesn't fit those indexes.
func (s *Store) SuggestedInterval(p *logdir.Partition) (int64, bool) {
	if p == nil {
		return 0, false
	}
	guess, isGuess := s.ConfiguredInterval(p)
	if !isGuess {
		return 0, false
	}
	interval, isShown := indexcheck.IntervalOf(p, guess)
	if !isShown {
		interval = s.intervalOfTopic(p, guess)
	}
	return interval, interval != guess
}

// LikelyInterval returns the interval from Config, unless that is a guess which the partition's intact indexes
// contradict. Findings depend on it, so it ignores the other partitions, whose segments may be from another time.
func (s *Store) LikelyInterval(p *logdir.Partition) int64 {
	k := s.cache.Load()
	return loadOrStore(k, k.intervals, p.Path, sync.OnceValue(func() int64 {
		configured, isGuess := s.ConfiguredInterval(p)
		if !isGuess {
			return configured
		}
		if interval, isShown := indexcheck.IntervalOf(p, configured); isShown {
			return interval
		}
		return configured
	}))()
}

// ConfiguredInterval returns the interval from Config, and whether the real one may be different.
func (s *Store) ConfiguredInterval(p *logdir.Partition) (interval int64, isGuess bool) {
	c := s.Config(p)
	// The interval is no guess either if some source sets it, and the topic's own settings were seen.
	isSet := c.TopicKnown() && c.IndexInterval.Source != FromDefault
	return c.IndexInterval.Value, !c.IndexInterval.Known && !isSet && !p.ParsedName.IsMetadata()
}

// topicOnDisk identifies the partitions of one topic in one log dir.
type topicOnDisk struct {
	logDir *logdir.Dir
	name   string
	id     statefile.UUID
}

// intervalOfTopic returns the interval of the topic's first partition whose indexes show one, or else the guess. It looks
// in the partition's own log dir, and in the broker's others that the user has given.
func (s *Store) intervalOfTopic(p *logdir.Partition, guess int64) int64 {
	topic := topicOnDisk{logDir: p.LogDir(), name: p.ParsedName.Topic, id: p.TopicID().Value}
	if topic.logDir == nil || !p.HasName {
		return guess
	}
	k := s.cache.Load()
	return loadOrStore(k, k.topicIntervals, topic, sync.OnceValue(func() int64 {
		otherDisks := slices.DeleteFunc(slices.Clone(s.DisksOf(topic.logDir)), func(d *logdir.Dir) bool { return d == topic.logDir })
		for _, d := range append([]*logdir.Dir{topic.logDir}, otherDisks...) {
			for _, ref := range d.Partitions {
				if interval, isShown := topic.intervalIn(ref, guess); isShown {
					return interval
				}
			}
		}
		return guess
	}))()
}

// intervalIn is indexcheck.IntervalOf for a directory that may belong to another topic, or to a deleted one with the same name.
func (t topicOnDisk) intervalIn(ref logdir.PartitionRef, guess int64) (int64, bool) {
	if ref.ParsedName.Topic != t.name || ref.ParsedName.Marker.IsDeleteOrStray() {
		return 0, false
	}
	p, err := ref.Open()
	if err != nil {
		return 0, false // a suggestion is only a hint
	}
	id := p.TopicID().Value
	if bothKnown := id != statefile.ZeroUUID && t.id != statefile.ZeroUUID; bothKnown && id != t.id {
		return 0, false
	}
	return indexcheck.IntervalOf(p, guess)
}
