package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// openLogsIn counts the logs of a directory that this process has open.
func openLogsIn(dir string) (logs int) {
	descriptors, _ := filepath.Glob("/proc/self/fd/*")
	for _, descriptor := range descriptors {
		if path, _ := os.Readlink(descriptor); filepath.Dir(path) == dir && filepath.Ext(path) == ".log" {
			logs++
		}
	}
	return logs
}

// stalledReader takes the output of a command, and calls a function when that first has some text.
type stalledReader struct {
	text  string
	stall func()
	once  sync.Once
}

func (r *stalledReader) Write(p []byte) (int, error) {
	if strings.Contains(string(p), r.text) {
		r.once.Do(r.stall)
	}
	return len(p), nil
}

func TestACommandOnlyHoldsTheLogsThatItStillHasToRead(t *testing.T) {
	const segments, each = 12, 2000
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = broker{segments: rolled(segments*each, each, single(8))}.write(root)
	}
	if err != nil {
		t.Fatal(err)
	}
	for i := range int64(segments) { // a snapshot is dumped without the log of its offset
		snapshot := filepath.Join(root, "t-0", batchtest.FileName(i*each, ".snapshot"))
		if err := os.WriteFile(snapshot, statefile.AppendProducerSnapshot(nil, nil), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	locktest.Hold(t, root)
	lastButTwo := batchtest.FileName((segments-3)*each, ".log")
	for _, c := range []struct {
		line, stallsAt string
		most           int
	}{
		{"dump PART", lastButTwo, 3},
		{"dump DIR", lastButTwo, 3},
		{"dump LOGS", lastButTwo, 3},
		{"dump --committed LOGS", lastButTwo, 3},
		{"dump --committed LOG", "offset", 1},
		{"dump --print-data-log --newest 1 PART", "offset", 1},
		{"dump --tail 1900 PART", "offset", 1},
		{"dump --deep-iteration --to-offset 1900 PART", "offset", 1},
	} {
		held := 0
		reader := &stalledReader{text: c.stallsAt, stall: func() { held = openLogsIn(filepath.Join(root, "t-0")) }}
		code := cmd.Run(t.Context(), arguments(c.line, root, ""), cmd.Streams{Out: reader, Err: io.Discard})
		if code != 0 || held == 0 || held > c.most {
			t.Errorf("%s: exit %d, and it holds %d logs, want 1 to %d", c.line, code, held, c.most)
		}
	}
}
