package lookup

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestWhichOffsetALookupMayHaveSkipped(t *testing.T) {
	const none = -1
	firstOf := func(base int64) *Found { return &Found{BatchBaseOffset: base} }
	scanned := Steps{Considered: []Considered{{end: 100}, {end: 250}}}
	for _, c := range []struct {
		name   string
		result Result
		want   int64
	}{
		{"an offset that isn't found", Result{Target: Target{Offset: 150}}, 150},
		{"an offset before a segment", Result{Target: Target{Offset: 150}, Found: firstOf(200)}, 150},
		{"the first offset of a segment", Result{Target: Target{Offset: 200}, Found: firstOf(200)}, none},
		{"in the middle of a segment", Result{Target: Target{Offset: 150}, Found: &Found{BatchPosition: 1, BatchBaseOffset: 200}}, none},
		{"a time before a segment", Result{Target: byTime(5), Found: firstOf(200)}, 199},
		{"a time before offset 0", Result{Target: byTime(5), Found: firstOf(0)}, none},
		{"the earliest offset", Result{Target: Target{Special: Earliest, Offset: 200}, Found: firstOf(200)}, 199},
		{"a time after all records", Result{Target: byTime(5), Why: NoSuchTime, Steps: scanned}, 250},
		{"no segment was considered", Result{Target: byTime(5), Why: NoSuchTime, LogEnd: -1}, none},
		{"a time that its segment lacks", Result{Target: byTime(5), Why: NoTimeInside, Steps: scanned, LogEnd: -1}, none},
		{"the end of an empty log", Result{Target: Target{Special: Latest}}, 0},
	} {
		if got, ok := offsetBeforeAnswer(&c.result); ok != (c.want != none) || ok && got != c.want {
			t.Errorf("%s: %d (%v), want %d", c.name, got, ok, c.want)
		}
	}
}

// The time 1000 is looked up in a segment whose log ends before offset 50.
func TestWhenALogSeemsTooShortForATime(t *testing.T) {
	for _, c := range []struct {
		name       string
		considered Considered
		why        Absence
		short      bool
	}{
		{"its index has the time after the end", Considered{Source: FromLog, lastSlotTimestamp: 1000, lastEntryOffset: 50}, NoSuchTime, true},
		{"that entry is too early", Considered{Source: FromLog, lastSlotTimestamp: 999, lastEntryOffset: 50}, NoSuchTime, false},
		{"that entry is inside the log", Considered{Source: FromLog, lastSlotTimestamp: 1000, lastEntryOffset: 49}, NoSuchTime, false},
		{"the log has confirmed the entry", Considered{Source: FromTimeIndex, lastSlotTimestamp: 1000, lastEntryOffset: 50}, NotAbsent, false},
		{"it was searched in vain", Considered{Chosen: true}, NoTimeInside, true},
		{"it has the answer", Considered{Chosen: true}, NotAbsent, false},
		{"another one was searched in vain", Considered{}, NoTimeInside, false},
	} {
		c.considered.end = 50
		r := Result{Target: byTime(1000), Why: c.why, Considered: []Considered{c.considered}}
		if ends := endsOfShortLogs(&r); slices.Equal(ends, []int64{50}) != c.short {
			t.Errorf("%s: the short logs end at %v", c.name, ends)
		}
	}
}

func TestALossIsReportedIfItExplainsAnIndexOrChangesTheAnswer(t *testing.T) {
	cut := twoSegments(t, files{"0.log": logOf(batchAt(0), batchAt(1))})
	for _, c := range []struct {
		name    string
		path    string
		target  Target
		options Options
		lost    bool
	}{
		{"a lost offset", cut, Target{Offset: 2}, Options{}, true},
		{"a lost offset in a named log", fileIn(cut, "0.log"), Target{Offset: 2}, Options{}, true},
		{"a remaining offset, whose index is verified", cut, Target{Offset: 1}, Options{Verify: true}, false},
	} {
		_, r := find(t, c.path, c.target, c.options)
		hasLoss := slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Code.Area() != finding.AreaIndex && f.Offset == 2 })
		if !hasLoss || r.Lost != c.lost {
			t.Errorf("%s: Lost is %v, with the findings %q", c.name, r.Lost, codesOf(r))
		}
	}
}
