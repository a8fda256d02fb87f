package transactions

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// lacksCommit returns a partition of a single, crashed broker, whose coordinator has committed the transaction at offset 0.
func lacksCommit(t *testing.T, pay *batchtest.Segment) string {
	id := [16]byte{7}
	metadata := batchtest.NewSegment(0)
	for i, r := range []cluster.Record{
		cluster.FeatureRecord("metadata.version", 14),
		cluster.TopicRecord("pay", id),
		cluster.PartitionRecord(id, 0, &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}),
	} {
		metadata.Add(batchtest.NewBatch(int64(i), 1, batchtest.Record{Value: topics.AppendFramed(nil, &r)}))
	}
	states := batchtest.NewBatch(0, 1, coordinatorState("Ongoing", 3), coordinatorState("CompleteCommit", 4))
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", Partitions: []*batchtest.Partition{
		{Topic: "pay", TopicID: id, Segments: []*batchtest.Segment{pay}},
		{Topic: "__transaction_state", Segments: []*batchtest.Segment{batchtest.NewSegment(0, states)}},
		{Topic: "__cluster_metadata", TopicID: [16]byte{15: 1}, Segments: []*batchtest.Segment{metadata}},
	}}
	root := t.TempDir()
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(root, "pay-0")
}

func TestARepairIsOnlyAdvisedIfItWritesTheMarker(t *testing.T) {
	first, marker := data(0, 1, 1), batchtest.Marker(1, 1, 1, 4, true, 0)
	plain := func(offset int64) batchtest.Batch { return batchtest.NewBatch(offset, 1, batchtest.KV("k", "v")) }
	next := func(pay string) (command string) {
		for r, err := range Read(t.Context(), storetest.Open(t, pay), false) {
			if err != nil {
				t.Fatal(err)
			}
			command = r.NextStep(false).Line()
		}
		return command
	}

	neverWritten := lacksCommit(t, batchtest.NewSegment(0, first, plain(1)))
	if got := next(neverWritten); !strings.Contains(got, "kafsck dump") {
		t.Errorf("no offset is lost: got %q", got)
	}

	damaged := lacksCommit(t, batchtest.NewSegment(0, first, marker, plain(2)))
	path := raw.Files(damaged, ".log")[0]
	log := raw.Read(path)
	clear(log[len(first.Encode()):][:len(marker.Encode())])
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := next(damaged); !strings.Contains(got, "kafsck repair") {
		t.Errorf("the marker is damaged: got %q", got)
	}
}
