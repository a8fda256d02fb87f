package zoo

import (
	"bytes"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// long returns a log of forty batches of 5,000 bytes, whose timestamps are so many milliseconds apart.
func long(pause int64) *batchtest.Partition {
	var entries []batchtest.Entry
	for i := range int64(40) {
		entries = append(entries, batchtest.NewBatch(i, At+i*pause, batchtest.KV("k", string(bytes.Repeat([]byte{'x'}, 5000)))))
	}
	p := Of(entries...)
	p.IndexInterval = 0
	return p
}

func indexExhibits() []Exhibit {
	index := func(t Tree, edit func([]byte) []byte) { t[Seg0+".index"] = edit(bytes.Clone(t[Seg0+".index"])) }
	live := func(name string, stale ...batchtest.TimeEntry) Exhibit {
		p := SmallV2()
		p.Preallocated = 240
		return Exhibit{Code: finding.TimeIndexStaleTail, Name: name, File: Seg8 + ".timeindex", Position: 12, Slot: 1, Severity: finding.Info, Quiet: true,
			Tree: Built(p, func(t Tree) {
				data := t[Seg8+".timeindex"]
				copy(data[12:], batchtest.AppendTimeIndex(nil, 8, stale...))
			})}
	}
	lostMarker := func(name, drawing string, entry batchtest.AbortedTxn) Exhibit {
		return Exhibit{Code: finding.TxnMarkerMissing, Name: name, Tree: Built(TransactionalPartition(drawing, entry), nil), Targets: []string{"t-0"},
			File: "t-0/00000000000000000000.txnindex", Severity: finding.Error, Quiet: true}
	}
	return []Exhibit{
		lostMarker("an abort marker", "AA.B'", Aborted(1, 0, 2, 3)),
		lostMarker("an abort marker before a commit", "A.A+", Aborted(1, 0, 1, 2)),
		lostMarker("a commit marker before an abort", "A.A-", Aborted(1, 2, 3, 4)),

		{Code: finding.IndexMissing, Name: "first segment", Tree: Small(func(t Tree) { delete(t, Seg0+".index") }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.IndexMissing, Name: "newest segment", Tree: Small(func(t Tree) { delete(t, Seg8+".index") }), File: Seg8 + ".index", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.IndexMissing, Name: "v1", Targets: []string{"old-0"}, Tree: Built(SmallV1(), func(t Tree) { delete(t, "old-0/00000000000000000000.index") }), File: "old-0/00000000000000000000.index", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},

		{Code: finding.IndexOffsetMismatch, Name: "one too small", Tree: Small(func(t Tree) { index(t, func(b []byte) []byte { b[3]--; b[3]--; b[3]--; return b }) }), File: Seg0 + ".index", Position: 0, Slot: 0, Severity: finding.Error, Quiet: true},
		{Code: finding.IndexOffsetMismatch, Name: "in the middle of its batch", Tree: Small(func(t Tree) { index(t, func(b []byte) []byte { b[3] = 3; return b }) }), File: Seg0 + ".index", Position: 0, Slot: 0, Severity: finding.Error, Quiet: true},
		{Code: finding.IndexOffsetMismatch, Name: "the offset of the batch before", Tree: Small(func(t Tree) { index(t, func(b []byte) []byte { b[11] = 4; return b }) }), File: Seg0 + ".index", Position: 8, Slot: 1, Severity: finding.Error},

		{Code: finding.IndexEntriesMissing, Name: "empty", Tree: Built(long(1), func(t Tree) { t[Seg0+".index"] = nil }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.IndexEntriesMissing, Name: "first entry alone", Tree: Built(long(1), func(t Tree) { index(t, func(b []byte) []byte { return b[:8] }) }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.IndexEntriesMissing, Name: "last entries alone", Tree: Built(long(1), func(t Tree) { index(t, func(b []byte) []byte { return b[len(b)-16:] }) }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.IndexSparse, Name: "empty", Tree: Built(long(0), func(t Tree) { t[Seg0+".index"] = nil }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.IndexSparse, Name: "first entry alone", Tree: Built(long(0), func(t Tree) { index(t, func(b []byte) []byte { return b[:8] }) }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.IndexSparse, Name: "last entry alone", Tree: Built(long(0), func(t Tree) { index(t, func(b []byte) []byte { return b[len(b)-8:] }) }), File: Seg0 + ".index", Position: -1, Slot: -1, Severity: finding.Info, Quiet: true},

		{Code: finding.TimeIndexMissing, Name: "first segment", Tree: Small(func(t Tree) { delete(t, Seg0+".timeindex") }), File: Seg0 + ".timeindex", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.TimeIndexMissing, Name: "newest segment", Tree: Small(func(t Tree) { delete(t, Seg8+".timeindex") }), File: Seg8 + ".timeindex", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.TimeIndexMissing, Name: "all", Tree: Small(func(t Tree) { delete(t, Seg0+".timeindex"); delete(t, Seg8+".timeindex") }), File: Seg8 + ".timeindex", Position: -1, Slot: -1, Severity: finding.Warning},

		live("one", batchtest.TimeEntry{Timestamp: At + 900, Offset: 30}),
		live("two", batchtest.TimeEntry{Timestamp: At + 900, Offset: 30}, batchtest.TimeEntry{Timestamp: At + 990, Offset: 34}),
		live("times go back", batchtest.TimeEntry{Timestamp: At + 900, Offset: 30}, batchtest.TimeEntry{Timestamp: At + 800, Offset: 34}),
	}
}
