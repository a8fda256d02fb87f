package cluster

import (
	"maps"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// The schemas are generated from Kafka's jars, so a new release can add a record without anyone
// noticing. Every record needs a decision about what it does to the image.
func TestEveryMetadataRecordHasAnApplier(t *testing.T) {
	handled := append(slices.Collect(maps.Keys(appliers)), beginTransaction, endTransaction, abortTransaction)
	var ofKafka []string
	for _, schema := range message.Metadata() {
		record := schema.New(0)
		kind := topics.ClusterMetadata.Decode(0, nil, topics.AppendFramed(nil, &record)).Type
		ofKafka = append(ofKafka, kind)
		if !slices.Contains(handled, kind) {
			t.Errorf("%s has no row in appliers; use changeNothing if it doesn't affect the image", kind)
		}
	}
	for _, kind := range handled {
		if !slices.Contains(ofKafka, kind) {
			t.Errorf("Kafka has no metadata record %s", kind)
		}
	}
}

func TestRecordWithoutAnApplierIsReported(t *testing.T) {
	if err := newImage().apply("FUTURE_RECORD", &message.Value{}); err == nil {
		t.Error("the record was ignored")
	}
}
