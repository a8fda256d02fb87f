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
	return Readers{"consumers", ConsumersStop}
}

// ReadersOf returns the readers of the log to which a file belongs.
func ReadersOf(file string) Readers { return ReadersOfPartition(filepath.Dir(file)) }
