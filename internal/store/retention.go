package store

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
)

// DeletesByRetention reports whether retention takes records away from a partition with the settings c.
func (s *Store) DeletesByRetention(p *logdir.Partition, c TopicConfig) bool {
	// Without the topic's metadata (c.Topic), c has only the broker's defaults. These say nothing about Kafka's
	// internal topics, or about a topic that is known to be compacted even without metadata.
	ownSettings := s.PlainlyCompacted(p) || topics.IsInternal(p.ParsedName.Topic)
	if c.Topic == nil && ownSettings {
		return false
	}
	return c.Cleanup.Value.Delete
}
