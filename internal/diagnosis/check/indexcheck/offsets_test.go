package indexcheck

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
)

// withMisplaced ends a log in which a misplaced batch has the offsets 10 to 19.
var withMisplaced = End{Holes: logcheck.Holes{{Finding: new(finding.Finding), Fault: logcheck.GoesBack, Declared: offsets.Span{First: 10, Last: 19}}}}

func TestOffsetsInADamagedLog(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"in the damage", fakeLog{valid, damaged, valid}, pairs{{19, 100}, {29, 200}}, rolled, "? ok", ""},
		{"inside a batch before the damage", fakeLog{valid, valid, damaged, valid}, pairs{{19, 150}}, rolled, "position-not-a-batch", ""},
		{"negative before the damage", fakeLog{valid, valid, damaged, valid}, pairs{{-1, 150}}, rolled, "offset-out-of-range", ""},
		{"in the first of two damages", fakeLog{valid, damaged, damaged, valid}, pairs{{19, 150}}, rolled, "?", ""},
		{"after a damaged end", fakeLog{valid, valid, damaged}, pairs{{29, 200}, {39, 300}}, rolled, "? ?", ""},
		{"inside the batch before a damaged end", fakeLog{valid, valid, damaged}, pairs{{19, 150}}, rolled, "position-not-a-batch", ""},
		{"at a misplaced batch", fakeLog{valid, suspect, valid}, pairs{{5, 100}}, rolled, "?", ""},
		{"differs from a batch with wrong content", fakeLog{valid, unreliable, valid}, pairs{{15, 100}}, rolled, "?", ""},
		{"matches a batch with wrong content", fakeLog{valid, unreliable, valid}, pairs{{19, 100}}, rolled, "ok", ""},
		{"its append has a misplaced batch", fakeLog{valid, valid, suspect, valid}, pairs{{25, 100}}, rolled, "?", ""},
		{"its append has wrong content", fakeLog{valid, valid, unreliable, valid}, pairs{{25, 100}}, rolled, "?", ""},
		{"its append has a gap", fakeLog{valid, valid, afterGap, valid}, pairs{{25, 100}}, rolled, "?", ""},
		{"the offsets of a misplaced batch", validLog(5), pairs{{19, 100}, {10, 200}, {19, 450}}, withMisplaced, "ok ? ?", ""},
		{"next to those offsets", validLog(5), pairs{{9, 200}, {20, 450}}, withMisplaced, "offset-mismatch position-not-a-batch", ""},
	})
}

func TestOffsetsInALogThatWasNotReadToItsEnd(t *testing.T) {
	x := offsetsOf(t, pairs{{9, 99}, {19, 100}}.offsets())
	x.Batch(&Batch{End: 100, LastOffset: 9})
	x.End(&End{Size: 500, LastOffset: 9, Damaged: true})
	if got := statuses(x); got != "position-not-a-batch ?" {
		t.Error(got)
	}
}

func TestOrderOfOffsets(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"repeated", validLog(3), pairs{{19, 100}, {19, 100}}, rolled, "ok not-increasing", "follows offset 19"},
		{"two for one batch", validLog(3), pairs{{10, 100}, {19, 100}}, rolled, "ok not-increasing", ""},
		{"the first is too early", validLog(5), pairs{{49, 400}, {19, 100}, {29, 200}}, rolled, "not-increasing ok ok", "out of order"},
		{"two go back", validLog(5), pairs{{49, 400}, {29, 200}, {19, 100}}, rolled, "ok not-increasing not-increasing", "!follows offset 29"},
		{"a wrong entry is no witness", validLog(5), pairs{{49, 400}, {19, 100}, {99, 900}, {29, 200}}, rolled, "not-increasing ok beyond-log ok", ""},
		{"appends follow each other", validLog(5), pairs{{29, 100}, {49, 300}}, rolled, "ok ok", ""},
		{"appends overlap", validLog(5), pairs{{39, 100}, {49, 200}}, rolled, "ok not-increasing", ""},
		{"an append covers a batch with an entry", validLog(5), pairs{{39, 100}, {29, 200}}, rolled, "not-increasing ok", ""},
		{"in order, without a log", missingLog, pairs{{19, 100}, {29, 200}}, rolled, "? ?", ""},
		{"one offset twice, without a log", missingLog, pairs{{19, 100}, {19, 200}}, rolled, "? not-increasing", ""},
		{"zeros, without a log", missingLog, pairs{{19, 100}, {}, {29, 200}}, rolled, "? zero-hole ?", ""},
		{"unchecked entries aren't compared", fakeLog{valid, damaged, valid}, pairs{{99, 100}, {29, 200}}, rolled, "? ok", ""},
	})
}

func TestWrongOffsetEntryIsDescribed(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"offset 0", validLog(3), pairs{{0, 100}}, rolled, "offset-mismatch", "holds offsets 10 to 19"},
		{"a negative offset", validLog(3), pairs{{-1, 100}}, rolled, "", "below the segment's base"},
		{"position 0", validLog(3), pairs{{9, 0}}, rolled, "", "first batch"},
		{"a negative position", validLog(3), pairs{{9, -1}}, rolled, "", "negative"},
		{"an empty log", validLog(0), pairs{{9, 100}}, closed, "beyond-log", "!without the log|!clean shutdown|find no records"},
	})
}

