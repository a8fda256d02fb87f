package indexcheck

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// aborts are entries of a .txnindex.
type aborts []struct{ producer, first, last, stable int64 }

func (a aborts) encode() []byte {
	data := []byte{}
	for _, e := range a {
		data = batchtest.AppendTxnIndex(data, batchtest.AbortedTxn{ProducerID: e.producer, FirstOffset: e.first, LastOffset: e.last, LastStableOffset: e.stable})
	}
	return data
}

func txnsOf(t *testing.T, base int64, data []byte) *Txns {
	var reader *indexfile.TxnReader
	if len(data) > 0 {
		reader = indexfile.NewTxnReader(bytes.NewReader(data), int64(len(data)), base)
	}
	x, err := NewTxns("0.txnindex", reader)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// txnRow is a .txnindex of the segment that begins at offset 10, with its log.
type txnRow struct {
	name    string
	entries aborts
	log     []Batch
	end     End
	want    string // as statuses returns it
	says    string // parts for requireText, separated by "|"
}

func runTxnRows(t *testing.T, rows []txnRow) {
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			x := txnsOf(t, 10, r.entries.encode())
			// Producer 3 has records from offset 4 on, and its previous marker is at 2.
			x.OpenAt = func(producer, _ int64) (Transaction, bool) {
				return Transaction{FirstOffset: 4, After: 2}, producer == 3
			}
			for _, b := range r.log {
				x.Batch(&b)
			}
			findings := x.End(&r.end)
			if late := x.Late(); late != nil {
				late.Message += " (late)"
				findings = append(findings, *late)
			}
			if got := statuses(x); got != r.want {
				t.Errorf("%q, want %q", got, r.want)
			}
			requireText(t, findings, strings.Split(r.says, "|")...)
		})
	}
}

// abortAt returns an abort marker of producer 1.
func abortAt(offset int64, a Abort) Batch {
	a.ProducerID = 1
	return Batch{FirstOffset: offset, LastOffset: offset, Abort: &a}
}

func incomplete(b Batch) Batch {
	b.Incomplete = true
	return b
}

func TestTxnEntryAtItsMarker(t *testing.T) {
	known := []Batch{abortAt(20, Abort{FirstOffset: 15, Stable: 21, Since: 10, After: 2, Known: true})}
	headless := []Batch{abortAt(20, Abort{FirstOffset: 15, Stable: 21, Since: 10, After: 2})}
	fromZero := []Batch{abortAt(20, Abort{After: -1, Known: true})}
	withoutRecords := []Batch{abortAt(20, Abort{FirstOffset: -1, Stable: 21, Known: true})}
	runTxnRows(t, []txnRow{
		{"right", aborts{{1, 15, 20, 21}}, known, rolled, "ok", "!txnindex"},
		{"another producer", aborts{{2, 15, 20, 21}}, known, rolled, "mismatch", "error|is for producer 2"},
		{"another first offset", aborts{{1, 9, 20, 21}}, known, rolled, "mismatch", "begins at 15"},
		{"another stable offset", aborts{{1, 15, 20, 18}}, known, rolled, "mismatch", "it is 21"},
		{"before the marker", aborts{{1, 15, 19, 21}}, known, rolled, "mismatch", "no abort marker|entry-missing"},
		{"it began before the log", aborts{{1, 9, 20, 5}}, headless, rolled, "ok", ""},
		{"the log would show its start", aborts{{1, 10, 20, 21}}, headless, rolled, "mismatch", ""},
		{"damage may hide its start", aborts{{1, 10, 20, 21}}, []Batch{incomplete(headless[0])}, rolled, "ok", ""},
		{"it includes the previous marker", aborts{{1, 2, 20, 21}}, headless, rolled, "mismatch", "previous transaction"},
		{"the log has first offset 0", aborts{{1, 1, 20, 0}}, fromZero, rolled, "mismatch", ""},
		{"the log has stable offset 0", aborts{{1, 0, 20, 21}}, fromZero, rolled, "mismatch", ""},
		{"no record is left", aborts{{1, 15, 20, 18}}, withoutRecords, rolled, "ok", ""},
		{"it begins at its marker", aborts{{1, 20, 20, 21}}, withoutRecords, rolled, "mismatch", ""},
		{"only later records show its start", aborts{{1, 15, 20, 21}}, []Batch{abortAt(20, Abort{FirstOffset: -1, BeginsBelow: 13})}, rolled, "mismatch", "has records at 12"},
		{"the stable offset is deleted", aborts{{1, 15, 20, 3}}, []Batch{abortAt(20, Abort{FirstOffset: 15, Stable: -1, Known: true})}, rolled, "ok", ""},
	})
}

