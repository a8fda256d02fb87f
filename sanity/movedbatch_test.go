package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func offsetEntryAt(offset int64, position int32) finding.Finding {
	f := finding.Finding{Code: finding.IndexOffsetMismatch}
	f.Detail.EntryOffset, f.Detail.EntryPosition = &offset, &position
	return f
}

func timeEntryAt(offset, timestamp int64) finding.Finding {
	f := finding.Finding{Code: finding.TimeIndexMismatch}
	f.Detail.EntryOffset, f.Detail.EntryTimestamp = &offset, &timestamp
	return f
}

func txnEntryOf(producer, first, marker int64) finding.Finding {
	f := finding.Finding{Code: finding.TxnIndexMismatch, Offset: first, LastOffset: marker}
	f.Detail.ProducerID = &producer
	return f
}

// The batch 22-24 at position 100 is between the batches 10-14 and 30-34.
func TestWhichEntriesWouldFitAMovedBatch(t *testing.T) {
	batch := logcheck.Movable{First: 22, Last: 24, Room: offsets.Span{First: 15, Last: 29}, Position: 100, MaxTimestamp: 5000, ProducerID: 7}
	for _, c := range []struct {
		name  string
		entry finding.Finding
		want  bool
	}{
		{"its first offset", offsetEntryAt(15, 100), true},
		{"its last offset", offsetEntryAt(29, 100), true},
		{"the last offset of its append", offsetEntryAt(29, 50), true},
		{"a first offset at an earlier position", offsetEntryAt(15, 50), false},
		{"a later position", offsetEntryAt(29, 150), false},
		{"an offset of the next batch", offsetEntryAt(30, 100), false},
		{"its timestamp at a free offset", timeEntryAt(20, 5000), true},
		{"another timestamp", timeEntryAt(20, 5001), false},
		{"its timestamp at its own offset", timeEntryAt(23, 5000), false},
		{"its timestamp at a used offset", timeEntryAt(14, 5000), false},
		{"a transaction that begins there", txnEntryOf(7, 20, 40), true},
		{"a transaction that ends there", txnEntryOf(7, 5, 20), true},
		{"a transaction around it", txnEntryOf(7, 5, 40), false},
		{"another producer", txnEntryOf(8, 20, 40), false},
	} {
		if got := wouldFitIfMoved(&batch, &c.entry); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestOnlyASingleEntryCanShowAMovedBatch(t *testing.T) {
	for _, single := range []finding.Finding{offsetEntryAt(1, 1), txnEntryOf(1, 1, 2)} {
		series := single
		series.Detail.Count = 2
		withoutEntry := finding.Finding{Code: single.Code}
		if !isAboutOneOffset(&single) || isAboutOneOffset(&series) || isAboutOneOffset(&withoutEntry) {
			t.Errorf("%s: one entry gives %v, two give %v, and none gives %v", single.Code,
				isAboutOneOffset(&single), isAboutOneOffset(&series), isAboutOneOffset(&withoutEntry))
		}
	}
}

func TestAWrongEntryBesideAGapNamesTheBatchThatMayHaveMoved(t *testing.T) {
	const names = "may have wrong offsets instead"
	entry := func(offset int64) step {
		return withFile("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: offset, Position: 70}))
	}
	expect(t, "in the gap", "p..pp", "index-offset-mismatch|"+names, compactedTopic, entry(2))
	expect(t, "at another batch", "pp.p.p", "index-offset-mismatch|!"+names, compactedTopic, entry(0))
}
