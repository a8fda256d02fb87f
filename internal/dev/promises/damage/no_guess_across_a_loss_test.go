package damage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// withLostSegment returns a log dir with a compacted partition, from which the files that match the patterns are removed.
func withLostSegment(t *testing.T, drawing string, removed ...string) string {
	segments := notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch { return b.Build(1<<42+b.Offset, b.Record()) })
	root := t.TempDir()
	logDir := batchtest.LogDir{Clean: true, Partitions: []*batchtest.Partition{{Topic: "t", Segments: segments}}, Files: map[string][]byte{
		"meta.properties":           []byte("version=0\nbroker.id=1\n"),
		"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 4}),
	}}
	if err := logDir.Write(root); err != nil {
		t.Fatal(err)
	}
	for _, pattern := range removed {
		paths, _ := filepath.Glob(filepath.Join(root, "t-0", pattern))
		for _, path := range paths {
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		}
	}
	return root
}

// The second segment had the marker that committed offset 1, and its gap looks like compaction.
func TestNoCommandGuessesAcrossALostSegment(t *testing.T) {
	onlySegment := []string{"*02.*"}
	withSnapshot := []string{"*02.*", "*04.snapshot"}
	withIndex := []string{"*02.*", "*04.snapshot", "*.txnindex"}
	const committed = "dump --committed --format json DIR/t-0"
	for _, c := range []struct {
		drawing string
		removed []string
		line    string
		code    int
		want    string
	}{
		{"aA|+A|-a", withSnapshot, "sanity-check DIR", 3, "txn-marker-missing"},
		{"aA|+A|-a", withSnapshot, "rebuild-index --only-damaged --in-place DIR", 0, "no file was written"},
		{"aA|+a|A-", withIndex, "rebuild-index --only-damaged --in-place DIR", 0, "get them even if they were aborted"},
		{"aA|+a|A-", withIndex, "rebuild-index --format json DIR", 3, `"unknownOutcomes":[{"producerId":1,"firstOffset":1,"lastOffset":1}]`},
		{"aA|+a|A-", withIndex, "repair --apply --keep-in OUT DIR", 0, "get them even if they were aborted"},
		{"aA|+A|-a", withSnapshot, "index DIR/t-0", 3, "1 unknown"},
		{"aA|+A|-a", onlySegment, "sanity-check DIR", 3, "records-missing"}, // the snapshot proves that the marker is lost
		{"aA|+A|-a", onlySegment, committed, 3, `"aborted":null`},
		{"aA|+A|-a", withSnapshot, committed, 1, `"aborted":null`},
		{"aA|+A|-a", withIndex, committed, 1, `"aborted":null`},
	} {
		code, said := cmdtest.RunOn(t, withLostSegment(t, c.drawing, c.removed...), c.line)
		if code != c.code || !strings.Contains(said, c.want) || strings.Contains(said, "txnindex-mismatch") {
			t.Errorf("%s without %q: %s: exit code %d, want %d and %q in\n%s", c.drawing, c.removed, c.line, code, c.code, c.want, said)
		}
	}
}

func TestDumpOmitsAnAbortThatAFileConfirmsAcrossAGap(t *testing.T) {
	for _, removed := range []string{"*04.snapshot", "*.txnindex"} {
		root := withLostSegment(t, "aA|aa|-a", "*02.*", removed)
		if _, said := cmdtest.RunOn(t, root, `dump --committed --format %o; --quiet DIR/t-0`); said != "0;5;" {
			t.Errorf("without %s: got %q", removed, said)
		}
		_, said := cmdtest.RunOn(t, root, `dump --committed --format %o; DIR/t-0`)
		if hasNote := strings.Contains(said, "no .txnindex lists them"); hasNote != (removed == "*.txnindex") {
			t.Errorf("without %s: got %q", removed, said)
		}
	}
}