func TestTxnEntryWithoutAMarker(t *testing.T) {
	entry := aborts{{1, 5, 10, 11}}
	belowBase := aborts{{1, 5, 9, 10}}
	compacted := End{Compacted: true, Next: 30}
	runTxnRows(t, []txnRow{
		{"a gap", entry, []Batch{{FirstOffset: 11, LastOffset: 11}}, compacted, "mismatch", ""},
		{"a gap in a damaged log", entry, []Batch{{FirstOffset: 11, LastOffset: 11, Incomplete: true}}, rolled, "?", ""},
		{"below the segment", belowBase, []Batch{{FirstOffset: 11, LastOffset: 11, Incomplete: true}}, rolled, "mismatch", ""},
		{"a record", entry, []Batch{{FirstOffset: 10, LastOffset: 10, Incomplete: true}}, rolled, "mismatch", ""},
		{"an emptied marker after damage", entry, []Batch{{FirstOffset: 10, LastOffset: 10, Incomplete: true, AllowsAnyOffset: true}}, rolled, "?", ""},
		{"a compacted batch", entry, []Batch{{FirstOffset: 10, LastOffset: 12, Incomplete: true, AllowsAnyOffset: true}}, rolled, "mismatch", ""},
		{"a misplaced batch", entry, []Batch{{FirstOffset: 10, LastOffset: 12, Incomplete: true, Suspect: true}}, rolled, "?", ""},
		{"wrong content", entry, []Batch{{FirstOffset: 10, LastOffset: 12, Incomplete: true, Unreliable: true}}, rolled, "?", ""},
		{"after the newest log", entry, nil, End{Newest: true}, "mismatch", ""},
		{"in the next segment", entry, nil, End{Next: 10}, "mismatch", ""},
		{"in the gap before it", entry, nil, End{Next: 30}, "?", ""},
		{"an earlier segment has that offset", entry, nil, End{LastOffset: 10, Next: 30}, "mismatch", ""},
		{"it begins before the producer's last marker", aborts{{1, 2, 10, 11}}, nil, End{Next: 30}, "mismatch", ""},
		{"after a damaged end", entry, nil, End{Damaged: true}, "?", ""},
		{"after a damaged end, and across a marker", aborts{{1, 2, 10, 11}}, nil, End{Damaged: true}, "mismatch", ""},
		{"after a compacted end", entry, nil, compacted, "?", ""},
		{"the active segment is never compacted", entry, nil, End{Compacted: true, Newest: true, Next: 30}, "mismatch", ""},
		{"below a compacted segment", belowBase, nil, compacted, "mismatch", ""},
		{"in the next segment", aborts{{1, 5, 30, 31}}, nil, compacted, "mismatch", ""},
	})
}

