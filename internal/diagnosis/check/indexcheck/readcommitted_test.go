package indexcheck

import (
	"math"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
)

// What an index does to read_committed consumers.
var (
	harmless       []finding.Harm
	showsAborted   = []finding.Harm{finding.AbortedVisible}
	hidesCommitted = []finding.Harm{finding.CommittedHidden}
	doesBoth       = slices.Concat(showsAborted, hidesCommitted)
)

type isolationRow struct {
	name    string
	segment txnSegment
	want    []finding.Harm
}

// runIsolationRows ignores the harms that other consumers suffer too.
func runIsolationRows(t *testing.T, kind indexfile.Kind, rows []isolationRow) {
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			harms := harmsOf(r.segment.load(t).Effects(t.Context(), kind))
			got := slices.DeleteFunc(harms, func(h finding.Harm) bool { return !slices.Contains(doesBoth, h) })
			if !slices.Equal(got, r.want) {
				t.Errorf("%v, want %v", got, r.want)
			}
		})
	}
}

func TestHarmOfAMissingTxnEntry(t *testing.T) {
	runIsolationRows(t, indexfile.Txn, []isolationRow{
		{
			"none is missing",
			txnSegment{log: []step{data1, abort1}, aborts: aborts{{1, 0, 1, 2}}},
			harmless,
		},
		{
			"the first",
			txnSegment{log: []step{data1, abort1, data1, abort1}, aborts: aborts{{1, 2, 3, 4}}},
			showsAborted,
		},
		{
			"the last",
			txnSegment{log: []step{data1, abort1, data1, abort1}, aborts: aborts{{1, 0, 1, 2}}},
			showsAborted,
		},
	})
}

func TestHarmOfAWrongFirstOffset(t *testing.T) {
	runIsolationRows(t, indexfile.Txn, []isolationRow{
		{
			"after the first record",
			txnSegment{log: []step{data1, data1, abort1}, aborts: aborts{{1, 1, 2, 3}}},
			showsAborted,
		},
		{
			"at another producer's committed record",
			txnSegment{log: []step{data2, commit2, data1, abort1}, aborts: aborts{{1, 0, 3, 4}}},
			harmless,
		},
		{
			"at the producer's committed record",
			txnSegment{log: []step{data1, commit1, data1, abort1}, aborts: aborts{{1, 0, 3, 4}}},
			hidesCommitted,
		},
		{
			"at the commit marker after that record",
			txnSegment{log: []step{data1, commit1, data1, abort1}, aborts: aborts{{1, 1, 3, 4}}},
			harmless,
		},
		{
			"at a commit marker without records",
			txnSegment{log: []step{commit1, data1, abort1}, aborts: aborts{{1, 0, 2, 3}}},
			harmless,
		},
		{
			"at an earlier abort marker, which ends its effect",
			txnSegment{log: []step{abort1, data1, abort1}, aborts: aborts{{1, 0, 2, 3}}},
			showsAborted,
		},
		{
			"just after that marker",
			txnSegment{log: []step{abort1, plain, data1, abort1}, aborts: aborts{{1, 1, 3, 4}}},
			harmless,
		},
		{
			"its own marker ends its effect before a commit",
			txnSegment{log: []step{plain, data1, abort1, data1, commit1}, aborts: aborts{{1, 0, 2, 3}}},
			harmless,
		},
		{
			"negative",
			txnSegment{log: []step{data1, abort1}, aborts: aborts{{1, -1, 1, 2}}},
			harmless,
		},
		{
			"at the base offset, so that it reaches no earlier commit",
			txnSegment{base: 10, log: []step{plain, data1, abort1}, aborts: aborts{{1, 10, 12, 13}}},
			harmless,
		},
		{
			"in an earlier segment, which may have a commit",
			txnSegment{base: 10, log: []step{plain, data1, abort1}, aborts: aborts{{1, 9, 12, 13}}},
			hidesCommitted,
		},
	})
}

