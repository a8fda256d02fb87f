package indexcheck

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestUseOf(t *testing.T) {
	const newest = -1
	in := func(place situation.Place) situation.Facts {
		return situation.Facts{
			Place:         situation.Fact[situation.Place]{Value: place, Source: situation.BrokerFiles},
			NewestClosed:  situation.Fact[bool]{Value: place == situation.CleanShutdown, Source: situation.BrokerFiles},
			RecoveryPoint: situation.Fact[int64]{Value: 100, Source: situation.CheckpointLine},
		}
	}
	stray := in(situation.CleanShutdown)
	stray.Suffix = logdir.Stray
	for _, c := range []struct {
		name  string
		known situation.Facts
		next  int64
		want  Use
	}{
		{"rolled, after a clean shutdown", in(situation.CleanShutdown), 200, Trusted},
		{"newest, after a clean shutdown", in(situation.CleanShutdown), newest, Trusted},
		{"newest of a stray directory", stray, newest, Active},
		{"below the recovery point", in(situation.Crashed), 100, Trusted},
		{"above the recovery point", in(situation.Crashed), 101, Rebuilt},
		{"newest, after a crash", in(situation.Crashed), newest, Active},
		{"rolled by a running broker", in(situation.Running), 200, Trusted},
		{"newest of a running broker", in(situation.Running), newest, Active},
		{"rolled, in a copy", situation.Facts{}, 200, Trusted},
		{"newest of a copy", situation.Facts{}, newest, Copied},
	} {
		if got := UseOf(c.known, c.next); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestMissingTimesSeverity(t *testing.T) {
	for _, use := range []Use{Trusted, Rebuilt, Active, Copied} {
		if got := MissingTimesSeverity(use, false); got != finding.Warning {
			t.Errorf("use %d, without any index: %v", use, got)
		}
		if got := MissingTimesSeverity(use, true); (got == finding.Error) != (use == Trusted) {
			t.Errorf("use %d, with an .index: %v", use, got)
		}
	}
}

func timeIndex(entries ...batchtest.TimeEntry) []byte {
	return batchtest.AppendTimeIndex([]byte{}, 0, entries...)
}

// offsetIndex returns an .index with an entry for one batch of ruleLog.
func offsetIndex(batch int64) []byte {
	return batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 10*batch + 9, Position: batch * ruleSize})
}

var (
	earlyTime = batchtest.TimeEntry{Timestamp: 2000, Offset: 19}
	lastTime  = batchtest.TimeEntry{Timestamp: 3000, Offset: 49}
)