func TestTransactionThatLostItsMarker(t *testing.T) {
	entry := aborts{{3, 4, 10, 11}}
	afterGap := Batch{FirstOffset: 11, LastOffset: 11}
	ownMarker := Batch{FirstOffset: 14, LastOffset: 14, Abort: &Abort{ProducerID: 3, FirstOffset: 4, After: 2}}
	interrupted := []Batch{abortAt(20, Abort{FirstOffset: 10, Resumed: 15, Stable: 21, After: -1, Known: true})}
	afterSegmentGap := func(compacted, emptied bool) []Batch {
		return []Batch{abortAt(20, Abort{
			FirstOffset: 10, Resumed: 15, BeginsBelow: 16, Stable: 21, After: -1, Known: true,
			GapsBetweenSegments: []int64{12}, Compacted: compacted, Emptied: emptied,
		})}
	}
	afterGapAndDamage := []Batch{incomplete(abortAt(20, Abort{FirstOffset: 10, After: -1, GapsBetweenSegments: []int64{12}, Compacted: true}))}
	runTxnRows(t, []txnRow{
		{"a gap", entry, []Batch{afterGap}, rolled, "marker-missing", "error|offsets 4-10|not its marker"},
		{"an emptied marker", entry, []Batch{{FirstOffset: 10, LastOffset: 10, AllowsAnyOffset: true}}, rolled, "marker-missing", ""},
		{"the end of a compacted segment", entry, nil, End{Compacted: true, Next: 30}, "marker-missing", ""},
		{"the entry is of an earlier transaction", aborts{{3, 1, 10, 11}}, []Batch{afterGap}, rolled, "mismatch", ""},
		{"its marker follows, without an entry", entry, []Batch{afterGap, ownMarker}, rolled, "mismatch", "entry-missing"},
		{"a gap before the first offset", aborts{{1, 15, 20, 21}}, interrupted, rolled, "marker-missing", "offsets 10-20|or the entry is wrong"},
		{"a lost segment that looks like compaction", aborts{{1, 14, 20, 21}}, afterSegmentGap(true, false), rolled, "marker-missing", "offsets 10-20"},
		{"the entry begins with that gap", aborts{{1, 12, 20, 21}}, afterSegmentGap(true, false), rolled, "marker-missing", ""},
		{"it begins before that gap", aborts{{1, 11, 20, 21}}, afterSegmentGap(true, false), rolled, "mismatch", ""},
		{"it skips records after that gap", aborts{{1, 16, 20, 21}}, afterSegmentGap(true, false), rolled, "mismatch", "has records at 15"},
		{"the loss has its own finding", aborts{{1, 14, 20, 21}}, afterSegmentGap(false, false), rolled, "ok", ""},
		{"no records have lost their marker", aborts{{1, 14, 20, 21}}, afterSegmentGap(true, true), rolled, "ok", ""},
		{"damage may hide where it began", aborts{{1, 14, 20, 21}}, afterGapAndDamage, rolled, "ok", ""},
		{"a gap after the first offset", aborts{{1, 14, 20, 21}}, interrupted, rolled, "mismatch", "begins at 10"},
	})
}

func TestOrderOfTxnEntries(t *testing.T) {
	noLog := End{Size: -1, Damaged: true}
	runTxnRows(t, []txnRow{
		{"the stable offset stays", aborts{{1, 5, 10, 3}, {1, 15, 20, 3}}, nil, noLog, "? ?", ""},
		{"the stable offset falls", aborts{{1, 5, 10, 3}, {1, 15, 20, 2}}, nil, noLog, "? not-increasing", "has 10 and 3"},
	})
}

func TestAbortWithoutAnEntry(t *testing.T) {
	first := abortAt(20, Abort{FirstOffset: 15})
	second := abortAt(30, Abort{FirstOffset: 25})
	lookBack := func() int64 { return 5 }
	runTxnRows(t, []txnRow{
		{"no file", nil, []Batch{first, second}, rolled, "", "offsets 15-30|the file is missing:|(late)"},
		{"before another entry", aborts{{1, 25, 30, 31}}, []Batch{first, second}, rolled, "ok", "offsets 15-20|!the file is missing:|!(late)"},
		{"from offset 0", nil, []Batch{abortAt(20, Abort{LookBack: lookBack})}, rolled, "", "offsets 0-20"},
		{"from an earlier segment", nil, []Batch{abortAt(20, Abort{FirstOffset: -1, LookBack: lookBack})}, rolled, "", "offsets 5-20"},
		{"without records", nil, []Batch{abortAt(20, Abort{FirstOffset: -1})}, rolled, "", "!txnindex"},
		{"emptied by compaction", nil, []Batch{abortAt(20, Abort{FirstOffset: 15, Emptied: true})}, rolled, "", "!txnindex"},
		{"the marker of a later transaction", nil, []Batch{abortAt(20, Abort{FirstOffset: 15, OfLater: true})}, rolled, "", "!txnindex"},
		{"that transaction has records", nil, []Batch{abortAt(20, Abort{FirstOffset: 15, OfLater: true, BeginsBelow: 19})}, rolled, "", "entry-missing|offsets 18-20"},
	})
}

