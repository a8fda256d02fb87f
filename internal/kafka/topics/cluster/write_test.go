package cluster_test

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// A checkpoint written from an image contains the same features, topics, partitions
// and topic configs.
func TestAppendCheckpoint(t *testing.T) {
	want := load(t, filepath.Join(stateDir(t, "kraft"), "clean", "n1"), 323).Image
	var records []cluster.Record
	for name, level := range want.Features {
		records = append(records, cluster.FeatureRecord(name, level))
	}
	partitions := 0
	for _, topic := range want.Topics {
		records = append(records, cluster.TopicRecord(topic.Name, topic.ID))
		for number, p := range topic.Partitions {
			records = append(records, cluster.PartitionRecord(topic.ID, number, p))
			partitions++
		}
	}
	maps.DeleteFunc(want.Configs, func(r cluster.Resource, _ map[string]string) bool { return r.Type != "topic" })
	for r, values := range want.Configs {
		for name, value := range values {
			records = append(records, cluster.TopicConfigRecord(r.Name, name, value))
		}
	}
	records = append(records, cluster.ProducerIDsRecord(want.NextProducerID))
	if partitions < 10 || len(want.Configs) == 0 {
		t.Fatalf("%d partitions, %d configs", partitions, len(want.Configs))
	}
	file := filepath.Join(t.TempDir(), "00000000000000000700-0000000009.checkpoint")
	if err := os.WriteFile(file, cluster.AppendCheckpoint(nil, 9, 1600000000000, records), 0o600); err != nil {
		t.Fatal(err)
	}
	got := load(t, file, topiclog.All)
	if got.Checkpoint == nil || got.LastOffset != 699 || got.LastTimestamp != 1600000000000 || got.Records != int64(len(records)) {
		t.Errorf("%+v", got)
	}
	ignore := cmpopts.IgnoreFields(cluster.Image{}, "LeaderID", "LeaderEpoch", "Brokers", "Controllers", "KRaftVersion", "Voters")
	elr := cmpopts.IgnoreFields(cluster.Partition{}, "ELR", "LastKnownELR")
	if diff := cmp.Diff(want, got.Image, append(ignoreLeader, ignore, elr)...); diff != "" {
		t.Errorf("-image +checkpoint:\n%s", diff)
	}
}

// Many records are split into batches that are small enough for a controller.
func TestAppendRecords(t *testing.T) {
	records := make([]cluster.Record, 100_000)
	for i := range records {
		records[i] = cluster.PartitionRecord(cluster.UUID{1}, int32(i), &cluster.Partition{Replicas: []int32{1, 2, 3}, ISR: []int32{1}})
	}
	records = append([]cluster.Record{cluster.TopicRecord("many", cluster.UUID{1})}, records...)
	file := filepath.Join(t.TempDir(), "bootstrap.checkpoint")
	content := cluster.AppendCheckpoint(nil, 0, 1, records)
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	got := load(t, file, topiclog.All)
	if n := len(got.Topics[cluster.UUID{1}].Partitions); n != 100_000 || got.Checkpoint == nil {
		t.Errorf("%d partitions, %+v", n, got)
	}
	if alone, _ := cluster.AppendRecords(nil, 0, 0, 1, records); len(alone) < 3<<20 {
		t.Errorf("%d bytes are too few for this test", len(alone))
	}
}
