package indexcheck

import (
	"bytes"
	"math"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The rows use a log of five batches of ten records. Batch n has the offsets from 10n on.
var (
	ruleTimes = []int64{1000, 2000, 2000, 1500, 3000}
	ruleLog   = func() (log []byte) {
		for n, timestamp := range ruleTimes {
			b := batchtest.NewBatch(int64(10*n), timestamp, make([]batchtest.Record, 10)...)
			log = append(log, b.Encode()...)
		}
		return log
	}()
	ruleSize = int64(len(ruleLog) / len(ruleTimes))
)

// feed passes batches with these timestamps to a check, and returns the end of their log.
func feed(check interface{ Batch(*Batch) }, magic int8, timestamps []int64) *End {
	for i, timestamp := range timestamps {
		n := int64(i)
		check.Batch(&Batch{Position: n * ruleSize, End: (n + 1) * ruleSize, FirstOffset: 10 * n, LastOffset: 10*n + 9, MaxTimestamp: timestamp, Magic: magic})
	}
	count := int64(len(timestamps))
	return &End{Size: count * ruleSize, LastOffset: 10*count - 1, Next: 10 * count}
}

func offsetsOf(t *testing.T, data []byte) *Offsets {
	x, err := NewOffsets(indexfile.NewOffsetReader(bytes.NewReader(data), int64(len(data)), 0))
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func timesOf(t *testing.T, data []byte) *Times {
	x, err := NewTimes(indexfile.NewTimeReader(bytes.NewReader(data), int64(len(data)), 0))
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// The check of a whole index and the probe must agree on each entry.
func TestOffsetEntry(t *testing.T) {
	probe := Probe{Log: bytes.NewReader(ruleLog), Size: int64(len(ruleLog))}
	for _, c := range []struct {
		name             string
		offset, position int64
		want             finding.Code
	}{
		{"the last offset of the batch", 19, ruleSize, ""},
		{"its first offset, up to Kafka 1.1", 10, ruleSize, ""},
		{"the last offset of a later batch", 39, ruleSize, ""},
		{"the first offset of a later batch", 20, ruleSize, finding.IndexOffsetMismatch},
		{"inside a later batch", 25, ruleSize, finding.IndexOffsetMismatch},
		{"inside the batch", 18, ruleSize, finding.IndexOffsetMismatch},
		{"the batch before", 9, ruleSize, finding.IndexOffsetMismatch},
		{"an offset after the log", 50, ruleSize, finding.IndexOffsetOutOfRange},
		{"a negative offset", -1, ruleSize, finding.IndexOffsetOutOfRange},
		{"position 0 for a later batch", 19, 0, finding.IndexPositionOutOfRange},
		{"a position inside a batch", 19, ruleSize + 1, finding.IndexPositionNotABatch},
		{"a position inside the last batch", 49, 5*ruleSize - 1, finding.IndexPositionNotABatch},
		{"the end of the log", 49, 5 * ruleSize, finding.IndexPositionOutOfRange},
		{"a lost batch", 50, 5 * ruleSize, finding.IndexBeyondLog},
	} {
		x := offsetsOf(t, batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: c.offset, Position: c.position}))
		x.End(feed(x, 2, ruleTimes))
		if got := x.Entry(0); got.Code != c.want || (got.Status == Right) != (c.want == "") {
			t.Errorf("%s: %+v, want %q", c.name, got, c.want)
		}
		if fits := probe.OffsetFits(indexfile.OffsetEntry{Offset: c.offset, Position: int32(c.position)}); fits != (c.want == "") {
			t.Errorf("%s: the probe says %v", c.name, fits)
		}
	}
}

func TestCompactedBatchHasAnyOfItsOffsets(t *testing.T) {
	b := Batch{FirstOffset: 10, LastOffset: 19, AllowsAnyOffset: true}
	for offset, want := range map[int64]bool{9: false, 10: true, 15: true, 19: true, 20: false} {
		if b.mayBeIndexedAs(offset) != want || b.endsAppend(offset) != want {
			t.Errorf("offset %d: names %v, endsAppend %v, want %v", offset, b.mayBeIndexedAs(offset), b.endsAppend(offset), want)
		}
	}
}

func TestTimeEntry(t *testing.T) {
	probe := Probe{Log: bytes.NewReader(ruleLog), Size: int64(len(ruleLog))}
	for _, c := range []struct {
		name              string
		timestamp, offset int64
		want              finding.Code
	}{
		{"the last offset of the batch", 2000, 19, ""},
		{"the offset of a record, up to Kafka 3.6", 2000, 10, ""},
		{"a millisecond late", 2001, 19, finding.TimeIndexMismatch},
		{"a millisecond early", 1999, 19, finding.TimeIndexMismatch},
		{"an earlier batch has the same time", 2000, 29, finding.TimeIndexMismatch},
		{"an earlier batch has a later time", 1500, 39, finding.TimeIndexMismatch},
		{"an offset after the log", 3000, 50, finding.TimeIndexOffsetOutOfRange},
		{"a negative offset", 1000, -1, finding.TimeIndexOffsetOutOfRange},
	} {
		x := timesOf(t, batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: c.timestamp, Offset: c.offset}))
		x.End(feed(x, 2, ruleTimes))
		if got := x.Entry(0); got.Code != c.want || (got.Status == Right) != (c.want == "") {
			t.Errorf("%s: %+v, want %q", c.name, got, c.want)
		}
		if fits := probe.TimeFits(indexfile.TimeEntry{Timestamp: c.timestamp, Offset: c.offset}, 0); fits != (c.want == "") {
			t.Errorf("%s: the probe says %v", c.name, fits)
		}
	}
}

