package damage

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// These are the laws about what compaction leaves of transactions: it fails no command, and the same without compaction does.

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
}

// A snapshot and an entry disagree about the transaction of producer 2. They are both right if it is a ghost.
func TestOnlyAGhostExplainsAnotherLastStableOffset(t *testing.T) {
	for seed := range fixture.Seeds(t, 9) {
		dice := rand.New(rand.NewPCG(seed, 0))
		plain := func() string { return strings.Repeat("a", 1+dice.IntN(4)) }
		isGhost, isInSnapshot := seed%3 != 0, seed%3 != 1
		before, between := plain(), plain()+"|"+plain()
		first := int64(len(before))
		base := first + int64(len(between))
		transaction, marker := "B'", "+'"
		if isGhost {
			transaction, marker = ".", "a"
		}
		dir := withLostSegment(t, before+transaction+between+"|A-"+marker+"|"+plain())
		entry := batchtest.AbortedTxn{ProducerID: 1, FirstOffset: base, LastOffset: base + 1, LastStableOffset: first}
		var open []batchtest.ProducerEntry
		if isInSnapshot {
			open = append(open, batchtest.ProducerEntry{ProducerID: 2, LastOffset: first, CurrentTxnFirstOffset: first, CoordinatorEpoch: -1})
			entry.LastStableOffset = base + 2
		}
		writeFile(t, filepath.Join(dir, "t-0", batchtest.FileName(base, ".snapshot")), batchtest.Snapshot(open...))
		writeFile(t, filepath.Join(dir, "t-0", batchtest.FileName(base, ".txnindex")), batchtest.AppendTxnIndex(nil, entry))
		writeFile(t, filepath.Join(dir, "cleaner-offset-checkpoint"), batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: base}))
		for _, line := range []string{"sanity-check", "index", "rebuild-index", "scrub --bytes 1GB --state OUT", "dump"} {
			code, said := cmdtest.RunOn(t, dir, line+" -f json DIR")
			if passes := code == 0; passes != isGhost || strings.Contains(said, "txnindex-mismatch") == isGhost {
				t.Errorf("seed %d: %s exits with %d:\n%s", seed, line, code, said)
			}
		}
	}
}

// newReplicaOfPlainTopic returns a KRaft log dir with a topic that isn't compacted now, and no trace of a cleaner of its own.
func newReplicaOfPlainTopic(t *testing.T, drawing string) string {
	id := cluster.UUID{1}
	metadata := cluster.AppendCheckpoint(nil, 0, 1<<42, []cluster.Record{
		cluster.FeatureRecord("metadata.version", 21),
		cluster.TopicRecord("t", id),
		cluster.PartitionRecord(id, 0, &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}),
	})
	segments := notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch { return b.Build(1<<42+b.Offset, b.Record()) })
	dir := t.TempDir()
	logDir := batchtest.LogDir{Clean: true, Partitions: []*batchtest.Partition{{Topic: "t", TopicID: id, Segments: segments}}}
	if err := logDir.Write(dir); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "meta.properties"), batchtest.MetaProperties(1, "cluster", [16]byte{9}))
	writeFile(t, filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000-0000000000.checkpoint"), metadata)
	return dir
}

// The replica has fetched the gaps from its leader after the topic's policy had changed to delete.
func TestGapsOfEarlierCompactionHideNoMarker(t *testing.T) {
	const committed = "dump --committed -f json DIR/t-0"
	for seed := range fixture.Seeds(t, 6) {
		dice := rand.New(rand.NewPCG(seed, 0))
		some := func(symbol string) string { return strings.Repeat(symbol, 1+dice.IntN(3)) }
		roll := []string{"", "|"}[seed%2]
		compacted := newReplicaOfPlainTopic(t, "a"+some(".")+some("A")+some(".")+roll+some("a")+"+|a")
		for line, passes := range map[string]bool{"sanity-check DIR/t-0": true, committed: true, committed + " --cleanup-policy delete": false} {
			if code, said := cmdtest.RunOn(t, compacted, line); (code == 0) != passes {
				t.Errorf("seed %d: %s exits with %d:\n%s", seed, line, code, said)
			}
		}
		first := some("a") + some("A")
		damaged := newReplicaOfPlainTopic(t, first+"|"+some("a")+"-"+some("A")+"|"+some("a")+"+|a")
		lost, _ := filepath.Glob(filepath.Join(damaged, "t-0", fmt.Sprintf("%020d.*", len(first))))
		snapshots, _ := filepath.Glob(filepath.Join(damaged, "t-0", "*.snapshot"))
		for _, path := range append(lost, snapshots...) {
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		}
		if code, said := cmdtest.RunOn(t, damaged, committed); code == 0 || !strings.Contains(said, "outcome-unknown") {
			t.Errorf("seed %d: without the segment of its marker, the dump exits with %d:\n%s", seed, code, said)
		}
	}
}
