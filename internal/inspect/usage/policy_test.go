package usage

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// withRetention returns the settings of a topic that sets cleanup.policy=delete and both limits.
func withRetention(ms, bytes int64) store.TopicConfig {
	return store.TopicConfig{
		Cleanup:        store.Setting[store.Cleanup]{Value: store.Cleanup{Delete: true}, Source: store.FromTopic, Known: true},
		RetentionMs:    store.Setting[int64]{Value: ms, Source: store.FromTopic, Known: true},
		RetentionBytes: store.Setting[int64]{Value: bytes, Source: store.FromTopic, Known: true},
	}
}

func policyWith(c store.TopicConfig) policy {
	return policyOf(logdir.PartitionDir{Topic: "t"}, c, false)
}

func TestOnlyAConfiguredPolicyOutweighsTracesOfTheCleaner(t *testing.T) {
	for source, compact := range map[store.Source]bool{store.FromTopic: false, store.FromConfig: false, store.FromDefault: true} {
		c := withRetention(1, -1)
		c.Cleaned = true
		c.Cleanup.Source = source
		if p := policyWith(c); p.compact != compact || p.delete == compact {
			t.Errorf("%s: %+v", source, p)
		}
	}
}

func TestAnUnconfirmedRetentionImpliesNoPolicy(t *testing.T) {
	if p := policyWith(store.TopicConfig{RetentionMs: store.Setting[int64]{Source: store.FromTopic}}); !p.policyUnknown {
		t.Errorf("%+v", p)
	}
}