func TestTimeEntryOfOldFormat(t *testing.T) {
	b := Batch{FirstOffset: 10, LastOffset: 19, MaxTimestamp: 2000, Magic: 1}
	for _, c := range []struct {
		timestamp, largestBefore int64
		want                     bool
	}{{2000, math.MinInt64, true}, {2000, 2000, true}, {2000, 2001, false}, {2001, 0, false}} {
		if got := b.confirmsTime(19, c.timestamp, c.largestBefore); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestProbeAcceptsWhatIsOutOfReach(t *testing.T) {
	wrong := indexfile.TimeEntry{Timestamp: 1, Offset: 49}
	for reach, want := range map[int64]bool{0: false, 3 * ruleSize: false, 3*ruleSize - 1: true} {
		probe := Probe{Log: bytes.NewReader(ruleLog), Size: int64(len(ruleLog)), Reach: reach}
		if got := probe.TimeFits(wrong, 0); got != want {
			t.Errorf("reach %d: %v", reach, got)
		}
	}
}

// For a first batch with timestamp 0, Kafka writes an entry of twelve zeros.
func TestEntryOfZeros(t *testing.T) {
	zeros := make([]byte, indexfile.TimeEntrySize)
	thenMore := batchtest.AppendTimeIndex(bytes.Clone(zeros), 0, batchtest.TimeEntry{Timestamp: 5, Offset: 19})
	for _, c := range []struct {
		name       string
		index      []byte
		timestamps []int64 // nil if there is no log
		want       finding.Code
	}{
		{"the only entry", zeros, []int64{0, 0}, ""},
		{"the first entry", thenMore, []int64{0, 5}, ""},
		{"the only entry, without the log", zeros, nil, ""},
		{"the first entry, without the log", thenMore, nil, ""},
		{"the only entry was overwritten", zeros, []int64{3, 0}, finding.TimeIndexPreallocated},
		{"the first entry was overwritten", thenMore, []int64{3, 5}, finding.TimeIndexZeroHole},
		{"preallocated space", make([]byte, 2*indexfile.TimeEntrySize), []int64{0, 0}, finding.TimeIndexPreallocated},
	} {
		x := timesOf(t, c.index)
		end := feed(x, 2, c.timestamps)
		if c.timestamps == nil {
			end = &End{Size: -1, Damaged: true}
		}
		var got finding.Code
		for _, f := range x.End(end) {
			got = f.Code
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