func TestHarmOfAWrongProducerOrLastOffset(t *testing.T) {
	runIsolationRows(t, indexfile.Txn, []isolationRow{
		{
			"an unknown producer",
			txnSegment{log: []step{data1, abort1}, aborts: aborts{{9, 0, 1, 2}}},
			showsAborted,
		},
		{
			"a producer that has committed",
			txnSegment{log: []step{data2, commit2, data1, abort1}, aborts: aborts{{2, 0, 3, 4}}},
			doesBoth,
		},
		{
			"an unknown producer at a marker without records",
			txnSegment{base: 10, log: []step{abort1}, aborts: aborts{{9, 5, 10, 11}}},
			harmless,
		},
		{
			"a producer that may have committed in an earlier segment",
			txnSegment{base: 10, log: []step{abort1, data2, abort2}, aborts: aborts{{2, 5, 10, 11}, {2, 11, 12, 13}}},
			hidesCommitted,
		},
		{
			"it ends before the last record",
			txnSegment{log: []step{data1, abort1, data1, data1, abort1}, aborts: aborts{{1, 0, 1, 2}, {1, 2, 2, 5}}},
			showsAborted,
		},
		{
			"it ends with the last record",
			txnSegment{log: []step{data1, data1, abort1}, aborts: aborts{{1, 0, 1, 3}}},
			harmless,
		},
		{
			"it ends in the next transaction",
			txnSegment{log: []step{data1, abort1, data1, commit1}, aborts: aborts{{1, 0, 2, 2}}},
			hidesCommitted,
		},
	})
}

// A broker stops at the first entry whose last stable offset reaches the upper bound of the fetch.
func TestHarmOfAWrongStableOffset(t *testing.T) {
	// The right entries are {1, 1, 2, 0} and {2, 0, 3, 4}.
	nested := []step{data2, data1, abort1, abort2}
	spanning := map[int64]int64{2: 0}
	abortedLater := []aborts{{{2, 0, 12, 13}}}
	runIsolationRows(t, indexfile.Txn, []isolationRow{
		{
			"it reaches the end of the segment",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 4}, {2, 0, 3, 4}}},
			showsAborted,
		},
		{
			"it is below that",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 3}, {2, 0, 3, 4}}},
			harmless,
		},
		{
			"it reaches the end of the newest log",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 4}, {2, 0, 3, 4}}, end: closed},
			showsAborted,
		},
		{
			"it is below the end of the newest log",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 3}, {2, 0, 3, 4}}, end: closed},
			harmless,
		},
		{
			"the .index gives a lower bound",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 1}, {2, 0, 3, 4}}, index: pairs{{1, stepSize}}},
			showsAborted,
		},
		{
			"it cuts off a wrong entry that would do",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 4}, {2, 0, 2, 4}}},
			showsAborted,
		},
		{
			"the broker gets to that entry",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 3}, {2, 0, 2, 4}}},
			harmless,
		},
		{
			"the broker sends the entry at which it stops, and those before it",
			txnSegment{log: nested, aborts: aborts{{1, 1, 2, 0}, {2, 0, 3, 99}}},
			harmless,
		},
		{
			"it cuts off a later file",
			txnSegment{log: nested[:3], aborts: aborts{{1, 1, 2, 3}}, later: abortedLater},
			showsAborted,
		},
		{
			"the broker gets to that file",
			txnSegment{log: nested[:3], aborts: aborts{{1, 1, 2, 2}}, later: abortedLater},
			harmless,
		},
		{
			"that file has no abort",
			txnSegment{log: nested[:3], aborts: aborts{{1, 1, 2, 3}}},
			harmless,
		},
		{
			"it cuts off a fetch from an earlier segment",
			txnSegment{base: 10, log: []step{data1, abort1}, aborts: aborts{{1, 10, 11, 1}}, open: spanning, later: abortedLater},
			showsAborted,
		},
		{
			"it is too low for that",
			txnSegment{base: 10, log: []step{data1, abort1}, aborts: aborts{{1, 10, 11, -1}}, open: spanning, later: abortedLater},
			harmless,
		},
	})
}

func TestHarmOfAnEntryWhoseTransactionBeganInAnEarlierSegment(t *testing.T) {
	from0 := map[int64]int64{1: 0}
	from5 := map[int64]int64{1: 5}
	runIsolationRows(t, indexfile.Txn, []isolationRow{
		{
			"only the stable offset is wrong",
			txnSegment{base: 10, open: from5, log: []step{abort1}, aborts: aborts{{1, 5, 10, 3}}},
			harmless,
		},
		{
			"it begins too late",
			txnSegment{base: 10, open: from5, log: []step{abort1}, aborts: aborts{{1, 6, 10, 11}}},
			showsAborted,
		},
		{
			"it begins too early",
			txnSegment{base: 10, open: from5, log: []step{abort1}, aborts: aborts{{1, 4, 10, 11}}},
			hidesCommitted,
		},
		{
			"it misses offset 0",
			txnSegment{base: 10, open: from0, log: []step{abort1}, aborts: aborts{{1, 1, 10, 11}}},
			showsAborted,
		},
		{
			"it misses only its marker",
			txnSegment{base: 10, open: from5, log: []step{data1, abort1}, aborts: aborts{{1, 5, 10, 12}}},
			harmless,
		},
		{
			"it misses its marker, and begins too early",
			txnSegment{base: 10, open: from5, log: []step{data1, abort1}, aborts: aborts{{1, 4, 10, 12}}},
			hidesCommitted,
		},
	})
}

