package groupload_test

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/groupload"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

const none = -1

// failsAt returns the offset at which a partition fails to load without one of its records.
func failsAt(t *testing.T, dir string, without int64) int64 {
	t.Helper()
	logs, err := topiclog.Logs(t.Context(), storetest.Open(t, dir).Targets(), topics.ConsumerOffsets)
	if err != nil {
		t.Fatal(err)
	}
	var loader groupload.Loader
	failed := int64(none)
	if _, err := topiclog.Replay(t.Context(), logs, topiclog.All, topiclog.Visitor{Record: func(r *topiclog.Record) {
		if failed == none && r.Offset != without && loader.Replay(r) != nil {
			failed = r.Offset
		}
	}}); err != nil {
		t.Fatal(err)
	}
	return failed
}

// The answers are those of GroupMetadataManager.replay of Kafka 4.4.0 for the same records.
func TestAMissedTombstone(t *testing.T) {
	root := fixture.State(t, "groups", "a/before-compaction", "a/after-compaction")
	for partition, answers := range map[string]map[int64]int64{
		"before-compaction/d1/__consumer_offsets-0": {none: none, 146: 148, 147: 148, 148: none},
		"before-compaction/d1/__consumer_offsets-1": {
			none: none, 70: 72, 71: 72, 72: 82, 80: 82, 81: none, 82: none, 85: none,
			97: 99, 98: 99, 99: none, 109: 111, 110: 111, 111: none, 112: none, 115: 117,
			116: 117, 117: none,
		},
		"after-compaction/d1/__consumer_offsets-0": {
			none: none, 146: none, 147: none, 148: none, 155: 157, 156: 157, 157: none, 184: 186,
			185: 186, 186: none,
		},
		"after-compaction/d1/__consumer_offsets-1": {
			none: none, 70: none, 71: none, 72: none, 81: none, 97: none, 98: none, 99: none,
			109: none, 110: none, 111: none, 115: none, 116: none, 117: none, 122: none, 185: 187,
			186: 187, 187: 197, 195: 197, 196: none, 197: none, 200: none, 206: 208, 207: 208,
			208: none, 211: 213, 212: 213, 213: none, 214: none, 217: 219, 218: 219, 219: none,
		},
	} {
		for without, want := range answers {
			if got := failsAt(t, filepath.Join(root, "a", partition), without); got != want {
				t.Errorf("%s without offset %d: fails at %d, want %d", partition, without, got, want)
			}
		}
	}
}
