package metadata

import (
	"github.com/kafsck/kafsck/internal/kafkaversion"
)

// settings returns the configs of a topic whose original configs are lost. Nothing in it expires.
// Kafka's internal topics get the configs with which Kafka creates them; without compaction they
// would grow forever.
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
	return map[string]string{"retention.ms": "-1", "retention.bytes": "-1"}
}

// minInSync returns Kafka's default min.insync.replicas of 2 if there are at least three replicas. With two
// replicas, that value would block all writes while one of them is down.
func minInSync(replicas int) string {
	if replicas < 3 {
		return "1"
	}
	return "2"
}

// withDirectories is the first metadata.version in which replicas have a log dir.
const withDirectories = 17

// levelOf returns the metadata.version for a release, 0 if it can't run without ZooKeeper. Later
// releases get the level of 3.9, although they support higher ones.
func levelOf(v kafkaversion.Version) int16 {
	return min(v.MetadataLevel(), kafkaversion.Version{3, 9}.MetadataLevel())
}
