package indexcheck

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
)

func TestTimesInADamagedLog(t *testing.T) {
	runTimeRows(t, []indexRow{
		{"in the damage", fakeLog{valid, damaged, valid}, pairs{{2000, 19}, {3000, 20}}, rolled, "? ok", ""},
		{"wrong after the damage", fakeLog{valid, damaged, valid}, pairs{{3001, 29}}, rolled, "mismatch", ""},
		{"in a misplaced batch", fakeLog{valid, suspect, valid}, pairs{{5, 19}}, rolled, "?", ""},
		{"after a misplaced last batch", fakeLog{valid, suspect}, pairs{{5, 99}}, rolled, "?", ""},
		{"differs from a batch with wrong content", fakeLog{valid, unreliable, valid}, pairs{{2001, 19}}, rolled, "?", ""},
		{"matches a batch with wrong content", fakeLog{valid, unreliable, valid}, pairs{{2000, 19}}, rolled, "ok", ""},
		{"the offsets of a misplaced batch", validLog(3), pairs{{2000, 10}, {2001, 19}, {3001, 29}}, withMisplaced, "ok ? mismatch", ""},
	})
}

func TestWrongTimeEntry(t *testing.T) {
	runTimeRows(t, []indexRow{
		{"the first offset of the log", validLog(2), pairs{{1000, 0}}, rolled, "ok", ""},
		{"in a gap", fakeLog{valid, onlyLastOffset, valid}, pairs{{2000, 15}}, rolled, "mismatch", "no batch holds"},
		{"another timestamp", validLog(2), pairs{{1000, 9}, {2001, 19}}, rolled, "ok mismatch", "its batch has 2000"},
		{"timestamp 0", validLog(2), pairs{{0, 19}}, rolled, "mismatch", ""},
		{"not the first batch with its timestamp", fakeLog{valid, firstTimestamp}, pairs{{1000, 19}}, rolled, "mismatch", "the first with that timestamp"},
		{"after a later timestamp", fakeLog{valid, valid, firstTimestamp}, pairs{{1000, 29}}, rolled, "mismatch", "an earlier batch has 2000"},
		{"a falling timestamp", validLog(2), pairs{{1000, 9}, {500, 19}}, rolled, "ok not-increasing", "follows timestamp 1000"},
		{"a negative offset", validLog(2), pairs{{1000, 9}, {2000, -1}}, rolled, "ok offset-out-of-range", "below the segment's base"},
		{"after the log", validLog(2), pairs{{0, 20}}, rolled, "offset-out-of-range", "ends with offset 19"},
		{"an empty log", validLog(0), pairs{{}, {1000, 0}}, rolled, "zero-hole offset-out-of-range", "!below|has no records|!offset -1"},
		{"zeros, without a log", missingLog, pairs{{}, {5, 5}, {}, {9, 9}}, rolled, "? ? zero-hole ?", ""},
		{"one entry, without a log", missingLog, pairs{{5, -1}}, rolled, "offset-out-of-range", ""},
		{"offsets, without a log", missingLog, pairs{{1, 5}, {2, 5}, {3, 4}}, rolled, "? ? not-increasing", ""},
	})
}

// A wrong entry at the end of an active index is a leftover, unless the broker must have
// overwritten it by now.
func TestStaleTimes(t *testing.T) {
	entries := pairs{{1000, 9}, {999999, 5000}, {}}
	rising := validLog(100)
	indexedUpTo := func(position int64) End { return End{Newest: true, Growing: true, Unindexed: position} }
	runTimeRows(t, []indexRow{
		{"a short log", validLog(3), entries, active, "ok stale", ""},
		{"a long log", rising, entries, active, "ok offset-out-of-range", ""},
		{"a long log without any right entry", rising, entries[1:], active, "offset-out-of-range", ""},
		{"no later timestamp", slices.Repeat(fakeLog{firstTimestamp}, 100), entries, active, "ok stale", ""},
		{"the .index has no later entry either", rising, entries, indexedUpTo(100), "ok stale", ""},
		{"the .index has a later entry", rising, entries, indexedUpTo(101), "ok offset-out-of-range", ""},
	})
}

func TestTimesWithoutALogAreComparedWithEachOther(t *testing.T) {
	runTimeRows(t, []indexRow{
		{"one timestamp twice", missingLog, pairs{{1000, 9}, {1000, 19}}, rolled, "? not-increasing", ""},
		{"two entries that are too low", missingLog, pairs{{1000, 9}, {5000, 49}, {7000, 69}, {2000, 19}, {1500, 14}, {8000, 79}}, rolled,
			"? ? ? not-increasing not-increasing ?", ""},
		{"one entry that is too low", missingLog, pairs{{5000, 49}, {2000, 19}, {6000, 59}}, rolled, "? not-increasing ?", "follows timestamp 5000"},
	})
}

func TestALaterTimeEntryOfZerosIsAlwaysWrong(t *testing.T) {
	x := timesOf(t, pairs{{0, 0}, {0, 0}, {1000, 19}}.times())
	x.End(feed(x, 2, []int64{0, 1000}))
	if got, want := statuses(x), "ok zero-hole ok"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAWrongTimeEntryNamesABatchWithOneOffset(t *testing.T) {
	runTimeRows(t, []indexRow{
		{"another timestamp", fakeLog{valid, onlyLastOffset}, pairs{{1500, 19}}, rolled, "mismatch", "its batch has 2000"},
	})
}

func TestOnlyTheIndexOfACopyDisprovesPreallocatedTimes(t *testing.T) {
	trimmed := &indexfile.Layout{FileBytes: 80, Entries: 10, Slots: 10}
	running := End{Newest: true, Growing: true, OffsetIndex: trimmed}
	copied := End{Newest: true, Growing: true, Copied: true, OffsetIndex: trimmed}
	runTimeRows(t, []indexRow{
		{"a running broker", validLog(3), pairs{{1000, 9}, {}}, running, "ok", "none: a broker preallocates"},
		{"a copy", validLog(3), pairs{{1000, 9}, {}}, copied, "ok", "the .index shows"},
		{"entries that a truncation has left", validLog(3), pairs{{1000, 9}, {5000, 49}, {}}, copied, "ok stale", "none: a broker preallocates"},
	})
}

func TestOneSettingPreallocatesBothIndexes(t *testing.T) {
	var sizes [][2]int64
	for setting := range int64(120) {
		sizes = append(sizes, [2]int64{setting / 8 * 8, setting / 12 * 12})
	}
	for offsetBytes := int64(0); offsetBytes < 100; offsetBytes += 8 {
		for timeBytes := int64(0); timeBytes < 100; timeBytes += 12 {
			want := slices.Contains(sizes, [2]int64{offsetBytes, timeBytes})
			if got := preallocatedAlike(offsetBytes, timeBytes); got != want {
				t.Errorf("an .index of %d bytes and a .timeindex of %d: %v, want %v", offsetBytes, timeBytes, got, want)
			}
		}
	}
}