func TestShiftedPositions(t *testing.T) {
	const three = "position-not-a-batch position-not-a-batch position-not-a-batch"
	displaced := End{Displaced: true}
	runOffsetRows(t, []indexRow{
		{"inserted bytes", validLog(4), pairs{{19, 93}, {29, 193}}, rolled, "", "7 bytes too small|!inserted|!all positions"},
		{"removed bytes, with first offsets", validLog(4), pairs{{10, 107}, {20, 207}}, rolled, "", "7 bytes too large"},
		{"different distances", validLog(4), pairs{{19, 93}, {29, 194}}, rolled, "", "no batch starts"},
		{"offsets that no batch ends with", validLog(4), pairs{{15, 93}, {25, 193}}, rolled, "", "no batch starts"},
		{"offsets of misplaced batches", fakeLog{valid, suspect, suspect, valid}, pairs{{19, 93}, {29, 193}}, rolled, "", "no batch starts"},
		{"a single entry", validLog(4), pairs{{19, 200}}, rolled, "offset-mismatch", ""},
		{"a removed batch", fakeLog{valid, onlyLastOffset, valid, valid, valid}, pairs{{15, 100}, {19, 200}, {29, 300}}, rolled, three, "100 bytes too large"},
		{"after a different shift", validLog(5), pairs{{9, 100}, {29, 207}, {39, 307}}, rolled, "offset-mismatch position-not-a-batch position-not-a-batch", ""},
		{"after another fault", validLog(4), pairs{{-1, 50}, {19, 93}, {29, 193}}, displaced, "offset-out-of-range ? ?", ""},
		{"explained by damage", validLog(4), pairs{{19, 93}}, displaced, "?", ""},
		{"an append is no shift", validLog(4), pairs{{29, 100}}, displaced, "ok", ""},
		{"overlapping appends are no shift", validLog(5), pairs{{39, 100}, {49, 200}}, displaced, "ok not-increasing", ""},
	})
}

func TestStaleOffsets(t *testing.T) {
	long := validLog(100)
	runOffsetRows(t, []indexRow{
		{"after a truncation", validLog(3), pairs{{29, 100}, {49, 400}, {59, 500}, {}}, active, "ok stale stale", "stale-tail at slots 1-2"},
		{"after a truncation to nothing", validLog(0), pairs{{49, 400}, {59, 500}, {}}, active, "stale stale", "stale-tail at slots 0-1"},
		{"in a rolled segment", validLog(3), pairs{{49, 400}, {}}, rolled, "beyond-log", ""},
		{"in a trimmed file", validLog(3), pairs{{49, 400}}, active, "beyond-log", ""},
		{"where an entry was due", long, pairs{{2000, 20000}, {}}, active, "beyond-log", ""},
		{"a new leader has restarted the count", long, pairs{{2000, 20000}, {}}, End{Newest: true, Growing: true, NewLeader: true}, "stale", ""},
		{"after the entry of an append", long, pairs{{999, 9800}, {2000, 20000}, {}}, active, "ok stale", ""},
		{"unchecked entries are not stale", fakeLog{valid, damaged}, pairs{{19, 100}, {}}, active, "?", ""},
	})
}

func TestDistancesBetweenOffsets(t *testing.T) {
	for _, c := range []struct {
		name       string
		entries    pairs
		gapAt, gap int64
		unindexed  int64
		interval   Spacing
	}{
		{"no entry", nil, 0, 900, 1, NoSpacing},
		{"even", pairs{{39, 300}, {69, 600}}, 0, 300, 601, Spacing{200, 299}},
		{"an append", pairs{{19, 100}, {79, 600}}, 100, 500, 601, Spacing{400, 499}},
		{"shorter later", pairs{{19, 100}, {59, 500}, {79, 700}}, 100, 400, 701, Spacing{300, 199}},
		{"a wrong entry doesn't count", pairs{{19, 100}, {59, 555}}, 100, 800, 0, NoSpacing},
	} {
		x := offsetsOf(t, c.entries.offsets())
		validLog(9).check(x, rolled)
		if at, gap := x.Gap(); at != c.gapAt || gap != c.gap || x.Unindexed() != c.unindexed {
			t.Errorf("%s: a gap of %d at %d, no entry from %d on", c.name, gap, at, x.Unindexed())
		}
		if low, high := x.Interval(); (Spacing{low, high}) != c.interval {
			t.Errorf("%s: the interval is %d to %d", c.name, low, high)
		}
	}
}

