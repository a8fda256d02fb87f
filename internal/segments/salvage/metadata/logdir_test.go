package metadata

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// writeDigest writes the digest of a store's log dirs, and returns its path.
func writeDigest(t *testing.T, s *store.Store) string {
	t.Helper()
	header, err := digest.HeaderOf(s.Dirs()...)
	if err != nil {
		t.Fatal(err)
	}
	var partitions []*digest.Partition
	for p, err := range s.Partitions() {
		if err != nil {
			t.Fatal(err)
		}
		summary, _, err := digest.Of(t.Context(), s, p)
		if err != nil {
			t.Fatal(err)
		}
		partitions = append(partitions, summary)
	}
	var content bytes.Buffer
	if err := digest.Write(&content, header, partitions); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "digest.kfd")
	if err := os.WriteFile(path, content.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// The choice of a leader must not depend on whether a stopped broker is given by its log dir or by its digest.
func TestADigestRanksLikeItsLogDir(t *testing.T) {
	const records = 3
	// The last epoch has no records if it starts at the log end or after it.
	for epochStart := int64(1); epochStart <= records+1; epochStart++ {
		segment := batchtest.NewSegment(0)
		for offset := range int64(records) {
			batch := batchtest.NewBatch(offset, 1000, batchtest.KV("k", "v"))
			if offset >= epochStart {
				batch.LeaderEpoch = 1
			}
			segment.Add(batch)
		}
		epochs := batchtest.EpochCheckpoint(batchtest.EpochStart{}, batchtest.EpochStart{Epoch: 1, Offset: epochStart})
		partition := &batchtest.Partition{
			Topic:    "orders",
			TopicID:  [16]byte{1},
			Segments: []*batchtest.Segment{segment},
			Files:    map[string][]byte{"leader-epoch-checkpoint": epochs},
		}
		root := t.TempDir()
		broker := batchtest.LogDir{NodeID: 1, ClusterID: "cluster", Clean: true, Partitions: []*batchtest.Partition{partition}}
		if err := broker.Write(root); err != nil {
			t.Fatal(err)
		}

		s := storetest.Open(t, root)
		direct := LogDir{Node: 1}
		if err := direct.Read(t.Context(), s, s.Dirs()[0]); err != nil {
			t.Fatal(err)
		}
		summarised := LogDir{Path: writeDigest(t, s)}
		if err := summarised.readDigest(s.FS()); err != nil {
			t.Fatal(err)
		}
		got, want := summarised.Replicas[0], direct.Replicas[0]
		if got.Epoch != want.Epoch || got.LogEnd != want.LogEnd {
			t.Errorf("epoch 1 starts at %d: got epoch %d and end %d, want %d and %d", epochStart, got.Epoch, got.LogEnd, want.Epoch, want.LogEnd)
		}
	}
}

// Broker 2 was elected at offset 100 while broker 1 had 150 records. Its digest was made while it was running.
func TestAnUncertainDigestOnlyLeadsWithRecordsOfItsEpoch(t *testing.T) {
	epochs := leaderepoch.History{{Epoch: 0}, {Epoch: 1, StartOffset: 100}}
	for name, c := range map[string]struct {
		end, highWatermark int64
		leader             int32
	}{
		"it wrote nothing":                       {100, 100, 1},
		"scrub has read a new record":            {101, 100, 2},
		"only the high watermark shows a record": {80, 101, 2},
	} {
		d := LogDir{Node: 2, EndsUncertain: true}
		summarised := d.replicaInDigest(&digest.Partition{End: c.end, HighWatermark: c.highWatermark, Epochs: epochs})
		state := stateFromLogs(0, append(held(t, "1:0:150"), &summarised))
		// Epoch 1 is never used again, because broker 2 may have written in it since.
		if state.Leader != c.leader || state.LeaderEpoch != 2 {
			t.Errorf("%s: broker %d leads in epoch %d", name, state.Leader, state.LeaderEpoch)
		}
	}
}

// After a crash, the high watermark can be past the records that the log still has.
func TestTheHighWatermarkDoesNotExtendACompleteDigest(t *testing.T) {
	var d LogDir
	if r := d.replicaInDigest(&digest.Partition{End: 80, HighWatermark: 100}); r.LogEnd != 80 {
		t.Errorf("the log ends at %d", r.LogEnd)
	}
}
