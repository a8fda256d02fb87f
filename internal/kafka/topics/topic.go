package topics

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// Topic is one of Kafka's internal topics.
type Topic uint8

// The topics, each named after its decoder.
const (
	None Topic = iota
	ConsumerOffsets
	TransactionState
	ShareGroupState
	ClusterMetadata
	RemoteLogMetadata
)

var names = [...]string{
	ConsumerOffsets:   dirname.ConsumerOffsets,
	TransactionState:  dirname.TransactionState,
	ShareGroupState:   dirname.ShareGroupState,
	ClusterMetadata:   dirname.ClusterMetadata,
	RemoteLogMetadata: dirname.RemoteLogMetadata,
}

// String returns the topic's name in Kafka, "" for None.
func (t Topic) String() string { return names[t] }

// isFramed reports whether the topic's records have no keys, so that a header in the value gives the type and the version.
func (t Topic) isFramed() bool { return t == ClusterMetadata || t == RemoteLogMetadata }

// HasCoordinator reports whether a coordinator loads the topic from the broker's own log, and no consumer needs to read it.
func (t Topic) HasCoordinator() bool {
	return t == ConsumerOffsets || t == TransactionState || t == ShareGroupState
}

// EffectOfDamage says what a broker does at a record that it can't decode.
func (t Topic) EffectOfDamage() string {
	switch t {
	case ClusterMetadata:
		return "the node does not start"
	case TransactionState: // TransactionStateManager.loadTransactionMetadata only logs the exception
		return "at every load, the coordinator stops at this record and goes on with the earlier ones, so producers may be fenced, and transactions may hang"
	case RemoteLogMetadata:
		return "the broker can't load the partition, which describes remote segments"
	}
	return "the coordinator can't load the partition, so its groups don't work"
}

// IsInternal reports whether a topic is one of Kafka's own. Other names may begin
// with "__" too.
func IsInternal(topic string) bool { return slices.Contains(names[ConsumerOffsets:], topic) }

// ForDirectory returns the topic for the name of a partition directory, such as
// "__consumer_offsets-12", including directories that are being deleted or moved,
// or are stray. It returns None for topics that aren't internal.
func ForDirectory(name string) Topic {
	topic, _ := dirname.InternalTopic(name)
	return Topic(slices.Index(names[:], topic))
}

// recordType is a type of record in a topic. Only coordinators' records have a key.
type recordType struct {
	id         int16
	name       string // as Kafka's enums spell it, such as OFFSET_COMMIT
	key, value *message.Schema
}

var types = [...]map[int16]recordType{
	ConsumerOffsets:   keyedTypes(message.Offsets()),
	TransactionState:  keyedTypes(message.Transactions()),
	ShareGroupState:   keyedTypes(message.Shares()),
	ClusterMetadata:   framedTypes(message.Metadata()),
	RemoteLogMetadata: framedTypes(message.Tiers()),
}

// keyedTypes returns the record types of a coordinator's topic, in which each type has a schema for its key and
// another for its value. Both schemas have the id of the type as their APIKey.
func keyedTypes(table []message.Schema) map[int16]recordType {
	m := map[int16]recordType{}
	for i := range table {
		s := &table[i]
		t := m[s.APIKey]
		t.id = s.APIKey
		if name, ok := strings.CutSuffix(s.Name, "Key"); ok {
			t.name, t.key = upperSnake(name), s
		} else {
			t.value = s
		}
		m[s.APIKey] = t
	}
	return m
}

// framedTypes returns the record types of a topic without keys, in which the value begins with its type.
func framedTypes(table []message.Schema) map[int16]recordType {
	m := map[int16]recordType{}
	for i := range table {
		s := &table[i]
		m[s.APIKey] = recordType{id: s.APIKey, name: upperSnake(s.Name), value: s}
	}
	return m
}

// upperSnake converts OffsetCommit to OFFSET_COMMIT.
func upperSnake(name string) string {
	var b strings.Builder
	for i, c := range name {
		if i > 0 && c >= 'A' && c <= 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(c)
	}
	return strings.ToUpper(b.String())
}
