package indexcheck

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestConsequenceOfAWrongOffsetEntry(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"too early", validLog(5), pairs{{25, 100}, {49, 400}}, rolled, "", "read more of the log"},
		{"position 0", validLog(5), pairs{{25, 0}}, rolled, "", "read more of the log"},
		{"too late", validLog(5), pairs{{15, 300}}, rolled, "", "offsets 15-29:|offsets 15 to 29 start too late"},
		{"too late for one offset", validLog(5), pairs{{29, 300}}, closed, "", "offset 29 start too late|!clean shutdown"},
		{"inside a batch", validLog(5), pairs{{19, 100}, {29, 250}, {49, 400}}, rolled, "", "offsets 29 to 48 start inside"},
		{"at bytes that read as a huge length", validLog(5), pairs{{29, 270}}, rolled, "", "inside a batch and find nothing: consumers skip"},
		{"past a rolled log", validLog(5), pairs{{29, 500}}, rolled, "", "skip to the next segment"},
		{"past the newest log", validLog(5), pairs{{29, 500}}, closed, "", "consumers hang"},
		{"the worst first", validLog(5), pairs{{10, 150}, {30, 500}}, rolled, "", "→ lookups of offsets 30 to 49 start past|; lookups of offsets 10 to 29 start inside"},
		{"a negative position that no lookup by time gets to", validLog(5), pairs{{29, -1}}, rolled, "", "misleads no lookup"},
		{"one that it gets to", validLog(5), pairs{{0, -1}}, rolled, "", "IllegalArgumentException|!misleads no lookup"},
		{"the second entry is worse", validLog(5), pairs{{19, 150}, {21, 260}}, rolled, "", "offsets 21-49:"},
		{"equally bad entries", validLog(5), pairs{{10, 150}, {30, 260}}, rolled, "", "offsets 10-29:"},
		{"the second is worse by one offset", validLog(5), pairs{{19, 150}, {29, 260}, {40, 400}}, rolled, "", "offsets 29-39:|lookups of offsets 29 to 39 "},
		{"the first of two equal ranges is named", validLog(5), pairs{{10, 150}, {30, 260}}, rolled, "", "lookups of offsets 10 to 29 "},
		{"only the second misdirects, and one offset", validLog(5), pairs{{25, 100}, {29, 300}}, rolled, "", "offsets 29-29:"},
		{"an unchecked entry adds no harm", fakeLog{valid, damaged, valid, valid}, pairs{{19, 100}, {39, 350}}, rolled, "", "lookups of offset 39 |!in all"},
		{"position 0 of a log that begins with damage", fakeLog{damaged, valid, valid}, pairs{{19, 0}}, rolled, "", "misleads no lookup"},
		{"no entry of a rolled index is stale", validLog(5), pairs{{19, 100}, {29, 250}, {}}, End{Growing: true}, "ok position-not-a-batch", ""},
		{"harmless before a harmful one", validLog(5), pairs{{15, 100}, {29, 200}, {39, 350}}, rolled, "", "offsets 15-15:|!read more|!offsets 0 to 0"},
		{"harmless after a harmful one", validLog(5), pairs{{19, 150}, {29, 200}, {35, 300}}, rolled, "", "offsets 35-35:"},
		{"zeros that the broker searches", validLog(5), pairs{{19, 150}, {29, 200}, {}, {}, {}}, End{Growing: true}, "", "offset 19 "},
		{"zeros that the broker skips", validLog(5), pairs{{19, 150}, {29, 200}, {}, {}, {}}, active, "", "offsets 19 to 28 "},
	})
}

