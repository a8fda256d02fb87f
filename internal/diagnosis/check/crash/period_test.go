package crash_test

import (
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOnlyTheTimesOfLostRecordsMakeALossLong(t *testing.T) {
	const base = 2
	random := rand.New(rand.NewPCG(1, 0))
	x := newTrial(t, finding.RecordsMissing)
	long := 0
	for range 300 {
		x.LastOffset = x.Offset + random.Int64N(6)
		var entries []batchtest.TimeEntry
		var lostTimes []int64
		timestamp := int64(1_700_000_000_000)
		for offset := int64(base); offset < 12; offset += 1 + random.Int64N(3) {
			pauses := []time.Duration{time.Millisecond, 16 * time.Second, 6 * time.Minute, 24 * time.Hour}
			timestamp += pauses[random.IntN(len(pauses))].Milliseconds()
			entries = append(entries, batchtest.TimeEntry{Timestamp: timestamp, Offset: offset})
			if x.Offset <= offset && offset <= x.LastOffset {
				lostTimes = append(lostTimes, timestamp)
			}
		}
		preallocated := make([]byte, indexfile.TimeEntrySize*random.IntN(50))
		index := append(batchtest.AppendTimeIndex(nil, base, entries...), preallocated...)
		x.Must(os.WriteFile(x.path(base, logdir.KindTimeIndex), index, 0o600))

		isLong := len(lostTimes) > 0 && slices.Max(lostTimes)-slices.Min(lostTimes) > 600_000
		if isLong {
			long++
		}
		if crash.IsLostEnd(x.partition(), &x.Finding) == isLong {
			t.Fatalf("offsets %d to %d with the entries %v: want a long loss: %t", x.Offset, x.LastOffset, entries, isLong)
		}
	}
	if long < 30 {
		t.Errorf("only %d losses were long", long)
	}
}
