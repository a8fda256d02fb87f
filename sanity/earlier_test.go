package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestHowManyEarlierLogsAreRead(t *testing.T) {
	const missing, half = -1, mostEarlierBytes / 2
	for _, c := range []struct {
		name  string
		sizes []int64 // of the logs before the segment
		want  int
	}{
		{"all small ones", []int64{1, 1, 1}, 3},
		{"too many", make([]int64, mostEarlierSegments+1), mostEarlierSegments},
		{"up to the limit of bytes", []int64{1, half, half}, 2},
		{"the previous one, whatever its size", []int64{1, mostEarlierBytes + 1}, 1},
		{"up to a missing log", []int64{1, missing, 1}, 1},
	} {
		var p logdir.Partition
		for base, size := range append(c.sizes, 1) {
			s := logdir.Segment{BaseOffset: int64(base)}
			if size != missing {
				s.Log = &logdir.Entry{Size: size}
			}
			p.Segments = append(p.Segments, s)
		}
		if got := len(earlierLogs(&p, &p.Segments[len(c.sizes)])); got != c.want {
			t.Errorf("%s: %d logs, want %d", c.name, got, c.want)
		}
	}
}

func TestOnlyALogOfThePartitionHasEarlierOnes(t *testing.T) {
	p := logdir.Partition{Segments: []logdir.Segment{{Log: new(logdir.Entry)}, {BaseOffset: 10, Log: new(logdir.Entry)}}}
	for name, s := range map[string]logdir.Segment{
		"without a log": {BaseOffset: 10},
		"deleted":       {BaseOffset: 10, Log: &logdir.Entry{ParsedName: logdir.Name{Suffix: logdir.Deleted}}},
		"not listed":    {BaseOffset: 5, Log: new(logdir.Entry)},
	} {
		if logs := earlierLogs(&p, &s); logs != nil {
			t.Errorf("a segment that is %s has the earlier logs %+v", name, logs)
		}
	}
}

func TestDamagedEarlierLogsShowNoTransactions(t *testing.T) {
	p := newCheckOf(t, "pA|-", corrupted(0))
	if p.newCheckAfterEarlierLogs(&p.listing.Segments[1]) != nil {
		t.Error("the check continues with the producers of a damaged log")
	}
}

func TestASegmentIsReadAgainIfItsAbortBeganInAnEarlierLog(t *testing.T) {
	s, p := openPartition(t, "pAA|-", lacking(".snapshot"), abortEntry("3.txnindex", 2, 3, 4))
	x, err := In(s).CheckSegment(t.Context(), p, &p.Segments[1], 1)
	if err != nil || len(x.Faults()) != 1 || x.Faults()[0].Code != finding.TxnIndexMismatch {
		t.Errorf("an entry that lacks the first batch of its transaction: %+v, %v", x, err)
	}
}
