package assess

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestEveryOverlappingLackIsFound(t *testing.T) {
	losses := []finding.Finding{{Offset: 1, LastOffset: 3}, {Offset: 4, LastOffset: 4}, {Offset: 8, LastOffset: 9}}
	sameLoss := func(a, b finding.Finding) bool { return a.Offset == b.Offset }
	for first := range int64(12) {
		for last := range int64(12) {
			span := offsets.Span{First: first, Last: last}
			want := slices.DeleteFunc(slices.Clone(losses), func(f finding.Finding) bool {
				return !span.Overlaps(offsets.Span{First: f.Offset, Last: f.LastOffset})
			})
			if got := Lacks(losses).overlapping(span); !slices.EqualFunc(got, want, sameLoss) {
				t.Errorf("offsets %d to %d: got %v, want %v", first, last, got, want)
			}
		}
	}
}

// logsAt writes a copied partition with one batch at each offset, in the log of the same name. change may alter the logs first.
func logsAt(t *testing.T, isLegacy bool, change func(logs map[string][]byte), bases ...int64) (*store.Store, *logdir.Partition) {
	logs := map[string][]byte{}
	for _, base := range bases {
		log := batchtest.NewBatch(base, 1000, batchtest.KV("k", "v")).Encode()
		if isLegacy {
			log = batchtest.Message{Offset: base, Value: []byte("v")}.Append(nil)
		}
		logs[batchtest.FileName(base, ".log")] = log
	}
	if change != nil {
		change(logs)
	}
	dir := filepath.Join(t.TempDir(), "t-0")
	for name, log := range logs {
		write(t, filepath.Join(dir, name), string(log))
	}
	s := storetest.With(t, store.Options{}, dir)
	return s, s.Targets()[0].Partition
}

func TestWhichGapOfWholeSegmentsIsADoubt(t *testing.T) {
	later := batchtest.FileName(5, ".log")
	emptied := func(logs map[string][]byte) { logs[later] = nil }
	for name, c := range map[string]struct {
		isLegacy bool
		next     int64
		change   func(logs map[string][]byte)
		isDoubt  bool
	}{
		"no gap":                             {next: 1},
		"a gap":                              {next: 5, isDoubt: true},
		"before an empty log":                {next: 5, change: emptied, isDoubt: true},
		"between messages":                   {isLegacy: true, next: 5, isDoubt: true},
		"after messages that a repair ended": {isLegacy: true, next: 5, change: emptied},
		"before damage": {next: 5, change: func(logs map[string][]byte) {
			logs[later] = append(make([]byte, 200), logs[later]...)
		}},
		"beside the output of a cleaner": {next: 5, change: func(logs map[string][]byte) { logs[later+".swap"] = logs[later] }},
		"beside its unfinished output":   {next: 5, change: func(logs map[string][]byte) { logs[later+".cleaned"] = logs[later] }},
	} {
		s, p := logsAt(t, c.isLegacy, c.change, 0, c.next)
		isGap := func(f finding.Finding) bool { return f.Code == finding.OffsetGap }
		if lacks := In(s).MissingIn(p, offsets.All); slices.ContainsFunc(lacks, isGap) != c.isDoubt {
			t.Errorf("%s: %v", name, lacks)
		}
	}
}

func TestEachLackIsAroundOneLog(t *testing.T) {
	withEmptyHead := func(logs map[string][]byte) { logs[batchtest.FileName(0, ".log")] = nil }
	s, p := logsAt(t, false, withEmptyHead, 3, 5, 6, 9)
	var got []int64
	for _, log := range p.Logs() {
		base := log.ParsedName.BaseOffset
		for _, lack := range In(s).MissingBeside(p, &log, LogEnd{Offset: base + min(1, log.Size)}, offsets.All) {
			got = append(got, lack.Offset)
		}
	}
	if !slices.Equal(got, []int64{0, 4, 7}) {
		t.Errorf("the lacks begin at %v", got)
	}
	if all := In(s).MissingIn(p, offsets.All); len(all) != len(got) {
		t.Errorf("the whole partition lacks %v", all)
	}
}

// After a crash, a follower may have truncated the offsets between its high watermark and its recovery point. That has nothing
// to do with compaction.
func TestThePolicyRaisesNoDoubtAboutTheEnd(t *testing.T) {
	present := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(10, batchtest.NewBatch(10, 1, batchtest.KV("k", "v")))}}
	dir := t.TempDir()
	must(t, (&batchtest.LogDir{Partitions: []*batchtest.Partition{present}}).Write(dir))
	writeCheckpoints(t, dir, 11, 12)
	s := storetest.With(t, store.Options{TopicFlags: store.TopicFlags{Policy: evidence.PolicyDelete}}, filepath.Join(dir, "t-0"))
	p := s.Targets()[0].Partition
	state, err := s.Evidence(p).Partition(p, evidence.Known{Doubts: true})
	must(t, err)
	isNote := func(f finding.Finding) bool {
		return f.Code == finding.RecordsUncertain && f.LastOffset == 11 && f.Severity == finding.Info
	}
	if !slices.ContainsFunc(state.Findings, isNote) {
		t.Errorf("got %v", state.Findings)
	}
}

// writeCheckpoints writes the lines of a log dir for t-0.
func writeCheckpoints(t *testing.T, dir string, highWatermark, recoveryPoint int64) {
	t.Helper()
	for name, offset := range map[string]int64{"replication-offset-checkpoint": highWatermark, "recovery-point-offset-checkpoint": recoveryPoint} {
		write(t, filepath.Join(dir, name), string(batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})))
	}
}

func write(t *testing.T, path, content string) string {
	t.Helper()
	must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)))
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
