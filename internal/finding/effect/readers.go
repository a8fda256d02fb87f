package effect

import (
	"strings"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// Readers are those who read a log. Kafka's internal logs have no consumers.
//
// A sentence about read_committed consumers is the same for every log, because only they use a .txnindex and the last
// stable offset, also in an internal topic.
type Readers struct {
	// Name is a noun in the plural.
	Name string
	// AtDamage is the effect of damaged bytes, if nobody has worked out how far the readers get.
	AtDamage Kind
}

var consumers = Readers{"consumers", ConsumersStop}

var readersOfInternalLogs = map[string]Readers{
	dirname.ClusterMetadata:   {"nodes", MetadataAtRisk},
	dirname.ConsumerOffsets:   {"coordinators", GroupsMayStop},
	dirname.RemoteLogMetadata: {"brokers", UploadsStop},
	dirname.ShareGroupState:   {"coordinators", GroupsMayStop},
	dirname.TransactionState:  {"coordinators", ProducersMayFail},
}

// ReadersOf returns the readers of the log in the directory with a name, such as orders-0.
func ReadersOf(dirName string) Readers {
	topic, isSetAside := dirname.InternalTopic(dirName)
	if topic == "" || isSetAside {
		return consumers
	}
	return readersOfInternalLogs[topic]
}

// AreConsumers reports whether the log is an ordinary topic's.
func (r Readers) AreConsumers() bool { return r == consumers }

// Nobody returns the subject of a sentence about what none of the readers does.
func (r Readers) Nobody() string {
	if r.AreConsumers() {
		return "no consumer"
	}
	return "nobody"
}

// Fill completes a sentence from a table, which has {readers} in place of their Name.
func (r Readers) Fill(template string) string {
	return strings.ReplaceAll(template, "{readers}", r.Name)
}
