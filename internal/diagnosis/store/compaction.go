package store

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// Missing offsets are normal in a compacted topic, and old segments disappear through retention.
// This file works out which of the two can apply to a partition, so that checks can distinguish
// records that Kafka removed from records that were lost.

// Compaction says how far a replica may be compacted, and how certain that is.
type Compaction = evidence.Compaction

// Compaction returns how far a replica may be compacted.
//
// A cleanup policy from the command line takes precedence. Otherwise any sign of compaction counts:
// the settings, the cleaner's checkpoint or leftovers, or the name of a topic that Kafka itself
// compacts. Without a sign, only the topic's metadata shows that it isn't compacted.
func (s *Store) Compaction(p *logdir.Partition) Compaction {
	cleanedTo := situation.CleanedToOf(p)
	return Compaction{Policy: s.policy(p), CleanedTo: cleanedTo.Value, Checkpointed: cleanedTo.Known(), Active: p.NewestBase()}
}

// KeepsHead reports whether a topic is only compacted, so that no retention deletes its first
// segments. Without its settings, that is known only of Kafka's own topics.
func (s *Store) KeepsHead(p *logdir.Partition) bool {
	config := s.Config(p)
	if !config.TopicKnown() && compactedByKafka(p.ParsedName.Topic) {
		return true
	}
	return config.Cleanup.Value.Compact && !config.Cleanup.Value.Delete
}

// NeverExpires is KeepsHead for a caller that needs to be sure. A broker's default isn't enough, because a topic whose
// settings are unknown may override it. Nor is --cleanup-policy, which doesn't tell compact from compact,delete.
func (s *Store) NeverExpires(p *logdir.Partition) bool {
	config := s.Config(p)
	hasOwnSetting := (config.TopicKnown() || config.Cleanup.Known) && s.PolicyFromFlag() == evidence.PolicyUnknown
	isKnown := hasOwnSetting || compactedByKafka(p.ParsedName.Topic)
	return isKnown && s.KeepsHead(p)
}

// evidenceSettings returns the settings by which Kafka itself removes records of a replica. A setting is Known if
// kafsck has seen everything that could override its Value.
func (s *Store) evidenceSettings(p *logdir.Partition) evidence.Settings {
	c := s.Config(p)
	return evidence.Settings{
		TopicKnown:       c.TopicKnown(),
		UncleanElections: c.UncleanElection.Value,
		NotCompacted:     c.Cleanup.Known && !c.Cleanup.Value.Compact,
		Retention: evidence.Retention{
			Deletes: s.DeletesByRetention(p, c),
			Ms:      c.RetentionMs.Value, MsKnown: c.RetentionMs.Known,
			Bytes: c.RetentionBytes.Value, BytesKnown: c.RetentionBytes.Known,
			Tiered: c.RemoteStorage.Value,
		},
	}
}

// PlainlyCompacted reports whether the policy is PolicyCompact whatever the metadata says. It lets the check of a
// single file avoid replaying the metadata log.
func (s *Store) PlainlyCompacted(p *logdir.Partition) bool {
	if fromFlag := s.options.TopicFlags.Policy; fromFlag != evidence.PolicyUnknown {
		return fromFlag == evidence.PolicyCompact
	}
	return p.Cleaned() || compactedByKafka(p.ParsedName.Topic)
}

func (s *Store) policy(p *logdir.Partition) evidence.Policy {
	switch {
	case p.ParsedName.IsMetadata():
		return evidence.PolicyUnknown // it has no topic
	case s.PlainlyCompacted(p):
		return evidence.PolicyCompact
	case s.options.TopicFlags.Policy == evidence.PolicyDelete, p.Remote != nil: // Kafka doesn't tier compacted topics
		return evidence.PolicyDelete
	}
	switch c := s.Config(p); {
	case c.Cleanup.Value.Compact:
		return evidence.PolicyCompact
	case c.Topic != nil: // a --leaders file only makes a gap suspicious, which package survey follows up
		return evidence.PolicyDelete
	}
	return evidence.PolicyUnknown
}

// compactedByKafka reports whether Kafka creates the topic as a compacted one. Its other
// internal topics aren't compacted, and anybody's topic may begin with "__".
func compactedByKafka(topic string) bool {
	return topic == topics.ConsumerOffsets.String() || topic == topics.TransactionState.String()
}

// PolicyFromFlag returns the cleanup policy that the user gave, PolicyUnknown for none.
func (s *Store) PolicyFromFlag() evidence.Policy { return s.options.TopicFlags.Policy }