func TestStableOffsetAheadOfItsMarker(t *testing.T) {
	entry := aborts{{1, 15, 20, 25}}
	marker := abortAt(20, Abort{FirstOffset: 15})
	begins := func(producer, offset int64) Batch {
		return Batch{FirstOffset: offset, LastOffset: offset, Transactional: true, ProducerID: producer}
	}
	records := func(first, last int64) Batch { return Batch{FirstOffset: first, LastOffset: last} }
	newLeader := func(b Batch) Batch {
		b.NewLeader = true
		return b
	}
	newest := End{Newest: true}
	runTxnRows(t, []txnRow{
		{"another producer begins there", entry, []Batch{marker, {FirstOffset: 21, LastOffset: 21}, begins(1, 22), begins(2, 25)}, rolled, "ok", ""},
		{"the entry is wrong anyway", aborts{{3, 15, 20, 25}}, []Batch{marker, begins(2, 25)}, rolled, "mismatch", ""},
		{"it begins later", entry, []Batch{marker, records(21, 25), begins(2, 26)}, rolled, "mismatch", ""},
		{"later, after a gap", entry, []Batch{marker, records(21, 24), begins(2, 26)}, rolled, "?", ""},
		{"later, after a gap elsewhere", entry, []Batch{marker, records(23, 25), begins(2, 26)}, rolled, "mismatch", ""},
		{"later, in a damaged log", entry, []Batch{marker, records(21, 25), incomplete(begins(2, 26))}, rolled, "?", ""},
		{"it begins earlier", entry, []Batch{marker, incomplete(begins(2, 24))}, newest, "mismatch", ""},
		{"nobody begins", entry, []Batch{marker, records(21, 25)}, newest, "mismatch", "last stable offset 25"},
		{"damage follows", entry, []Batch{marker}, End{Damaged: true}, "?", ""},
		{"a gap at the end", entry, []Batch{marker}, End{Next: 26}, "?", ""},
		{"in the next segment", entry, []Batch{marker}, End{Next: 25}, "mismatch", ""},

		{"truncated, and not written since", entry, []Batch{marker, records(21, 24)}, newest, "?", "!txnindex"},
		{"truncated and overwritten", entry, []Batch{marker, newLeader(records(21, 30))}, rolled, "?", ""},
		{"overwritten by another transaction", entry, []Batch{marker, newLeader(begins(2, 21))}, rolled, "?", ""},
		{"truncated and rolled", entry, []Batch{marker}, End{Next: 21, NewLeaderFollows: func() bool { return true }}, "?", ""},
		{"the leader changes too late", entry, []Batch{marker, records(21, 25), newLeader(records(26, 30))}, newest, "mismatch", ""},
		{"beyond any fetch", aborts{{1, 15, 20, 1 << 32}}, []Batch{marker}, newest, "mismatch", ""},
		{"a later entry of the fetch agrees", aborts{{1, 15, 20, 25}, {1, 21, 22, 25}}, []Batch{marker, begins(1, 21), abortAt(22, Abort{FirstOffset: 21})}, newest, "? ?", "warning"},
		{"a later entry disagrees", aborts{{1, 15, 20, 25}, {1, 21, 22, 23}}, []Batch{marker, begins(1, 21), abortAt(22, Abort{FirstOffset: 21})}, newest, "mismatch ok", ""},
	})
}