func TestDamageInTheLogDoesNotContradictTheInterval(t *testing.T) {
	for at := range 10 {
		log := slices.Concat(validLog(at), fakeLog{damaged, damaged}, validLog(9-at))
		x := offsetsOf(t, pairs{{29, 200}, {49, 400}, {69, 600}, {89, 800}, {109, 1000}}.offsets())
		log.check(x, rolled)
		if low, high := x.Interval(); low != 100 || high != 199 {
			t.Errorf("%v: the interval is %d to %d", log, low, high)
		}
	}
}

func TestEntryNamesItsBatch(t *testing.T) {
	for _, x := range []logChecker{
		offsetsOf(t, pairs{{19, 100}, {99, 900}}.offsets()),
		timesOf(t, pairs{{2000, 19}, {9000, 99}}.times()),
		txnsOf(t, 0, aborts{{1, 5, 19, 20}, {1, 50, 99, 100}}.encode()),
	} {
		fakeLog{valid, onlyLastOffset}.check(x, rolled)
		if e := x.Entry(0); !e.HasBatch || e.BatchBase != 19 || e.BatchLast != 19 {
			t.Errorf("%T, in the log: %+v", x, e)
		}
		if x.Entry(1).HasBatch || x.Entry(2) != (Entry{}) {
			t.Errorf("%T, after the log: %+v, %+v", x, x.Entry(1), x.Entry(2))
		}
	}
}

func TestAnEntryIsRequiredAboveTwiceTheDistanceAndBatch(t *testing.T) {
	if EntryRequired(12_000, 5000, 1000) || !EntryRequired(12_001, 5000, 1000) {
		t.Error("with entries 5000 bytes apart and batches of 1000 bytes, the limit isn't 12,000 bytes")
	}
}

func TestOffsetsAtTheEdgesOfTheLog(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"an empty log", validLog(0), pairs{{19, 100}}, rolled, "beyond-log", "the log is empty|find no records"},
		{"an empty log and a huge position", validLog(0), pairs{{19, 1 << 30}}, rolled, "beyond-log", "find no records"},
		{"a log that was longer", validLog(2), pairs{{19, 100}, {29, 200}}, End{Next: 30}, "ok beyond-log", "ends at position 200|find no records"},
		{"the next segment continues the log", validLog(2), pairs{{19, 100}, {29, 200}}, End{Next: 20}, "ok beyond-log", "!find no records"},
		{"position 0", validLog(2), pairs{{19, 0}}, rolled, "position-out-of-range", "entry for the first batch|read more of the log"},
		{"right after damage", fakeLog{valid, damaged, valid, damaged, valid}, pairs{{29, 200}}, rolled, "ok", ""},
		{"zeros in a rolled segment are not left over", validLog(2), pairs{{19, 100}, {29, 200}, {}}, rolled, "ok beyond-log", ""},
	})
}

func TestAnEmptyLogHasNoneOfTheOffsetsBeforeIt(t *testing.T) {
	x := offsetsOf(t, pairs{{19, 100}}.offsets())
	x.End(&End{LastOffset: 19, Next: 20})
	if got := statuses(x); got != "beyond-log" || !x.Outlives() {
		t.Errorf("the entry is %s, and Outlives is %v; want an entry that proves a longer log", got, x.Outlives())
	}
}

func TestAnOffsetPastTheLogNamesItsEnd(t *testing.T) {
	for _, c := range []struct {
		end  End
		want string
	}{
		{End{Size: 100, LastOffset: 0}, "ends with offset 0"},
		{End{Size: 100, LastOffset: -1}, "no records"},
		{End{Size: 0, LastOffset: 9}, "no records"}, // that offset is in an earlier segment
	} {
		if got := c.end.describeOffsetPast(50); !strings.Contains(got, c.want) {
			t.Errorf("%d bytes up to offset %d: %q, want %q", c.end.Size, c.end.LastOffset, got, c.want)
		}
	}
}

func TestOnlyTheLatestEntriesWaitForALaterBatch(t *testing.T) {
	var entries pairs
	for n := int64(1); n <= mostWaiting+1; n++ {
		entries = append(entries, [2]int64{10*(n+20) + 9, 100 * n})
	}
	x := offsetsOf(t, entries.offsets())
	validLog(40).check(x, rolled)
	if got := x.Entry(0).Code; got != finding.IndexOffsetMismatch {
		t.Errorf("the oldest of %d waiting entries has the code %q, want a mismatch", len(entries), got)
	}
}

func TestOnlyTheFirstEntryMayPointAtTheFirstBatch(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"a second one", validLog(3), pairs{{9, 0}, {19, 100}, {29, 0}}, rolled, "", "info index-position-out-of-range at slots 0-0|error index-position-out-of-range at slots 2-2"},
		{"the log is empty", validLog(0), pairs{{-1, 0}}, rolled, "", "!info"},
	})
}

func TestADistanceAfterDamageHasNoLowerBound(t *testing.T) {
	x := offsetsOf(t, pairs{{19, 100}, {39, 300}}.offsets())
	fakeLog{valid, valid, damaged, valid}.check(x, rolled)
	if low, high := x.Interval(); low != 0 || high != 199 {
		t.Errorf("the interval is %d to %d, want 0 to 199", low, high)
	}
}
