package facts

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichCopyHasDivergedFromTheLeader(t *testing.T) {
	// Each word is a batch, and each letter a record. Upper case means a later epoch.
	logOf := func(batches string) *Replica {
		segment := batchtest.NewSegment(0)
		var offset int64
		for word := range strings.FieldsSeq(batches) {
			batch := batchtest.NewBatch(offset, 1, slices.Repeat([]batchtest.Record{batchtest.KV("k", word)}, len(word))...)
			if word == strings.ToUpper(word) {
				batch = batch.WithEpoch(1)
			}
			segment.Add(batch)
			offset += int64(len(word))
		}
		return replicaWith(t, segment)
	}
	leader := logOf("a b cc d")
	for _, c := range []struct {
		batches string
		depth   Depth
		want    string
	}{
		{"", Full, "none"},
		{"a b", Full, "none"},
		{"a b cc d e", Full, "none"},
		{"a X", Full, "none"},
		{"x b", Full, "stays"},
		{"x b", Quick, "none"},
		{"a x", Quick, "stays"},
		{"a b x", Quick, "fails"},
	} {
		r := logOf(c.batches)
		report := &Report{options: Options{Depth: c.depth}}
		report.compareWithLeader(t.Context(), r, leader)
		if got := effectOf(r.Problem()); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestWhichMetadataLogsAreCompared(t *testing.T) {
	leader := all(drawn("p A p"), ofMetadata)
	expect := rule(t, func(s *scene) bool {
		s.report.findDivergedMetadataLogs(t.Context())
		return s.count(finding.ReplicaDiverged) > 0
	})
	expect("without a cluster", false, ofMetadata, peer(1, leader))
	expect("a topic", false, inCluster(2), peer(1, leader))
	expect("two copies of one node", false, ofMetadata, inCluster(2), peer(0, leader))
	follower := all(ofMetadata, inCluster(2), peer(1, leader))
	expect("a follower", true, follower)
	expect("a running one", false, follower, running)
	expect("a deleted copy", false, follower, beingDeleted)
	expect("a damaged log", false, follower, has(finding.BatchCRCMismatch))
	expect("a warning", true, follower, has(finding.LogZeroTail), asWarning)
	expect("a damaged index", true, follower, has(finding.IndexOffsetMismatch))
	expect("no common offset", false, follower, func(s *scene) { s.State.StartOffset = 2 })
	expect("an unread directory", false, follower, func(s *scene) { s.State = nil })
	expect("its last batch is unreadable", false, drawn("p A"), follower, func(s *scene) { s.State.EndOffset++ }, peer(2, drawn("p A p p"), ofMetadata))
	expect("the leader has a gap there", false, ofMetadata, inCluster(2), peer(1, drawn("p . p"), ofMetadata))
}

func TestAnEpochWithoutRecordsIsNotTheLast(t *testing.T) {
	epochs := []statefile.EpochEntry{{Epoch: 1, StartOffset: 0}, {Epoch: 2, StartOffset: 5}}
	for end, want := range map[int64]int32{0: -1, 5: 1, 6: 2} {
		if got := (&Replica{State: &evidence.PartitionState{Epochs: epochs, EndOffset: end}}).lastEpoch(); got != want {
			t.Errorf("up to %d: got %d", end, got)
		}
	}
}

func TestHeadersStayWithinTheirOffsets(t *testing.T) {
	expect := rule(t, func(s *scene) int { return len(s.headers(t.Context(), 1, 3)) })
	expect("a longer log", 2, drawn("p p p p"))
	expect("a gap", 1, drawn("p p . p"))
}
