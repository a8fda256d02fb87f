package metadata

import (
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
)

// If a KRaft cluster has lost its metadata, kafsck builds a new metadata log from the partition directories.
// This file chooses the values that those directories don't show: the topics' configs and the metadata.version.

// settings returns the configs for a topic whose original configs are lost. An ordinary topic gets unlimited
// retention, so that the broker deletes nothing. Kafka's internal topics get the configs with which Kafka
// creates them; without compaction they would grow forever.
func settings(topic string, replicas int) map[string]string {
	switch topic {
	case "__consumer_offsets":
		return map[string]string{"cleanup.policy": "compact", "compression.type": "producer", "segment.bytes": "104857600"}
	case "__transaction_state":
		return map[string]string{
			"cleanup.policy": "compact", "compression.type": "uncompressed", "segment.bytes": "104857600",
			"min.insync.replicas": minInSync(replicas), "unclean.leader.election.enable": "false",
		}
	case "__share_group_state":
		return map[string]string{
			"cleanup.policy": "delete", "compression.type": "producer", "retention.ms": "-1", "segment.bytes": "104857600",
			"min.insync.replicas": minInSync(replicas),
		}
	}
	return unlimitedRetention
}

var unlimitedRetention = map[string]string{"retention.ms": "-1", "retention.bytes": "-1"}

// minInSync returns Kafka's default min.insync.replicas of 2 if there are at least three replicas. With two
// replicas, that value would block all writes while one of them is down.
func minInSync(replicas int) string {
	if replicas < 3 {
		return "1"
	}
	return "2"
}

// withDirectories is the first level of metadata.version at which a partition's record names the log dir of each
// replica.
const withDirectories = 17

// metadataVersionOf returns the level of metadata.version to write for a release, or 0 if that release needs ZooKeeper.
// Releases after 3.9 get the level of 3.9, and kafsck advises the operator to raise it, together with the other
// features, once the cluster is running.
func metadataVersionOf(v kafkaversion.Version) int16 {
	return min(v.MetadataLevel(), kafkaversion.Version{3, 9}.MetadataLevel())
}
