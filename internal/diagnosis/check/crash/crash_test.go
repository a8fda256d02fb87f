package crash_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// trial is a crashed broker with the segments 0 and 2, which has flushed its log up to offset 3.
type trial struct {
	*drawn.Cluster
	finding.Finding
}

func newTrial(t *testing.T, code finding.Code) *trial {
	x := &trial{Cluster: drawn.New(t, "ab|cde")}
	x.flushedTo("3")
	x.Finding = finding.At(code, x.path(2, logdir.KindLog))
	x.Offset = 4
	x.LastOffset = 4
	x.EndPosition = int64(len(x.Read(x.File)))
	x.Position = x.EndPosition / 3 * 2
	return x
}

func (x *trial) path(base int64, kind logdir.Kind) string {
	return filepath.Join(x.Replica(0), logdir.FileName(base, kind))
}

func (x *trial) write(name, content string) {
	x.Must(os.WriteFile(filepath.Join(x.Dirs[0], name), []byte(content), 0o600))
}

func (x *trial) flushedTo(offset string) {
	x.write(logdir.KindRecoveryPoints.String(), "0\n1\nt 0 "+offset+"\n")
}

func (x *trial) partition() *logdir.Partition {
	return storetest.Open(x.T, x.Replica(0)).Targets()[0].Partition
}

func TestWhatCountsAsALostEnd(t *testing.T) {
	asIs := func(*trial) {}
	for name, row := range map[string]struct {
		code   finding.Code
		change func(*trial)
		want   bool
	}{
		"missing records":      {finding.RecordsMissing, asIs, true},
		"a torn batch":         {finding.LogTornTail, asIs, true},
		"zeros":                {finding.LogZeroTail, func(x *trial) { x.Offset = -1 }, true},
		"a half-written batch": {finding.BatchCRCMismatch, func(x *trial) { x.Edit(0, 4, func(b []byte) { clear(b[100:]) }) }, true},
		"a flipped bit":        {finding.BatchCRCMismatch, asIs, false},
		"wrong offsets":        {finding.OffsetNotIncreasing, asIs, false},
		"several faults":       {finding.LogTornTail, func(x *trial) { x.Detail.Count = 2 }, false},
		"the log goes on":      {finding.LogTornTail, func(x *trial) { x.Detail.ContinueOffset = new(int64(5)) }, false},
		"an unreadable log":    {finding.RecordsMissing, func(x *trial) { x.Internal.UnreadLog = "a.log" }, false},
		"flushed records":      {finding.RecordsMissing, func(x *trial) { x.flushedTo("5") }, false},
		"a flushed batch":      {finding.LogTornTail, func(x *trial) { x.flushedTo("5") }, false},
		"an older segment":     {finding.LogZeroTail, func(x *trial) { x.File = x.path(0, logdir.KindLog) }, false},
		"a deleted log":        {finding.RecordsMissing, func(x *trial) { x.Must(os.Remove(x.File)) }, false},
		"a compressed log":     {finding.RecordsMissing, func(x *trial) { x.write("t-0/00000000000000000004.log.gz", "x") }, false},
		"a clean shutdown":     {finding.RecordsMissing, func(x *trial) { x.write(logdir.KindCleanShutdown.String(), "") }, false},
	} {
		x := newTrial(t, row.code)
		row.change(x)
		if got := crash.IsLostEnd(x.partition(), &x.Finding); got != row.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestOnlyUnflushedSegmentsAreRecovered(t *testing.T) {
	x := newTrial(t, finding.IndexMissing)
	newest := x.path(2, logdir.KindTxnIndex)
	for file, want := range map[string]bool{
		newest:                                 true,
		newest + ".deleted":                    false,
		x.path(0, logdir.KindTxnIndex):         false,
		x.path(2, logdir.KindProducerSnapshot): false,
	} {
		if got := crash.Recovers(x.partition(), file); got != want {
			t.Errorf("%s: got %v", file, got)
		}
	}
}

func TestZerosMayBeginAtAnyByteOfABatch(t *testing.T) {
	batch := batchtest.NewBatch(4, 1000, batchtest.KV("key", strings.Repeat("v", 100))).Encode()
	isLostEnd := func(code finding.Code, damaged []byte) bool {
		x := newTrial(t, code)
		x.write("t-0/"+filepath.Base(x.File), string(damaged)+strings.Repeat("\x00", 200))
		x.Position, x.EndPosition = 0, int64(len(batch))
		if code == finding.BatchBadSize {
			x.EndPosition += 200
		}
		return crash.IsLostEnd(x.partition(), &x.Finding)
	}
	for _, intact := range []int{8, 11, 12, 17, 61, len(batch) - 16, len(batch) - 5, len(batch) - 3} {
		code := finding.BatchCRCMismatch
		if intact < recordbatch.LogOverhead {
			code = finding.BatchBadSize
		}
		if !isLostEnd(code, append(slices.Clone(batch[:intact]), make([]byte, len(batch)-intact)...)) {
			t.Errorf("zeros from position %d on aren't a lost end", intact)
		}
	}
	// Preallocated zeros follow these.
	for position, code := range map[int]finding.Code{8: finding.BatchBadSize, 100: finding.BatchCRCMismatch} {
		flipped := slices.Clone(batch)
		flipped[position] ^= 0x80
		if isLostEnd(code, flipped) {
			t.Errorf("a flipped bit at position %d is a lost end", position)
		}
	}
}
