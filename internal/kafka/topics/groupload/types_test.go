package groupload

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// The schemas are generated from Kafka's jars, so a new release can add a record without anyone
// noticing. Kafka names each record after the type of group that it belongs to.
func TestEveryGroupRecordHasAType(t *testing.T) {
	byPrefix := map[string]groupType{"ConsumerGroup": consumer, "ShareGroup": share, "StreamsGroup": streams}
	for _, schema := range message.Offsets() {
		if schema.APIKey <= classicGroupRecord {
			continue // committed offsets and classic groups
		}
		row, known := recordTypes[schema.APIKey]
		if !known {
			t.Errorf("%s (%d) has no row in recordTypes", schema.Name, schema.APIKey)
			continue
		}
		for prefix, group := range byPrefix {
			if strings.HasPrefix(schema.Name, prefix) && row.group != group {
				t.Errorf("%s counts for a %s group", schema.Name, row.group)
			}
		}
	}
}
