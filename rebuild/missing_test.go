package rebuild

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhatABrokerDoesWithoutAnIndex(t *testing.T) {
	files := logDirFrom(0)
	files[batchtest.FileName(1, ".log")] = nil
	files["../recovery-point-offset-checkpoint"] = batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 1})
	inLogDir := runIn(t, Options{}, files) // its first segment is closed and flushed
	files = copyFrom(0)
	files[batchtest.FileName(1, ".log")] = nil
	inCopy := runIn(t, Options{}, files)
	inRemoteStorage := runIn(t, Options{}, files)
	inRemoteStorage.partition.Remote = new(logdir.RemoteFolder)

	withOffsets := logdir.Segment{Index: pendingEntry(0, ".index")}
	withBoth := logdir.Segment{Index: withOffsets.Index, TimeIndex: pendingEntry(0, ".timeindex")}
	offsets := Index{File: "0.index", Kind: indexfile.Offset, Damaged: true}
	times := Index{File: "0.timeindex", Kind: indexfile.Time, Damaged: true}
	fault := func(file string, harm finding.Harm) []finding.Finding {
		f := finding.At(finding.TxnIndexMismatch, file)
		f.SetEffects(finding.Effect{Harm: harm})
		return []finding.Finding{f}
	}
	for _, c := range []struct {
		name     string
		run      *partitionRun
		segment  logdir.Segment
		index    Index
		findings []finding.Finding
		want     string // the severity and the worst harm
	}{
		{"no .index", inLogDir, logdir.Segment{}, offsets, nil, "warning recovery-at-startup"},
		{"no .timeindex", inLogDir, withOffsets, times, nil, "error early-retention"},
		{"no .timeindex in a copy", inCopy, withOffsets, times, nil, "error early-retention"},
		{"neither of them", inLogDir, logdir.Segment{}, times, nil, "warning recovery-at-startup"},
		{"another index causes a recovery", inLogDir, withOffsets, times, fault("0.txnindex", finding.RecoveryAtStartup), "warning recovery-at-startup"},
		{"another index makes startup fail", inLogDir, withOffsets, times, fault("0.txnindex", finding.StartupFails), ""},
		{"a check has reported it", inLogDir, withOffsets, times, fault("0.timeindex", finding.EarlyRetention), ""},
		{"only the log was copied", inCopy, logdir.Segment{}, offsets, nil, ""},
		{"a remote segment", inRemoteStorage, withOffsets, times, nil, ""},
		{"it isn't needed", inLogDir, withOffsets, Index{Kind: indexfile.Time}, nil, ""},
		{"it exists", inLogDir, withBoth, times, nil, ""},
		{"no .txnindex", inLogDir, withBoth, Index{Kind: indexfile.Txn, Damaged: true}, nil, ""},
	} {
		plan := Plan{Files: []Index{c.index}, Findings: c.findings}
		c.run.describeMissing(&plan, &c.segment)
		got := ""
		if f := plan.Files[0].Missing; f != nil {
			got = fmt.Sprintf("%v %s", f.Severity, f.Detail.Harms[0])
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