// SARIF fingerprints identify a series of wrong entries by the first one.
func TestOffsetOfFirstEntry(t *testing.T) {
	for _, c := range []struct {
		name    string
		entries pairs
		want    int64 // −1 if the finding needs none
	}{
		{"the first entry is the worst", pairs{{10, 150}, {45, 260}}, -1},
		{"the second is the worst", pairs{{19, 150}, {21, 260}}, 19},
		{"the only entry misdirects other offsets than its own", pairs{{19, 100}, {15, 250}}, -1},
	} {
		got := int64(-1)
		if first := validLog(5).check(offsetsOf(t, c.entries.offsets()), rolled)[0].Internal.OffsetOfFirstEntry; first != nil {
			got = *first
		}
		if got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestConsequenceOfAWrongTimeEntry(t *testing.T) {
	runTimeRows(t, []indexRow{
		{"too late", validLog(4), pairs{{1500, 29}, {4000, 39}}, rolled, "", "times up to 2000 can start too late, at offset 29|!retention"},
		{"too late, but the .index gives an earlier position", validLog(4), pairs{{1500, 25}, {4000, 39}}, rolled, "", "misleads no lookup"},
		{"the latest affected time is named", validLog(4), pairs{{1500, 29}, {2500, 39}, {4000, 39}}, rolled, "", "times up to 3000 can start too late, at offset 39"},
		{"too early", validLog(4), pairs{{2500, 9}, {4000, 39}}, rolled, "", "misleads no lookup"},
		{"harmless, but the last entry is gone", validLog(4), pairs{{2500, 9}, {3000, 29}}, rolled, "", "delete the segment early|!misleads no lookup"},
		{"the right time at a wrong offset", validLog(4), pairs{{4000, 9}}, rolled, "", "!retention"},
		{"the last time is too small", validLog(4), pairs{{0, 39}}, rolled, "", "delete the segment early"},
		{"the last time is too large", validLog(4), pairs{{9000, 39}}, rolled, "", "don't reach later segments"},
		{"the same in the newest segment", validLog(4), pairs{{9000, 39}}, closed, "", "largest timestamp finds nothing|!later segments"},
		{"the last time is negative", validLog(4), pairs{{-1, 39}}, rolled, "", "modification time"},
		{"the last offset is after the newest log", validLog(4), pairs{{4000, 300}}, closed, "", "refuses writes"},
		{"the last offset is the next one", validLog(4), pairs{{4000, 40}}, closed, "", "!refuses writes"},
		{"the last offset is after a rolled log", validLog(4), pairs{{4000, 300}}, rolled, "", "!refuses writes"},
		{"recovery replaces the last offset", validLog(4), pairs{{4000, 300}}, active, "", "!refuses writes"},
		{"zeros follow the last offset", validLog(4), pairs{{4000, 300}, {}}, closed, "", "!refuses writes"},
		{"no record will have a later time", validLog(4), pairs{{1 << 60, 300}}, closed, "", "!refuses writes"},
		{"zeros follow the wrong entry", validLog(4), pairs{{9000, 39}, {}}, rolled, "", "!too long|from 1970"},
	})
}

func TestConsequenceOfPreallocatedSpace(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"the newest .index", validLog(2), pairs{{19, 100}, {}}, closed, "", "rolls early"},
		{"a rolled .index", validLog(2), pairs{{19, 100}, {}}, rolled, "", "8 bytes of zeros|!rolls early"},
	})
	entries := pairs{{1000, 9}, {}}
	runTimeRows(t, []indexRow{
		{"active", validLog(1), entries, active, "", "info|trims them when it rolls"},
		{"after a clean shutdown", validLog(1), entries, closed, "", "error|doesn't trim preallocated space after a clean shutdown"},
		{"rolled by a running broker", validLog(1), entries, End{Growing: true}, "", "error|seems to be from 1970"},
		{"without a log", missingLog, entries, rolled, "", "!error"},
		{"no entry of a closed index is stale", validLog(1), pairs{{1000, 9}, {5000, 49}, {}}, closed, "", "error timeindex-offset-out-of-range|!stale-tail"},
	})
}

