package intact_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/heal"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func made(b batchtest.Batch) *intact.Entry { return intact.Made(b.Encode()) }

// Two batches agree if they are equal, or if compaction may explain their difference. The cleaner keeps the offsets and the producer
// of a batch (MemoryRecords.filterTo). The batches begin at offset 5, and the log may be compacted below cleanedTo.
func TestWhichBatchesAgree(t *testing.T) {
	a, b := batchtest.KV("a", "1"), batchtest.KV("b", "2")
	full, other, emptied := batchtest.NewBatch(5, 1, a, b), batchtest.NewBatch(5, 1, b, a), batchtest.EmptyBatch(5, 1, 1)
	for _, row := range []struct {
		name      string
		x, y      batchtest.Batch
		cleanedTo int64
		want      bool
	}{
		{"the same bytes", full, full, 0, true},
		{"other records", full, other, 5, false},
		{"other records below the cleaner's offset", full, other, 6, true},
		{"other offsets", full, batchtest.NewBatch(6, 1, a, b), 0, false},
		{"the cleaner has emptied one", full, emptied, 0, true},
		{"the emptied one has other offsets", full, batchtest.EmptyBatch(5, 2, 1), 0, false},
		{"the emptied one has another producer", full, emptied.WithProducer(7, 0, 0), 0, false},
	} {
		x, y := made(row.x), made(row.y)
		if x.Agrees(y, row.cleanedTo) != row.want || y.Agrees(x, row.cleanedTo) != row.want {
			t.Errorf("%s: want %t in both directions", row.name, row.want)
		}
	}
}

// When replicas are merged, GiveWay drops a damaged batch in favour of another replica's batch (to), unless that is no more reliable. If
// to is nil, any damaged batch is dropped. An unproved batch has a wrong checksum for an unknown reason, so it is less reliable than a
// batch that was rebuilt from the undamaged records (heal.Records).
func TestWhichBatchesGiveWay(t *testing.T) {
	healedBy := func(how string) *intact.Entry { return &intact.Entry{Healed: &intact.Healed{How: how}} }
	untouched, unproved := new(intact.Entry), healedBy(heal.Unproved)
	for _, row := range []struct {
		name      string
		batch, to *intact.Entry
		want      bool
	}{
		{"an intact batch is never dropped", untouched, nil, false},
		{"an unproved batch is dropped", unproved, nil, true},
		{"the other batch has only undamaged records", unproved, healedBy(heal.Records), true},
		{"the other batch is unproved too", unproved, healedBy(heal.Unproved), false},
	} {
		if got := row.batch.GiveWay(row.to); got != row.want {
			t.Errorf("%s: got %t", row.name, got)
		}
	}
	// A rebuilt batch has a new checksum, whereas one with a corrected bit matches the checksum that the broker wrote.
	if healedBy(heal.Records).Proved() || !healedBy(heal.Bit).Proved() {
		t.Error("only a broker's checksum proves a batch")
	}
}

// A repair fills lost offsets with a placeholder, which is a batch without records. Before Kafka 4, the transaction coordinator hangs at
// such a batch at the end of a segment. So a placeholder gets one record if it is copied to __transaction_state, and stays empty in any
// other topic.
func TestOnlyTheTransactionLogGetsAnotherPlaceholder(t *testing.T) {
	for directory, records := range map[string]int64{"t-0": 0, "__transaction_state-0": 1} {
		e := intact.Made(evidence.Placeholder("t-0", 5, 0, 1))
		if e.ReplaceUnsafePlaceholder(directory); e.Records != records {
			t.Errorf("%s: the placeholder has %d records", directory, e.Records)
		}
	}
}

// To recognise duplicates with bounded memory, Recent remembers the last 1024 batches. After 1025, it has forgotten only the first.
func TestRecentForgetsTheOldestBatch(t *testing.T) {
	const remembered = 1024
	at := func(offset int64) *intact.Entry { return intact.Made(batchtest.OneRecord(offset)) }
	var recent intact.Recent
	for offset := range int64(remembered + 1) {
		recent.Add(&at(offset).Batch)
	}
	if recent.Has(&at(0).Batch) || !recent.Has(&at(1).Batch) || !recent.Has(&at(remembered).Batch) {
		t.Errorf("it doesn't have exactly the last %d batches", remembered)
	}
}
