// Package dirname gives the name of a directory, however its path was typed, and says which names belong to Kafka's own
// logs. Listings and findings both get their partition's name here, so that they agree.
package dirname

import (
	"path/filepath"
	"strings"
)

// Kafka's internal topics.
const (
	ConsumerOffsets   = "__consumer_offsets"
	TransactionState  = "__transaction_state"
	ShareGroupState   = "__share_group_state"
	ClusterMetadata   = "__cluster_metadata"
	RemoteLogMetadata = "__remote_log_metadata"
)

var internalTopics = []string{ConsumerOffsets, TransactionState, ShareGroupState, ClusterMetadata, RemoteLogMetadata}

// Of returns the last element of a path, also for "." and "..". Links are not followed.
func Of(path string) string {
	base := filepath.Base(path)
	if base == "." || base == ".." || base == string(filepath.Separator) {
		if abs, err := filepath.Abs(path); err == nil {
			base = filepath.Base(abs)
		}
	}
	return base
}

// Above returns the name of the directory that contains a path.
func Above(path string) string { return Of(filepath.Join(path, "..")) }

// InternalTopic returns the internal topic whose partition a directory is, or "" for any other name. The partition's number
// may have a suffix, as in __consumer_offsets-12.tgz. isSetAside means that this is a marker such as -delete, so that the
// directory is not the log that Kafka uses.
func InternalTopic(name string) (topic string, isSetAside bool) {
	for _, topic := range internalTopics {
		if rest, ok := strings.CutPrefix(name, topic+"-"); ok && rest != "" && rest[0] >= '0' && rest[0] <= '9' {
			return topic, strings.Contains(rest, "-")
		}
	}
	return "", false
}