// brokerSlot is the slot at which AbstractIndex.indexSlotRangeFor ends in a small index, or −1.
func brokerSlot(keys []int64, target int64) int {
	switch {
	case keys[0] > target:
		return -1
	case keys[0] == target:
		return 0
	}
	low, high := 0, len(keys)-1
	for low < high {
		switch middle := (low + high + 1) / 2; {
		case keys[middle] > target:
			high = middle - 1
		case keys[middle] < target:
			low = middle
		default:
			return middle
		}
	}
	return low
}

func TestKeysEndingAtFollowsTheBrokersSearchInAnyOrder(t *testing.T) {
	const count, largestKey = 6, 8
	random := rand.New(rand.NewPCG(1, 2))
	s := slots{Kind: indexfile.Offset, Layout: indexfile.Layout{Entries: count, Slots: count}, states: make([]state, count)}
	keys := make([]int64, count)
	for range 500 {
		for i := range keys {
			keys[i] = random.Int64N(largestKey)
		}
		for slot := range keys {
			low, high := s.keysEndingAt(slot, func(slot int) int64 { return keys[slot] })
			for target := range int64(largestKey + 1) {
				if inRange := low <= target && target <= high; inRange != (brokerSlot(keys, target) == slot) {
					t.Fatalf("keys %v: slot %d gets %d to %d, but a broker's search for %d ends at slot %d", keys, slot, low, high, target, brokerSlot(keys, target))
				}
			}
		}
	}
}

// In entries of any order, the ranges of the slots give what the searches of the index reader give for single keys.
func TestTheRangesOfSlotsAgreeWithTheSearches(t *testing.T) {
	const largest = 9
	random := rand.New(rand.NewPCG(3, 4))
	for range 500 {
		entries := make(pairs, 1+random.IntN(6))
		for i := range entries {
			entries[i] = [2]int64{random.Int64N(largest), 1 + random.Int64N(largest)}
		}
		data := entries.offsets()
		reader := indexfile.NewOffsetReader(bytes.NewReader(data), int64(len(data)), 0)
		x := offsetsOf(t, data)
		slotOf := x.offsetSearch()
		for key := range int64(largest + 2) {
			if found, _ := reader.Lookup(key, len(entries), nil); found.Slot != slotOf(key) {
				t.Fatalf("%v: offset %d is at slot %d, want %d", entries, key, slotOf(key), found.Slot)
			}
			bound, _ := reader.UpperBound(0, int32(key), len(entries), nil)
			for slot := range entries {
				if low, high := x.fetchEndsBoundedBy(slot); (low <= key && key <= high) != (slot == bound.Slot) {
					t.Fatalf("%v: slot %d bounds the positions %d to %d, but slot %d bounds %d", entries, slot, low, high, bound.Slot, key)
				}
			}
		}
	}
}

func TestAWrongLastEntryOnlyMisleadsInAClosedIndex(t *testing.T) {
	for name, end := range map[string]End{"closed": closed, "active": active} {
		x := offsetsOf(t, pairs{{19, 100}, {29, 270}, {}}.offsets())
		validLog(5).check(x, end)
		want := map[string]string{"closed": "ok position-not-a-batch", "active": "ok stale"}[name]
		if got := x.MayMislead(); statuses(x) != want || got != (name == "closed") {
			t.Errorf("%s: the entries are %q, and may mislead: %v", name, statuses(x), got)
		}
	}
}

func TestTheHarmOfAllWrongEntriesIsAddedUp(t *testing.T) {
	runOffsetRows(t, []indexRow{
		// The lookups of 19 to 28 and of 39 begin inside a batch.
		{"two entries", validLog(5), pairs{{19, 150}, {29, 200}, {39, 350}, {40, 400}}, rolled, "", "affect 11 offsets"},
	})
}