func TestAWrongTxnEntryThatCannotBeFollowedMayDoAnyHarm(t *testing.T) {
	log := []step{plain, data1, abort1}
	tooEarly := aborts{{1, 0, 2, 3}} // which is harmless in this log
	runIsolationRows(t, indexfile.Txn, []isolationRow{
		{
			"a damaged end",
			txnSegment{log: log, aborts: tooEarly, end: End{Damaged: true}},
			doesBoth,
		},
		{
			"displaced batches",
			txnSegment{log: log, aborts: tooEarly, end: End{Displaced: true}},
			doesBoth,
		},
		{
			"as many wrong entries as are compared",
			txnSegment{log: log, aborts: slices.Repeat(tooEarly, mostWrongEntries)},
			harmless,
		},
		{
			"more wrong entries",
			txnSegment{log: log, aborts: slices.Repeat(tooEarly, mostWrongEntries+1)},
			doesBoth,
		},
	})
}

func TestAFetchThatSkipsAnAbortMarker(t *testing.T) {
	thenCommit := []step{data1, plain, abort1, data1, commit1}
	abortAt2 := aborts{{1, 0, 2, 3}}
	runIsolationRows(t, indexfile.Offset, []isolationRow{
		{
			"it starts right after the marker",
			txnSegment{log: thenCommit, aborts: abortAt2, index: pairs{{2, 3 * stepSize}}},
			hidesCommitted,
		},
		{
			"it starts at the marker",
			txnSegment{log: thenCommit, aborts: abortAt2, index: pairs{{1, 2 * stepSize}}},
			harmless,
		},
		{
			"it skips the committed records too",
			txnSegment{log: thenCommit, aborts: abortAt2, index: pairs{{2, 4 * stepSize}}},
			harmless,
		},
		{
			"its offset is after the marker",
			txnSegment{log: []step{data1, plain, abort1, data1, data1, commit1}, aborts: abortAt2, index: pairs{{3, 4 * stepSize}}},
			harmless,
		},
		{
			"the next transaction is aborted too",
			txnSegment{log: []step{data1, abort1, data1, abort1}, aborts: aborts{{1, 0, 1, 2}, {1, 2, 3, 4}}, index: pairs{{1, 2 * stepSize}}},
			harmless,
		},
		{
			"its offset is the log start offset",
			txnSegment{log: thenCommit, aborts: abortAt2, index: pairs{{1, 3 * stepSize}, {2, 2 * stepSize}}, logStart: 1},
			hidesCommitted,
		},
		{
			"its offset is deleted",
			txnSegment{log: thenCommit, aborts: abortAt2, index: pairs{{1, 3 * stepSize}, {2, 2 * stepSize}}, logStart: 2},
			harmless,
		},
		{
			"no search ends at the entry",
			txnSegment{log: thenCommit, aborts: abortAt2, index: pairs{{1, stepSize}, {2, 3 * stepSize}, {2, 2 * stepSize}, {4, 4 * stepSize}}},
			harmless,
		},
	})
}

func TestAmongManyFetchesThatStartTooLateOneIsAssumedToSkipAMarker(t *testing.T) {
	// withEntries returns a segment whose entries all point too far by a number of bytes.
	withEntries := func(count, tooFar int64) txnSegment {
		segment := txnSegment{log: []step{data1, abort1, plain}, aborts: aborts{{1, 0, 1, 2}}}
		for offset := int64(2); offset < 2+count; offset++ {
			segment.log = append(segment.log, plain)
			segment.index = append(segment.index, [2]int64{offset, offset*stepSize + tooFar})
		}
		return segment
	}
	runIsolationRows(t, indexfile.Offset, []isolationRow{
		{"as many as are compared", withEntries(mostWrongEntries, stepSize), harmless},
		{"more", withEntries(mostWrongEntries+1, stepSize), hidesCommitted},
		{"fetches from inside a batch skip nothing", withEntries(mostWrongEntries+1, 1), harmless},
	})
}