func TestEntryThatHidesALaterAbort(t *testing.T) {
	log := []Batch{abortAt(20, Abort{FirstOffset: -1}), abortAt(30, Abort{FirstOffset: -1})}
	emptied := []Batch{log[0], abortAt(30, Abort{FirstOffset: -1, Emptied: true, Known: true})}
	damaged := End{Damaged: true, Next: 40}
	runTxnRows(t, []txnRow{
		{"it begins below the stable offset", aborts{{1, 15, 20, 25}, {1, 24, 30, 31}}, log, damaged, "? ok", "warning|offsets 24-24"},
		{"it begins at the stable offset", aborts{{1, 15, 20, 25}, {1, 25, 30, 31}}, log, damaged, "? ok", "!warning"},
		{"the cleaner has removed its records", aborts{{1, 15, 20, 25}, {1, 24, 30, 31}}, emptied, damaged, "? ok", "!warning"},
		{"the later entry is wrong", aborts{{1, 15, 20, 25}, {2, 24, 30, 31}}, log, damaged, "? mismatch", "!warning"},
		{"the marker is gone", aborts{{1, 15, 20, 25}, {1, 24, 30, 31}}, nil, damaged, "? ?", "!warning"},
	})
}

// The entry has the last stable offset 45, and its segment ends with offset 39.
func TestEntryThatHidesAnAbortInALaterSegment(t *testing.T) {
	for first, want := range map[int64]string{39: "warning|offsets 39-39|last stable offset 45", 40: "!warning"} {
		earlier := txnsOf(t, 10, aborts{{1, 15, 20, 45}}.encode())
		earlier.Batch(new(abortAt(20, Abort{FirstOffset: -1})))
		requireText(t, earlier.End(&End{Damaged: true, Next: 40}), "!warning")

		later := txnsOf(t, 40, aborts{{1, first, 50, 51}}.encode())
		later.Barrier = earlier.Barrier
		later.Batch(new(abortAt(50, Abort{FirstOffset: -1})))
		requireText(t, later.End(&End{Newest: true}), strings.Split(want, "|")...)
	}
}

// Kafka 4.3 and older read only the first byte of the version.
func TestTxnVersionByRelease(t *testing.T) {
	for _, c := range []struct {
		release kafkaversion.Version
		version int16
		want    string
	}{
		{kafkaversion.Version{}, 1, "error"},
		{kafkaversion.Version{4, 4}, 1, "error"},
		{kafkaversion.Version{4, 3}, 1, "warning"},
		{kafkaversion.Version{4, 3}, 256, "error"},
	} {
		x := txnsOf(t, 0, batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{Version: c.version, ProducerID: 1, LastOffset: 2}))
		x.Release = c.release
		x.Batch(new(abortAt(2, Abort{After: -1, Known: true}))) // the entry is right, apart from its version
		requireText(t, x.End(&End{}), c.want+" txnindex-version")
	}
}

// An entry without an abort marker is an error, even if the broker ignores its wrong version.
func TestAnIgnoredVersionHidesNoOtherFault(t *testing.T) {
	for version, want := range map[int16]finding.Code{
		-1: finding.TxnIndexMismatch, 1: finding.TxnIndexMismatch, 255: finding.TxnIndexMismatch, 256: finding.TxnIndexVersion,
	} {
		x := txnsOf(t, 10, batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{Version: version, FirstOffset: 10, LastOffset: 11}))
		x.Release = kafkaversion.Version{4, 3}
		x.Batch(&Batch{FirstOffset: 10, LastOffset: 11})
		if got := x.End(&End{}); len(got) != 1 || got[0].Code != want || got[0].Severity != finding.Error {
			t.Errorf("version %d: %+v", version, got)
		}
	}
}

