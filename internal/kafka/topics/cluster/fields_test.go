package cluster_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// ignoredFields lists the fields of a partition's records that have no effect on the image, each with the reason.
// At present, every field is applied.
var ignoredFields = map[string]string{}

// The schemas are generated from Kafka's jars, so a new release can add a field without anyone noticing. Elections
// and repairs depend on the state of a partition, so every field of its records needs a decision.
func TestEveryFieldOfAPartitionIsAppliedOrIgnored(t *testing.T) {
	// Another value of topicId or partitionId selects one of the other partitions.
	existing := []cluster.Record{
		cluster.TopicRecord("t", idOf(1)), partition(nil), partition(fields{"partitionId": 1}),
		cluster.TopicRecord("u", idOf(2)), partition(fields{"topicId": byte(2)}),
	}
	imageAfter := func(r cluster.Record) *cluster.Image {
		result, _ := codes(t, writeRecords(t, 0, append(slices.Clone(existing), r)), topiclog.All)
		return result.Image
	}
	for _, name := range []string{"PartitionRecord", "PartitionChangeRecord"} {
		schema := message.Named(message.Metadata(), name)
		for _, field := range schema.Fields {
			newest := int16(min(schema.Valid.End, field.InVersions.End) - 1)
			base := fields{"topicId": byte(1), "partitionId": 0, "leader": 7}
			changed := record(name, newest, base)
			setOtherValue(t, changed.Get(field.Name))
			applied := !cmp.Equal(imageAfter(record(name, newest, base)), imageAfter(changed), ignoreLeader...)
			reason, ignored := ignoredFields[name+"."+field.Name]
			switch {
			case applied && ignored:
				t.Errorf("%s.%s changes the image, but is listed as ignored: %s", name, field.Name, reason)
			case !applied && !ignored:
				t.Errorf("%s.%s doesn't change the image; apply it, or add it to ignoredFields", name, field.Name)
			}
		}
	}
}

func setOtherValue(t *testing.T, v *message.Value) {
	t.Helper()
	other := message.Value{Kind: v.Kind, Int: 1}
	switch v.Kind {
	case message.Object:
		t.Fatal("extend this test to the fields of a nested struct")
	case message.UUID, message.String, message.Bytes:
		other.Bytes = new(idOf(2))[:]
	default:
		if v.Int == other.Int {
			other.Int = 0
		}
	}
	if v.Array {
		v.Null = false
		v.Items = []message.Value{other}
	} else {
		*v = other
	}
}
