package startup_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// small writes a partition of one segment of these batches at offset 0.
func small(t *testing.T, entries ...batchtest.Entry) (dir string, p *batchtest.Partition) {
	t.Helper()
	p = &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0, entries...)}}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir, p
}

// A failure has the file and the position of its cause. The failure of a brief
// plan is the same.
func TestFailureNamesItsCause(t *testing.T) {
	const seg0 = "00000000000000000000"
	plain := func(offset int64) batchtest.Batch {
		return batchtest.NewBatch(offset, 1000, batchtest.Record{Value: []byte("v")})
	}
	put := func(name, content string) func(t *testing.T, dir string) {
		return func(t *testing.T, dir string) { writeFile(t, filepath.Join(dir, name), content) }
	}
	unknown := batchtest.ControlBatch(1, 1000, batchtest.ControlRecord(77, make([]byte, 6))).WithProducer(9, 0, -1)
	far := plain(1 << 40)
	for _, c := range []struct {
		name     string
		entries  []batchtest.Entry
		change   func(t *testing.T, dir string)
		file     string
		position int64 // −1: none; −2: of the second batch
		reason   string
		class    string
		clean    bool // fails after a clean shutdown too
	}{
		{name: "swap without offset", change: put("notes.swap", ""), file: "notes.swap", position: -1, reason: "file-name", class: "NumberFormatException", clean: true},
		{name: "cleaned without offset", change: put("x.cleaned", ""), file: "x.cleaned", position: -1, reason: "file-name", class: "NumberFormatException", clean: true},
		{name: "snapshot without offset", change: put("x.snapshot", ""), file: "x.snapshot", position: -1, reason: "file-name", class: "NumberFormatException", clean: true},
		{name: "marker of unknown type", entries: []batchtest.Entry{plain(0), unknown}, file: seg0 + ".log", position: -2, reason: "load-fails", class: "IllegalArgumentException"},
		{name: "plain batch in a transaction", entries: []batchtest.Entry{plain(0).WithProducer(5, 0, 0).WithAttributes(batchtest.AttrTransactional), plain(1).WithProducer(5, 0, 1)},
			file: seg0 + ".log", position: -2, reason: "load-fails", class: "InvalidTxnStateException"},
		{name: "offset too far that can't be split away", entries: []batchtest.Entry{plain(0), far, plain(2)}, file: seg0 + ".log", position: -2, reason: "offset-overflow", class: "IllegalArgumentException"},
		{name: "version of a txnindex", change: put(seg0+".txnindex", "\x00\x07"+string(make([]byte, 32))), file: seg0 + ".txnindex", position: -1, reason: "txnindex-version", class: "KafkaException", clean: true},
		{name: "epochs", change: put("leader-epoch-checkpoint", "x"), file: "leader-epoch-checkpoint", position: -1, reason: "checkpoint-malformed", class: "IOException", clean: true},
		{name: "topic id", change: put("partition.metadata", "version: 0\n"), file: "partition.metadata", position: -1, reason: "partition-metadata-malformed", class: "NullPointerException", clean: true},
		{name: "log too large", change: func(t *testing.T, dir string) {
			if err := os.Truncate(filepath.Join(dir, seg0+".log"), 1<<31); err != nil {
				t.Fatal(err)
			}
		}, file: seg0 + ".log", position: -1, reason: "log-too-large", class: "KafkaException", clean: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.entries == nil {
				c.entries = []batchtest.Entry{plain(0)}
			}
			dir, p := small(t, c.entries...)
			if c.change != nil {
				c.change(t, dir)
			}
			position := c.position
			if position == -2 {
				position = p.Segments[0].Layout.Batches[1].Position
			}
			for _, clean := range []bool{false, true} {
				o := defaults()
				o.Clean = clean
				whole := planFor(t, dir, o)
				o.OnlyOutcome = true
				brief := planFor(t, dir, o)
				if whole.Loads != brief.Loads || whole.LogEnd != brief.LogEnd {
					t.Errorf("clean %v: a brief plan loads %v, ends at %d, a whole one %v, %d", clean, brief.Loads, brief.LogEnd, whole.Loads, whole.LogEnd)
				}
				if fails := c.file != "" && (c.clean || !clean); whole.Loads == fails {
					t.Errorf("clean %v: loads %v: %v", clean, whole.Loads, whole.Failure)
				} else if !fails {
					continue
				}
				for _, f := range []*startup.Failure{whole.Failure, brief.Failure} {
					if filepath.Base(f.File) != c.file || f.Position != position || f.Reason != c.reason || simple(f.Class) != c.class {
						t.Errorf("clean %v: %s in %s at %d: %v", clean, f.Reason, f.File, f.Position, f)
					}
				}
			}
		})
	}
}

// After a clean shutdown a brief plan reads only the end of the newest segment,
// however long the log is.
func TestBriefPlanReadsLittle(t *testing.T) {
	var entries []batchtest.Entry
	for i := range int64(2000) {
		entries = append(entries, batchtest.NewBatch(i, 1000, batchtest.Record{Value: make([]byte, 1000)}))
	}
	dir, p := small(t, entries...)
	writeFile(t, filepath.Join(dir, batchtest.FileName(p.NextOffset(), ".snapshot")), string(batchtest.Snapshot()))
	o := defaults()
	o.Clean, o.OnlyOutcome = true, true
	fsys := logdir.NewFS(t.Context(), logdir.FSOptions{})
	listed, err := fsys.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := startup.Partition(t.Context(), listed, o)
	if err != nil {
		t.Fatal(err)
	}
	if read := fsys.Counts().Bytes; !plan.Loads || plan.LogEnd != 2000 || read > 100<<10 {
		t.Errorf("loads %v, log end %d, %d bytes read", plan.Loads, plan.LogEnd, read)
	}
}