// A follower may write a later last stable offset than its leader, so that offset must not get the blame.
func TestAWrongFirstOffsetIsNamedInAFollowersEntry(t *testing.T) {
	for _, stable := range []int64{11, 15} {
		entry := batchtest.AbortedTxn{ProducerID: 1, FirstOffset: 6, LastOffset: 10, LastStableOffset: stable}
		x := txnsOf(t, 0, batchtest.AppendTxnIndex(nil, entry))
		x.Batch(new(abortAt(10, Abort{After: -1, FirstOffset: 5, Stable: 11, Known: true})))
		if got := x.End(&End{}); len(got) != 1 || !strings.Contains(got[0].Message, "has first offset 6") {
			t.Errorf("last stable offset %d: %+v", stable, got)
		}
	}
}

func TestStableOffsetPastAnOpenTransaction(t *testing.T) {
	// Another producer's transaction has offset 12, and is still open at the marker.
	headless := []Batch{abortAt(20, Abort{FirstOffset: 15, Stable: -1, StableBelow: 13, Since: 10, After: 2})}
	known := []Batch{abortAt(20, Abort{FirstOffset: 15, Stable: 12, StableBelow: 13, After: 2, Known: true})}
	emptied := []Batch{abortAt(20, Abort{FirstOffset: -1, Stable: 12, StableBelow: 13, After: 2, Known: true})}
	fromZero := []Batch{abortAt(20, Abort{Stable: 12, StableBelow: 13, After: -1, Known: true})}
	runTxnRows(t, []txnRow{
		{"at that transaction", aborts{{1, 15, 20, 12}}, headless, rolled, "ok", ""},
		{"past it", aborts{{1, 15, 20, 13}}, headless, rolled, "mismatch", "offset 12 is still open"},
		{"the start is before the log", aborts{{1, 9, 20, 13}}, headless, rolled, "mismatch", "still open|!begins at"},
		{"the stable offset is known", aborts{{1, 15, 20, 13}}, known, rolled, "mismatch", "it is 12"},
		{"no record is left", aborts{{1, 15, 20, 13}}, emptied, rolled, "mismatch", "it is 12"},
		{"the start is wrong too", aborts{{1, 15, 20, 13}}, fromZero, rolled, "mismatch", "begins at 0"},
	})
}

func TestAnUnprovenStartIsOnlyBlamedIfTheStableOffsetIsPlausible(t *testing.T) {
	marker := abortAt(20, Abort{FirstOffset: 15, Since: 10, After: 2})
	runTxnRows(t, []txnRow{
		{"a wrong start", aborts{{1, 12, 20, 21}}, []Batch{marker}, rolled, "mismatch", "begins at 15"},
		{"a wrong stable offset", aborts{{1, 9, 20, 25}}, []Batch{marker}, End{Next: 21}, "mismatch", "last stable offset 25"},
	})
}

func TestTransactionThatBeganInAnUnreadSegment(t *testing.T) {
	// According to a producer snapshot, the transaction began at offset 0. stillThere is what the earlier segment shows.
	marker := func(stillThere int64, a Abort) []Batch {
		a.FirstOffset, a.After = -1, -1
		a.LookBack = func() int64 { return stillThere }
		return []Batch{abortAt(20, a)}
	}
	late := aborts{{1, 5, 20, 21}}
	runTxnRows(t, []txnRow{
		{"the entry begins there", aborts{{1, 0, 20, 21}}, marker(0, Abort{}), rolled, "ok", ""},
		{"the entry begins later", late, marker(0, Abort{}), rolled, "mismatch", "begins at 0"},
		{"the first record is compacted", late, marker(-1, Abort{}), rolled, "ok", ""},
		{"the marker is of a later transaction", late, marker(0, Abort{OfLater: true}), rolled, "ok", ""},
		{"a gap interrupts it", late, marker(0, Abort{Resumed: 5}), rolled, "ok", ""},
		{"damage may hide a marker", late, []Batch{incomplete(marker(0, Abort{})[0])}, rolled, "ok", ""},
	})
}

