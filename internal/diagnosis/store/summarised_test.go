package store

import (
	"maps"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// A digest stands in for a metadata log, so it must keep every setting that TopicConfig reads.
func TestDigestKeepsEverySetting(t *testing.T) {
	for resource, settings := range map[string]map[string]string{
		"topic": {
			"index.interval.bytes": "7", "segment.index.bytes": "7", "segment.bytes": "7",
			"retention.ms": "7", "retention.bytes": "7", "delete.retention.ms": "7",
			"cleanup.policy": "compact", "preallocate": "true", "remote.storage.enable": "true", uncleanKey: "true",
		},
		"broker": {
			"log.index.interval.bytes": "7", "log.index.size.max.bytes": "7", "log.segment.bytes": "7",
			"log.retention.ms": "7", "log.retention.bytes": "7", "log.cleaner.delete.retention.ms": "7",
			"log.cleanup.policy": "compact", "log.preallocate": "true", uncleanKey: "true",
		},
	} {
		withSecrets := maps.Clone(settings)
		withSecrets["ssl.keystore.password"] = "secret"
		withSecrets["index.plugin.key"] = "secret"
		metadata := new(evidence.Summary).Cluster("digest", "cluster", 1)
		metadata.Configs[cluster.Resource{Type: resource}] = withSecrets
		if kept := metadata.Summary().Configs[0].Values; !maps.Equal(kept, settings) {
			t.Errorf("for a %s, the digest has %v", resource, kept)
		}
	}
}
