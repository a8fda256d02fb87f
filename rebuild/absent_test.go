package rebuild

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichAbsentOffsetsHideOpenTransactions(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		batchtest.FileName(10, ".snapshot"): batchtest.Snapshot(),
		batchtest.FileName(15, ".snapshot"): []byte("corrupt"),
		batchtest.FileName(30, ".snapshot"): batchtest.Snapshot(),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name   string
		gap    offsets.Span
		base   int64
		hidden bool
	}{
		{"before the intact snapshot", offsets.Span{First: 5, Last: 9}, 20, false},
		{"up to that snapshot's offset", offsets.Span{First: 5, Last: 10}, 20, true},
		{"just before the segment", offsets.Span{First: 19, Last: 19}, 20, true},
		{"from the segment on", offsets.Span{First: 20, Last: 25}, 20, false},
		{"before a segment with its own snapshot", offsets.Span{First: 20, Last: 29}, 30, false},
	} {
		run := partitionRun{partition: p, absentRanges: func() []offsets.Span { return []offsets.Span{c.gap} }}
		if why := run.absentBefore(c.base); (why != "") != c.hidden {
			t.Errorf("%s: the reason is %q", c.name, why)
		}
	}
}