func TestAFindingKeepsTheFirstMisdirectedOffsetOfItsFirstEntry(t *testing.T) {
	// The search for offset 19 ends at the first entry, and that for 20 at the second.
	found := validLog(5).check(offsetsOf(t, pairs{{19, 150}, {20, 260}}.offsets()), rolled)
	if first := found[0].Internal.OffsetOfFirstEntry; first == nil || *first != 19 {
		t.Errorf("the finding %+v doesn't keep offset 19", found[0])
	}
}

func TestAHighLastTimeEntryOnlyRefusesWritesIfTheBrokerContinuesTheFile(t *testing.T) {
	const year = 365 * 24 * 60 * 60 * 1000
	copied := End{Newest: true, Growing: true, Copied: true}
	runTimeRows(t, []indexRow{
		{"a copy", validLog(2), pairs{{2000, 50}}, copied, "", "producers can fail"},
		{"an active segment", validLog(2), pairs{{2000, 50}}, active, "", "!producers can fail"},
		{"zeros follow", validLog(100), pairs{{1000, 9}, {2000, 1900}, {}}, closed, "ok offset-out-of-range", "!producers can fail"},
		{"an empty log", validLog(0), pairs{{2000, 50}}, closed, "", "producers can fail"},
		{"the first offset of an empty log", validLog(0), pairs{{2000, 0}}, closed, "", "!producers can fail"},
		{"a year ahead", validLog(2), pairs{{2000 + year, 50}}, closed, "", "producers can fail"},
		{"more than a year ahead", validLog(2), pairs{{2001 + year, 50}}, closed, "", "!producers can fail"},
		{"damage may hide its batch", fakeLog{valid, valid, damaged}, pairs{{500, 9}, {3000, 50}}, closed, "mismatch ?", "!producers can fail"},
	})
}

func TestZerosAreOnlyAnErrorIfTheyMisdateTheSegment(t *testing.T) {
	for timestamp, wantError := range map[int64]bool{0: false, 1: true} {
		x := timesOf(t, pairs{{}, {}}.times())
		found := x.End(feed(x, 2, []int64{timestamp}))
		if len(found) != 1 || (found[0].Severity == finding.Error) != wantError {
			t.Errorf("largest timestamp %d: %+v; want an error: %v", timestamp, found, wantError)
		}
	}
}

func TestAnAbortPastTheEndOfTheNewestLogHidesLaterCommits(t *testing.T) {
	for _, c := range []struct {
		newest     bool
		lastOffset int64
		want       bool
	}{{true, 20, true}, {true, 19, false}, {false, 20, false}} {
		s := &Loaded{End: End{Newest: c.newest, LastOffset: 19}, transactions: new(transactions)}
		e := &txnEntry{FirstOffset: 5, LastOffset: c.lastOffset}
		if got := s.coversACommit(t.Context(), e); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestOnlyAFaultyEndMakesABrokerReadTheLastSlotOfACopy(t *testing.T) {
	trimmed := &indexfile.Layout{FileBytes: 8, Slots: 1, Entries: 1}
	for _, c := range []struct {
		name    string
		entries pairs
		want    bool
	}{
		{"cut", pairs{{1000, 9}}, true},
		{"a wrong last entry", pairs{{1000, 9}, {9000, 29}}, true},
		{"zeros in place of entries", pairs{{1000, 9}, {}}, true},
		{"zeros in place of all entries", pairs{{}, {}}, true},
		{"no entry yet", pairs{}, false},
		{"a wrong entry before the last one", pairs{{1000, 255}, {3000, 29}, {}}, false},
	} {
		x := timesOf(t, c.entries.times())
		validLog(3).feed(x, &End{Newest: true, Growing: true, Copied: true, OffsetIndex: trimmed})
		if got := Copied.ReadsLastSlot(x); got != c.want || Active.ReadsLastSlot(x) {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
	if Copied.ReadsLastSlot(nil) || !Trusted.ReadsLastSlot(nil) {
		t.Error("without a fault, a broker must read the last slot of just the trusted files")
	}
}
