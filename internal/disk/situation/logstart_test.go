package situation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// logUpTo returns a log with one batch for each offset from 100 to just before end.
func logUpTo(end int64) string {
	var log []byte
	for offset := int64(100); offset < end; offset++ {
		log = append(log, batchtest.OneRecord(offset)...)
	}
	return string(log)
}

func TestLogStart(t *testing.T) {
	const (
		starts     = "log-start-offset-checkpoint"
		watermarks = "replication-offset-checkpoint"
		epochs     = "orders-0/leader-epoch-checkpoint"
		log        = "orders-0/" + firstLog
	)
	from := func(offset int64) string { return fmt.Sprintf("0\n1\n3 %d\n", offset) }
	withHole := []byte(logUpTo(150))
	clear(withHole[:100])
	legacy := string(batchtest.Message{Offset: 100, Magic: 1}.Append(nil))
	converted := string(batchtest.NewBatch(100, 1000, batchtest.Record{}).WithEpoch(-1).Append(nil))
	type answers struct {
		certainty                                           Certainty
		value, likely, checkpointed, deletedBelow, replayed int64
	}
	for name, c := range map[string]struct {
		other files
		want  answers
	}{
		"no file shows it":          {files{}, answers{}},
		"epochs out of order":       {files{epochs: "0\n2\n3 170\n2 190\n"}, answers{}},
		"a copy after retention":    {files{epochs: from(100)}, answers{StartBelieved, 100, 0, 0, 0, 0}},
		"a purged copy":             {files{epochs: from(170)}, answers{StartUnknown, 0, 170, 0, 0, 170}},
		"a damaged checkpoint":      {files{starts: "x", epochs: from(170)}, answers{StartUnknown, 0, 170, 0, 0, 170}},
		"messages without an epoch": {files{starts: noLines, epochs: from(170), log: legacy}, answers{StartBelieved, 100, 0, 0, 0, 0}},
		"converted messages":        {files{starts: noLines, epochs: from(170), log: converted}, answers{StartBelieved, 100, 0, 0, 0, 0}},
		"a compacted beginning": {
			files{starts: noLines, epochs: from(170), log: string(batchtest.OneRecord(170))}, answers{StartBelieved, 100, 0, 0, 0, 0},
		},
		"no line yet":      {files{starts: noLines, epochs: from(170)}, answers{StartBelieved, 100, 170, 0, 0, 0}},
		"an outdated line": {files{starts: lineAt150, epochs: from(170)}, answers{StartConfirmed, 150, 170, 150, 150, 150}},
		"a purged log without its end": {
			files{starts: lineAt150, epochs: from(150), log: logUpTo(120)}, answers{StartConfirmed, 150, 0, 150, 150, 150},
		},
		"a line at the end of the log": {
			files{starts: lineAt150, epochs: from(149), log: logUpTo(150)}, answers{StartBelieved, 150, 0, 150, 150, 150},
		},
		"a line after damage": {files{starts: lineAt150, log: string(withHole)}, answers{StartBelieved, 150, 0, 150, 150, 150}},
		"a line at an empty segment": {
			files{starts: lineAt150, log: logUpTo(120), "orders-0/00000000000000000150.log": ""}, answers{StartBelieved, 150, 0, 150, 150, 150},
		},
		"a restored backup": {
			files{starts: lineAt150, watermarks: lineAt150, epochs: from(100), log: logUpTo(149)}, answers{StartPastEnd, 100, 0, 150, 0, 0},
		},
		"an emptied directory":          {files{starts: lineAt150, watermarks: lineAt150}, answers{StartBelieved, 150, 0, 150, 150, 150}},
		"the line of an earlier topic":  {files{starts: lineAt150, watermarks: noLines}, answers{StartPastEnd, 100, 0, 150, 0, 0}},
		"a line in the remote segments": {files{starts: "0\n1\norders 0 40\n"}, answers{StartBelieved, 40, 0, 40, 40, 40}},
	} {
		s := factsOf(t, "orders-0", c.other).LogStart
		if got := (answers{s.Certainty, s.Value, s.Likely, s.Checkpointed(), s.DeletedBelow(), s.ReplayFrom()}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestARunningBrokerMayUseTheStartOfItsEpochs(t *testing.T) {
	root := t.TempDir()
	for name, content := range (files{"log-start-offset-checkpoint": lineAt150, "orders-0/leader-epoch-checkpoint": "0\n1\n3 170\n", "orders-0/" + firstLog: ""}) {
		path := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(content), 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	_, release := locktest.Hold(t, root)
	defer release()
	p, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(filepath.Join(root, "orders-0"))
	if err != nil {
		t.Fatal(err)
	}
	if s := LogStartOf(p); s.ReplayFrom() != 170 || s.DeletedBelow() != 150 {
		t.Errorf("%+v", s)
	}
}

func TestSharedLogStart(t *testing.T) {
	for name, c := range map[string]struct {
		copies []StartOfCopy
		want   int64
	}{
		"the highest":             {[]StartOfCopy{{100, true, 500}, {0, true, 500}}, 100},
		"past every end":          {[]StartOfCopy{{100, true, 500}, {501, false, 500}}, 100},
		"another copy reaches it": {[]StartOfCopy{{500, false, 200}, {100, true, 500}}, 500},
		"confirmed past the ends": {[]StartOfCopy{{240, true, 160}, {0, true, 150}}, 240},
	} {
		if got := SharedLogStart(c.copies); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
