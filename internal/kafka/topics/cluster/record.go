package cluster

import "github.com/kafsck/kafsck/internal/kafka/topics/message"

// This file builds the KRaft records with which kafsck rebuild-metadata restores a lost metadata log. The names of
// the records and of their fields follow Kafka's message schemas.

// Record is a record to write to the metadata log.
type Record = message.Message

func newRecord(name string, version int16, set func(m *Record)) Record {
	m := message.Named(message.Metadata(), name).New(version)
	set(&m)
	return m
}

// FeatureRecord returns a record that sets the level of a feature, such as
// metadata.version.
func FeatureRecord(name string, level int16) Record {
	return newRecord("FeatureLevelRecord", 0, func(m *Record) {
		m.Get("name").SetText(name)
		m.Get("featureLevel").Int = int64(level)
	})
}

// TopicRecord returns a record that creates a topic, without partitions.
func TopicRecord(name string, id UUID) Record {
	return newRecord("TopicRecord", 0, func(m *Record) {
		m.Get("name").SetText(name)
		m.Get("topicId").Bytes = id[:]
	})
}

// RemoveTopicRecord returns a record that removes a topic, its partitions and its
// configs.
func RemoveTopicRecord(id UUID) Record {
	return newRecord("RemoveTopicRecord", 0, func(m *Record) { m.Get("topicId").Bytes = id[:] })
}

// TopicConfigRecord returns a record that sets a config of a topic.
func TopicConfigRecord(topic, name, value string) Record {
	return newRecord("ConfigRecord", 0, func(m *Record) {
		m.Get("resourceType").Int = 2 // ConfigResource.Type.TOPIC
		m.Get("resourceName").SetText(topic)
		m.Get("name").SetText(name)
		m.Get("value").SetText(value)
	})
}

// PartitionRecord returns a record with the complete state of a partition, which
// replaces the previous one. If p has no Directories, the record has the format of
// releases before 3.7. Eligible leader replicas aren't written.
func PartitionRecord(topic UUID, number int32, p *Partition) Record {
	version := int16(1)
	if p.Directories == nil {
		version = 0
	}
	return newRecord("PartitionRecord", version, func(m *Record) {
		m.Get("partitionId").Int = int64(number)
		m.Get("topicId").Bytes = topic[:]
		m.Get("replicas").SetInts(p.Replicas)
		m.Get("isr").SetInts(p.ISR)
		m.Get("addingReplicas").SetInts(p.Adding)
		m.Get("removingReplicas").SetInts(p.Removing)
		m.Get("leader").Int = int64(p.Leader)
		m.Get("leaderEpoch").Int = int64(p.LeaderEpoch)
		m.Get("partitionEpoch").Int = int64(p.PartitionEpoch)
		if p.Recovering {
			m.Get("leaderRecoveryState").Int = 1 // LeaderRecoveryState.RECOVERING
		}
		message.SetUUIDs(m.Get("directories"), p.Directories)
	})
}

// ProducerIDsRecord returns a record that marks the producer ids below next as
// allocated.
func ProducerIDsRecord(next int64) Record {
	return newRecord("ProducerIdsRecord", 0, func(m *Record) {
		m.Get("brokerEpoch").Int = 0
		m.Get("nextProducerId").Int = next
	})
}

// AbortTransactionRecord returns a record that ends a metadata transaction and
// discards its records.
func AbortTransactionRecord(reason string) Record {
	return newRecord("AbortTransactionRecord", 0, func(m *Record) { m.Get("reason").SetText(reason) })
}