func TestALostSegmentExplainsAnotherFirstOffset(t *testing.T) {
	lost := Abort{Gaps: offsets.Spans{{First: 10, Last: 19}}, GapsBetweenSegments: []int64{10}}
	compacted := Abort{Gaps: lost.Gaps}
	for _, c := range []struct {
		name           string
		marker         Abort
		inEntry, inLog int64
		refuted        bool
	}{
		{"it began in the gap", lost, 12, 25, false},
		{"it began before the gap", lost, 9, 25, true},
		{"an earlier one ended in the gap", lost, 11, 5, false},
		{"a rebuild begins the entry at a gap of one offset", lost, 10, 5, false},
		{"both are before the gap", lost, 8, 5, true},
		{"both are after the gap", lost, 28, 25, true},
		{"a gap inside a segment may be compaction", compacted, 12, 5, true},
	} {
		if got := c.marker.refutes(c.inEntry, c.inLog); got != c.refuted {
			t.Errorf("%s: the log has %d and the entry %d; refuted is %v", c.name, c.inLog, c.inEntry, got)
		}
	}
}

func TestAMarkerCanOnlyBeLostInTheGapAtTheEndOfACompactedSegment(t *testing.T) {
	compacted := End{Compacted: true, Next: 30}
	runTxnRows(t, []txnRow{
		{"the last offset of the gap", aborts{{3, 4, 29, 30}}, nil, compacted, "marker-missing", ""},
		{"in the next segment", aborts{{3, 4, 30, 31}}, nil, compacted, "mismatch", ""},
		{"below the segment", aborts{{3, 4, 9, 10}}, nil, compacted, "mismatch", ""},
		{"a cleaner may have worked", aborts{{3, 4, 29, 30}}, nil, End{PolicyUnknown: true, Next: 30}, "marker-missing", ""},
		{"otherwise the gap has its own finding", aborts{{3, 4, 29, 30}}, nil, End{Next: 30}, "?", ""},
		{"the newest segment", aborts{{3, 4, 29, 30}}, nil, End{Compacted: true, Newest: true, Next: 30}, "mismatch", ""},
		{"a later transaction lacks its entry", aborts{{3, 4, 10, 11}}, []Batch{
			{FirstOffset: 11, LastOffset: 11},
			{FirstOffset: 14, LastOffset: 14, Abort: &Abort{ProducerID: 3, FirstOffset: 13, After: 12}},
		}, compacted, "marker-missing", "entry-missing"},
		{"wrong content in an undamaged log", aborts{{3, 4, 10, 11}}, []Batch{{FirstOffset: 10, LastOffset: 12, Unreliable: true}}, compacted, "mismatch", ""},
	})
}

func TestAMisplacedBatchExcusesATxnEntry(t *testing.T) {
	misplaced := finding.Finding{Offset: 10, LastOffset: 19}
	misplaced.Detail.OtherPosition = new(int64)
	disputed := End{Holes: logcheck.Holes{{Finding: &misplaced}}}
	runTxnRows(t, []txnRow{
		{"at its first offset", aborts{{1, 15, 25, 26}}, nil, disputed, "?", ""},
		{"at its marker", aborts{{1, 5, 15, 16}}, nil, disputed, "?", ""},
		{"elsewhere", aborts{{1, 22, 25, 26}}, nil, disputed, "mismatch", ""},
		{"a right entry stays right", aborts{{1, 15, 25, 26}}, []Batch{abortAt(25, Abort{FirstOffset: 15})}, disputed, "ok", ""},
	})
}

func TestAMarkerHasOnlyOneEntry(t *testing.T) {
	twice := aborts{{1, 15, 20, 21}, {1, 15, 20, 21}}
	runTxnRows(t, []txnRow{
		{"with the log", twice, []Batch{abortAt(20, Abort{FirstOffset: 15})}, rolled, "ok not-increasing", ""},
		{"an unreadable log", twice, nil, End{Damaged: true}, "? ?", ""},
	})
}

