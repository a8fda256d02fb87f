package effect

import (
	"path/filepath"
	"strings"
)

// Readers are those who read a log. Kafka's internal logs have no consumers.
type Readers struct {
	// Name is a noun in the plural.
	Name string
	// AtDamage is the effect of damaged bytes, if nobody has worked out how far the readers get.
	AtDamage Kind
}

var consumers = Readers{"consumers", ConsumersStop}

var readersOfInternalLogs = map[string]Readers{
	"__cluster_metadata":    {"nodes", MetadataAtRisk},
	"__consumer_offsets":    {"coordinators", GroupsMayStop},
	"__remote_log_metadata": {"brokers", UploadsStop},
	"__share_group_state":   {"coordinators", GroupsMayStop},
	"__transaction_state":   {"coordinators", ProducersMayFail},
}

// ReadersOfPartition returns the readers of the log in a partition directory.
func ReadersOfPartition(dir string) Readers {
	topic, _, _ := strings.CutLast(filepath.Base(dir), "-")
	if readers, isInternal := readersOfInternalLogs[topic]; isInternal {
		return readers
	}
	return consumers
}

// AreConsumers reports whether the log is an ordinary topic's.
func (r Readers) AreConsumers() bool { return r == consumers }

// Reword makes a text about the consumers of a topic name these readers instead. What it says about read_committed consumers
// stays, because only they use a .txnindex and the last stable offset, also in an internal topic.
func (r Readers) Reword(aboutTopic string) string {
	if r.AreConsumers() {
		return aboutTopic
	}
	const readCommitted = "read_committed consumers"
	return strings.NewReplacer(readCommitted, readCommitted, consumers.Name, r.Name, "no consumer reads", "nobody reads").Replace(aboutTopic)
}

// ReadersOf returns the readers of the log to which a file belongs.
func ReadersOf(file string) Readers { return ReadersOfPartition(filepath.Dir(file)) }