// A broker only sends the aborted transactions that begin below the offset of the entry after the fetched bytes.
func TestAnOffsetEntryThatBoundsAFetchTooLow(t *testing.T) {
	log := []step{plain, plain, data1, plain, abort1}
	listed := aborts{{1, 2, 4, 5}}
	runIsolationRows(t, indexfile.Offset, []isolationRow{
		{
			"at the first offset of the transaction",
			txnSegment{log: log, aborts: listed, index: pairs{{2, 4 * stepSize}}},
			showsAborted,
		},
		{
			"above it",
			txnSegment{log: log, aborts: listed, index: pairs{{3, 4 * stepSize}}},
			harmless,
		},
		{
			"the fetch ends with the first batch of the transaction",
			txnSegment{log: log, aborts: listed, index: pairs{{1, stepSize}, {2, 3 * stepSize}}},
			showsAborted,
		},
		{
			"the fetch ends before that",
			txnSegment{log: log, aborts: listed, index: pairs{{1, 2 * stepSize}}},
			harmless,
		},
		{
			"only a fetch up to the end of the log has that bound",
			txnSegment{log: log, aborts: listed, index: pairs{{4, 5 * stepSize}, {2, 9 * stepSize}}},
			showsAborted,
		},
		{
			"no fetch is long enough",
			txnSegment{log: log, aborts: listed, index: pairs{{4, 6 * stepSize}, {2, 9 * stepSize}}},
			harmless,
		},
		{
			"no fetch returns the aborted record",
			txnSegment{log: log, aborts: listed, index: pairs{{0, 4 * stepSize}}},
			harmless,
		},
		{
			"it is the first record that a fetch returns",
			txnSegment{log: log, aborts: listed, index: pairs{{0, 2 * stepSize}, {2, 4 * stepSize}}},
			showsAborted,
		},
		{
			"a running broker ignores a stale entry",
			txnSegment{log: log, aborts: listed, index: pairs{{0, 5}, {1, stepSize}, {2, 4 * stepSize}, {}}, end: active},
			harmless,
		},
		{
			"the transaction is committed",
			txnSegment{log: []step{data1, abort1, data2, plain, commit2}, aborts: aborts{{1, 0, 1, 2}}, index: pairs{{2, 4 * stepSize}}},
			harmless,
		},
		{
			"it has no records left",
			txnSegment{log: []step{plain, abort1}, aborts: aborts{{1, 0, 1, 2}}, index: pairs{{0, 0}, {0, stepSize}}},
			harmless,
		},
		{
			"it is aborted in a later segment",
			txnSegment{log: log[:4], later: []aborts{listed}, index: pairs{{1, stepSize}, {2, 3 * stepSize}}},
			showsAborted,
		},
		{
			"it began in an earlier segment",
			txnSegment{base: 10, log: log, open: map[int64]int64{1: 5}, aborts: aborts{{1, 5, 14, 15}}, index: pairs{{12, 4 * stepSize}}},
			harmless,
		},
		{
			"an empty .txnindex is to blame instead",
			txnSegment{log: log, aborts: aborts{}, index: pairs{{2, 4 * stepSize}}},
			harmless,
		},
	})
}

func TestFirstFetchedOffset(t *testing.T) {
	for _, c := range []struct {
		name    string
		log     fakeLog
		entries pairs
		want    int64
	}{
		{"the first offsets have no entry", validLog(3), pairs{{19, 150}}, 0},
		{"all fetches start too late", validLog(3), pairs{{0, 100}}, 10},
		{"a fetch raises a negative position to 0", validLog(3), pairs{{0, -1}}, 0},
		{"only the last offset can be fetched", validLog(3), pairs{{0, 150}, {29, 200}}, 29},
		{"an unchecked entry may be right", fakeLog{valid, damaged, valid}, pairs{{0, 50}, {19, 100}}, 19},
		{"all fetches fail", validLog(3), pairs{{0, 150}}, math.MaxInt64},
	} {
		x := offsetsOf(t, c.entries.offsets())
		c.log.feed(x, new(rolled))
		if got := x.firstFetchedOffset(0); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestEarliestRecordOfATransactionThatBeganInAnUnreadSegment(t *testing.T) {
	stillThere := func() int64 { return 0 }
	compacted := func() int64 { return -1 }
	for _, c := range []struct {
		name   string
		marker Abort
		want   int64
	}{
		{"its first record is still there", Abort{FirstOffset: 15, LookBack: stillThere}, 0},
		{"that record is compacted", Abort{FirstOffset: 15, LookBack: compacted}, 15},
		{"all its records are compacted", Abort{FirstOffset: 15, LookBack: stillThere, Emptied: true}, -1},
		{"the marker is of a later transaction", Abort{FirstOffset: 15, LookBack: stillThere, OfLater: true, BeginsBelow: 19}, 18},
	} {
		if got := c.marker.earliestRecord(); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}
