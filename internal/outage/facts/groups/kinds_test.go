package groups

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// The schemas are generated from Kafka's jars, so a new release can add a record without anyone
// noticing. Every record is either applied, or listed here as one that the command doesn't show.
func TestEveryGroupRecordIsAppliedOrLeftOut(t *testing.T) {
	leftOut := []string{
		"ConsumerGroupPartitionMetadataKey", "ConsumerGroupPartitionMetadataValue",
		"ConsumerGroupRegularExpressionKey", "ConsumerGroupRegularExpressionValue",
	}
	for _, schema := range message.Offsets() {
		_, applied := kinds[schema.APIKey]
		if slices.Contains([]int16{legacyOffsetCommit, offsetCommit, groupMetadata}, schema.APIKey) {
			applied = true
		}
		if applied == slices.Contains(leftOut, schema.Name) {
			t.Errorf("%s (%d) must either have a row in kinds, or be left out", schema.Name, schema.APIKey)
		}
	}
}