func TestLastTime(t *testing.T) {
	const none = "none"
	cut, unused := timeIndex(earlyTime), make([]byte, 24)
	for _, c := range []struct {
		name           string
		use            Use
		times, offsets []byte
		old            bool    // the batches have format v1
		timestamps     []int64 // nil means ruleTimes
		want           string
	}{
		{name: "complete", times: timeIndex(earlyTime, lastTime), want: none},
		{name: "only the last entry", times: timeIndex(lastTime), want: none},
		{name: "cut", times: cut, want: "error"},
		{name: "emptied", times: timeIndex(), want: "error"},
		{name: "emptied, with timestamp 0", times: timeIndex(), timestamps: []int64{0}, want: "error"},
		{name: "no timestamps", times: timeIndex(), timestamps: []int64{-1, -5}, want: none},
		{name: "cut, in format v1", times: cut, old: true, want: "error"},
		{name: "a segment of Kafka 0.10.0", times: timeIndex(), old: true, want: none},
		{name: "zeros are the fault", times: slices.Concat(cut, unused), want: none},
		{name: "the size is the fault", times: slices.Concat(cut, []byte{1}), want: none},
		{name: "an entry is the fault", times: timeIndex(batchtest.TimeEntry{Timestamp: 7, Offset: 9}), want: none},
		{name: "recovery rebuilds it", use: Rebuilt, times: cut, want: "warning"},
		{name: "active", use: Active, times: cut, offsets: offsetIndex(4), want: "info"},
		{name: "a copy whose .index goes further", use: Copied, times: cut, offsets: offsetIndex(4), want: "error"},
		{name: "an emptied copy whose .index has an entry", use: Copied, times: timeIndex(), offsets: offsetIndex(1), want: "error"},
		{name: "a trimmed copy", use: Copied, times: cut, offsets: offsetIndex(3), want: "warning"},
		{name: "a copy of an open segment", use: Copied, times: cut, offsets: slices.Concat(offsetIndex(3), unused), want: "info"},
		{name: "a copy without entries", use: Copied, times: timeIndex(), offsets: []byte{}, want: "info"},
		{name: "a copy without its .index", use: Copied, times: cut, want: "info"},
	} {
		magic, timestamps := int8(2), ruleTimes
		if c.old {
			magic = 1
		}
		if c.timestamps != nil {
			timestamps = c.timestamps
		}
		x := timesOf(t, c.times)
		end := feed(x, magic, timestamps)
		if c.offsets != nil {
			offsets := offsetsOf(t, c.offsets)
			offsets.End(feed(offsets, magic, timestamps))
			offsets.Describe(end)
		}
		x.End(end)
		got := none
		if f := x.LastTime(c.use); f != nil {
			got = f.Severity.String()
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestZerosAtTheEndOfAClosedTimeIndex(t *testing.T) {
	for _, c := range []struct {
		name    string
		entries []byte
		magic   int8
		want    finding.Severity
	}{
		{"format v2", timeIndex(lastTime), 2, finding.Error},
		{"format v2, only zeros", nil, 2, finding.Error},
		{"format v1", timeIndex(lastTime), 1, finding.Error},
		{"left by Kafka 0.10.1", nil, 1, finding.Info},
	} {
		x := timesOf(t, slices.Concat(c.entries, make([]byte, 24)))
		if found := x.End(feed(x, c.magic, ruleTimes)); len(found) != 1 || found[0].Severity != c.want {
			t.Errorf("%s: %+v", c.name, found)
		}
	}
}

func TestZerosAtTheEndOfACopiedTimeIndex(t *testing.T) {
	zeros := func(size int) []byte { return make([]byte, size) }
	untimedStart := []int64{-1, -1, -1, 2000, 3000}
	for _, c := range []struct {
		name           string
		times, offsets []byte
		timestamps     []int64
		want           finding.Severity
	}{
		{"zeroed beside a trimmed .index", zeros(24), offsetIndex(1), ruleTimes, finding.Error},
		{"zeroed beside a preallocated .index", zeros(96), slices.Concat(offsetIndex(1), zeros(88)), ruleTimes, finding.Error},
		{"zeroed beside an .index without entries", zeros(12), []byte{}, ruleTimes, finding.Error},
		{"zeroed, and no entry was due yet", zeros(24), offsetIndex(1), untimedStart, finding.Error},
		{"zeroed from an indexed batch on", slices.Concat(timeIndex(earlyTime), zeros(48)), offsetIndex(4), ruleTimes, finding.Error},
		{"without its .index", zeros(24), nil, ruleTimes, finding.Info},
		{"both still unused", zeros(96), zeros(96), ruleTimes, finding.Info},
		{"copied before its .index", slices.Concat(timeIndex(earlyTime), zeros(84)), slices.Concat(offsetIndex(4), zeros(88)), ruleTimes, finding.Info},
		{"beside a rebuilt .index", slices.Concat(timeIndex(earlyTime), zeros(84)), offsetIndex(1), ruleTimes, finding.Info},
		{"beside a full .index", zeros(12), offsetIndex(1), untimedStart, finding.Info},
	} {
		x := timesOf(t, c.times)
		end := feed(x, 2, c.timestamps)
		end.Newest, end.Growing, end.Copied = true, true, true
		if c.offsets != nil {
			offsets := offsetsOf(t, c.offsets)
			offsets.End(feed(offsets, 2, c.timestamps))
			offsets.Describe(end)
		}
		if found := x.End(end); len(found) != 1 || found[0].Severity != c.want {
			t.Errorf("%s: %+v", c.name, found)
		}
	}
}

// The quick check must send every segment to the whole check in which that finds a short .timeindex.
func TestScreenFailsShortTimeIndex(t *testing.T) {
	preallocated := slices.Concat(offsetIndex(1), make([]byte, 80))
	for _, c := range []struct {
		name           string
		times, offsets []byte
		next           int64
		growing        bool
		passes         bool
	}{
		{"complete", timeIndex(earlyTime, lastTime), offsetIndex(1), 50, false, true},
		{"cut", timeIndex(earlyTime), offsetIndex(1), 50, false, false},
		{"emptied", timeIndex(), offsetIndex(1), 50, false, false},
		{"the newest is cut", timeIndex(earlyTime), offsetIndex(1), -1, false, false},
		{"the newest is emptied", timeIndex(), offsetIndex(1), -1, false, false},
		{"the newest of a copy is cut", timeIndex(earlyTime), offsetIndex(1), -1, true, false},
		{"the newest is open", timeIndex(earlyTime), preallocated, -1, true, true},
		{"the newest is open and has no entry", timeIndex(), preallocated, -1, true, true},
	} {
		s := Screen{
			Log: bytes.NewReader(ruleLog), LogSize: int64(len(ruleLog)), Next: c.next, Growing: c.growing,
			Offsets: indexfile.NewOffsetReader(bytes.NewReader(c.offsets), int64(len(c.offsets)), 0),
			Times:   indexfile.NewTimeReader(bytes.NewReader(c.times), int64(len(c.times)), 0),
		}
		if got := s.Passes(); got != c.passes {
			t.Errorf("%s: passes %v", c.name, got)
		}
	}
}

func TestAHarmfulLastTimeHasBothTimestamps(t *testing.T) {
	for _, c := range []struct {
		name    string
		entries pairs
		use     Use
		want    bool
	}{
		{"a cut file", pairs{{0, 9}}, Trusted, true},
		{"an empty file", nil, Trusted, false},
		{"an active segment", pairs{{0, 9}}, Active, false},
	} {
		x := timesOf(t, c.entries.times())
		x.End(feed(x, 2, []int64{0, 1000}))
		f := x.LastTime(c.use)
		if got := f.Detail.EntryTimestamp != nil; got != c.want {
			t.Errorf("%s: has the entry's timestamp: %v", c.name, got)
		}
	}
}

func TestOnlyTheNoteAboutALastTimePromisesThatTheBrokerAddsIt(t *testing.T) {
	x := timesOf(t, pairs{{1000, 9}}.times())
	validLog(2).feed(x, new(closed))
	requireText(t, []finding.Finding{*x.LastTime(Active)}, "info", "the broker adds the entry")
	requireText(t, []finding.Finding{*x.LastTime(Trusted)}, "error", "!the broker adds the entry")
}