func TestWhatConfirmsAFollowersStableOffset(t *testing.T) {
	entry := aborts{{1, 15, 20, 25}}
	marker := abortAt(20, Abort{FirstOffset: 15})
	upTo24 := Batch{FirstOffset: 21, LastOffset: 24}
	runTxnRows(t, []txnRow{
		{"a new leader there explains it, but is no proof", entry, []Batch{marker, upTo24, {FirstOffset: 25, LastOffset: 25, NewLeader: true}}, rolled, "?", ""},
		{"the same leader continues in the next segment", entry, []Batch{marker}, End{Next: 21, NewLeaderFollows: func() bool { return false }}, "mismatch", ""},
		{"damage separates it from a later entry", aborts{{1, 15, 20, 25}, {1, 21, 22, 23}},
			[]Batch{marker, {FirstOffset: 21, LastOffset: 21}, incomplete(abortAt(22, Abort{FirstOffset: 21}))}, End{Damaged: true}, "? ok", ""},
		{"the last offset that fits the segment", aborts{{1, 15, 20, 10 + math.MaxInt32}}, []Batch{marker}, closed, "?", ""},
	})
}

func TestOnlyRemainingRecordsCanBeHidden(t *testing.T) {
	first := abortAt(20, Abort{FirstOffset: -1})
	entries := aborts{{1, 15, 20, 25}, {1, 24, 30, 31}}
	damaged := End{Damaged: true, Next: 40}
	runTxnRows(t, []txnRow{
		{"they remain", entries, []Batch{first, abortAt(30, Abort{FirstOffset: 24, Stable: -1, Known: true})}, damaged, "? ok", "warning"},
		{"damage may hide them", entries, []Batch{first, abortAt(30, Abort{FirstOffset: -1, Emptied: true})}, damaged, "? ok", "warning"},
		{"a leader's entry hides nothing", aborts{{1, 15, 20, 21}, {1, 18, 30, 31}}, []Batch{first, abortAt(30, Abort{FirstOffset: -1})}, damaged, "ok ok", "!warning"},
	})
}

func TestAnEntryPastADamagedEndIsOnlyWrongIfItSpansAMarker(t *testing.T) {
	const none = -1
	for _, c := range []struct {
		name           string
		first          int64 // of an entry that ends at offset 10
		previousMarker int64
		want           string
	}{
		{"it begins with a marker at offset 0", 0, 0, "mismatch"},
		{"the producer has no marker", none, none, "?"},
		{"the marker is its own", 5, 10, "?"},
	} {
		x := txnsOf(t, 0, aborts{{1, c.first, 10, 11}}.encode())
		x.OpenAt = func(_, _ int64) (Transaction, bool) { return Transaction{After: c.previousMarker}, false }
		x.End(&End{Damaged: true})
		if got := statuses(x); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAnEntryPastADamagedEndStaysUncheckedWithoutOpenAt(t *testing.T) {
	x := txnsOf(t, 0, aborts{{1, 0, 10, 11}}.encode())
	x.End(&End{Damaged: true})
	if got := statuses(x); got != "?" {
		t.Error(got)
	}
}

func TestCompactionExplainsAFallingStableOffset(t *testing.T) {
	falling := aborts{{1, 15, 20, 21}, {1, 25, 30, 5}}
	markers := []Batch{abortAt(20, Abort{FirstOffset: 15}), abortAt(30, Abort{FirstOffset: 25})}
	inGap := []Batch{markers[0], abortAt(30, Abort{FirstOffset: 25, Gaps: offsets.Spans{{First: 5, Last: 5}}})}
	compacted := rolled
	compacted.Compacted = true
	runTxnRows(t, []txnRow{
		{"before the segment", falling, markers, compacted, "ok ok", ""},
		{"in a gap", falling, inGap, compacted, "ok ok", ""},
		{"without compaction", falling, inGap, rolled, "ok not-increasing", ""},
		{"at a batch of the segment", aborts{falling[0], {1, 25, 30, 15}}, markers, compacted, "ok not-increasing", ""},
	})
}
