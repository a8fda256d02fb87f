package store

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
)

func TestWhatShowsCompaction(t *testing.T) {
	const unknown, deleted, compacted = evidence.PolicyUnknown, evidence.PolicyDelete, evidence.PolicyCompact
	const noLine, noFile = -1, -2
	for _, c := range []struct {
		name, topic string // only the topic "many" is in the metadata
		typed       evidence.Policy
		line        int64
		want        evidence.Policy
		possible    bool
	}{
		{"the metadata", "many", unknown, noLine, deleted, false},
		{"the metadata, without a checkpoint", "many", unknown, noFile, deleted, false},
		{"compacted earlier", "many", unknown, 450, compacted, true},
		{"a flag wins over the metadata", "many", compacted, noLine, compacted, true},
		{"a flag wins over the checkpoint", "many", deleted, 450, deleted, false},
		{"no sign", "other", unknown, noLine, unknown, false},
		{"nothing is known", "other", unknown, noFile, unknown, true},
		{"Kafka's own topic", "__consumer_offsets", unknown, noLine, compacted, true},
		{"a name like Kafka's", "__debezium-heartbeat.db", unknown, noLine, unknown, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := compactionOf(t, c.topic, c.typed, func(checkpoint string) {
				switch c.line {
				case noFile:
					os.Remove(checkpoint)
				case noLine:
					write(t, checkpoint, "0\n0\n")
				default:
					write(t, checkpoint, fmt.Sprintf("0\n1\n%s 0 %d\n", c.topic, c.line))
				}
			})
			if got.Policy != c.want || got.Possible() != c.possible || got.CleanedTo != max(0, c.line) || got.Foreign() {
				t.Errorf("%+v", got)
			}
			if c.line == noFile && got.Reach() != got.Active {
				t.Errorf("without a checkpoint the cleaner reaches %d, not the active segment at %d", got.Reach(), got.Active)
			}
		})
	}
}

func TestCleanerLinePastTheActiveSegmentIsForeign(t *testing.T) {
	got := compactionOf(t, "many", evidence.PolicyUnknown, func(checkpoint string) { write(t, checkpoint, "0\n1\nmany 0 99999\n") })
	if !got.Foreign() {
		t.Errorf("%+v", got)
	}
}

// compactionOf asks about a real partition under the name of a topic.
func compactionOf(t *testing.T, topic string, typed evidence.Policy, setCheckpoint func(path string)) Compaction {
	t.Helper()
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	path := filepath.Join(dir, topic+"-0")
	if topic != "many" {
		os.RemoveAll(path)
		if err := os.Rename(filepath.Join(dir, "many-0"), path); err != nil {
			t.Fatal(err)
		}
		os.Remove(filepath.Join(path, "partition.metadata"))
	}
	setCheckpoint(filepath.Join(dir, "cleaner-offset-checkpoint"))
	_, s := configOf(t, path, Options{TopicFlags: TopicFlags{Policy: typed}})
	return s.Compaction(s.Targets()[0].Partition)
}
