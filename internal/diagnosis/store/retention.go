package store

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// DeletesByRetention reports whether retention takes records away from a partition with the settings c.
func (s *Store) DeletesByRetention(p *logdir.Partition, c TopicConfig) bool {
	// The broker's defaults say nothing about Kafka's internal topics, or about a topic that the files show to be compacted.
	ownSettings := s.PlainlyCompacted(p) || topics.IsInternal(p.ParsedName.Topic)
	if !c.TopicKnown() && ownSettings {
		return false
	}
	return c.Cleanup.Value.Delete
}
