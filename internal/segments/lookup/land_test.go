package lookup

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func lookupInLog(t *testing.T, target Target, entries ...batchtest.Entry) *Result {
	t.Helper()
	r, err := inMemory(0, logOf(entries...), []byte{}, []byte{}).Lookup(t.Context(), target, Options{})
	must(t, err)
	return r
}

func TestWalkCountsRecordsUpToTheOneFound(t *testing.T) {
	message := func(offset int64) batchtest.Message { return batchtest.V1(offset, 10*offset, nil, nil) }
	wrapper := func(first int64) batchtest.Entry {
		return batchtest.NewWrapper(1, batchtest.Snappy, batchtest.Compression{}, message(first), message(first+1))
	}
	pair := func(first int64) batchtest.Entry {
		return batchtest.NewBatch(first, 10*first, batchtest.Record{}, batchtest.Record{TimestampDelta: 10})
	}
	for name, log := range map[string][]batchtest.Entry{"batches": {pair(0), pair(2)}, "wrappers": {wrapper(0), wrapper(2)}} {
		for _, target := range []Target{{Offset: 3}, byTime(30)} {
			r := lookupInLog(t, target, log...)
			w := r.Walks[0]
			if r.Found.Offset != 3 || r.Found.BatchBaseOffset != 2 || w.Records != 4 || w.FetchPosition != r.Found.BatchPosition {
				t.Errorf("%s, %+v: found %+v after %+v", name, target, r.Found, w)
			}
		}
	}
}

func TestCompactedBatchKeepsItsBaseOffset(t *testing.T) {
	r := lookupInLog(t, Target{}, batchtest.NewBatch(0, 0, batchtest.Record{OffsetDelta: 5}))
	if r.Found.Offset != 5 || r.Found.BatchBaseOffset != 0 {
		t.Errorf("got %+v", r.Found)
	}
}

func TestWrongChecksumOfTheFoundBatchIsReported(t *testing.T) {
	damaged := batchAt(0)
	damaged.CRC = new(uint32(1))
	if r := lookupInLog(t, Target{}, damaged); len(r.Findings) != 1 {
		t.Errorf("got %q", codesOf(r))
	}
}

func TestUndecodableBatchIsFoundWithoutARecord(t *testing.T) {
	damaged := batchAt(0)
	damaged.RawRecords = []byte("not a record")
	r := lookupInLog(t, byTime(0), damaged, batchAt(1))
	if _, answered := r.Answer(); answered || r.Found.BatchPosition != 0 || len(r.Findings) != 1 {
		t.Errorf("found %+v, and reported %q", r.Found, codesOf(r))
	}
}

func TestMisplacedBatchOnTheWayIsReported(t *testing.T) {
	if r := lookupInLog(t, Target{Offset: 3}, batchAt(0), batchAt(1), batchAt(0), batchAt(3)); len(r.Findings) == 0 {
		t.Error("no finding")
	}
}

func TestScanWithoutAResultCoversTheWholeLog(t *testing.T) {
	for _, target := range []Target{{Offset: 1}, byTime(0)} {
		w := lookupInLog(t, target, batchtest.EmptyBatch(0, 0, 0), make(batchtest.Raw, 100)).Walks[0]
		if w.Bytes() != w.LogSize {
			t.Errorf("%+v: scanned %d of %d bytes", target, w.Bytes(), w.LogSize)
		}
	}
}

func TestFetchBeginsAtABatchThatCompactionEmptied(t *testing.T) {
	r := lookupInLog(t, byTime(0), batchtest.EmptyBatch(0, 0, 0), batchAt(1))
	if r.Found.Offset != 1 || r.Walks[0].FetchPosition != 0 {
		t.Errorf("found %+v after %+v", r.Found, r.Walks[0])
	}
}

func TestWalkKeepsALimitedNumberOfPositions(t *testing.T) {
	var log []batchtest.Entry
	for offset := range int64(maxScanned + 1) {
		log = append(log, batchAt(offset))
	}
	if w := lookupInLog(t, Target{Offset: maxScanned}, log...).Walks[0]; len(w.Scanned) != maxScanned || w.Batches != len(log) {
		t.Errorf("%d positions of %d batches", len(w.Scanned), w.Batches)
	}
}
