package dump

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// offsetEntries encodes pairs of a relative offset and the number of a batch.
func offsetEntries(pairs ...int64) (index []byte) {
	for i := 0; i < len(pairs); i += 2 {
		index = batchtest.AppendIndex(index, 0, batchtest.IndexEntry{Offset: pairs[i], Position: pairs[i+1] * batchBytes})
	}
	return index
}

// timeEntry encodes one entry with a relative offset.
func timeEntry(timestamp, offset int64) []byte {
	return batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: timestamp, Offset: offset})
}

func TestTextOfIndexes(t *testing.T) {
	sampleCases{
		{"offsets", nil, "4.index", "", counts{"offset: 5 position: 70\n": 1, "offset: ": 3, "note:": 0}},
		{"times", nil, "4.timeindex", "", counts{"timestamp: 70 offset: 7\n": 1}},
		{"the overview", nil, "4.index", "table", counts{"offset": 0}},
		{"only damage", nil, "4.index", "only-damaged", counts{"\n": 0}},
		{"verification", nil, "4.index", "verify-index", counts{"offset": 0, "Dumping": 1}},
		{"Kafka ignores its flags for transactions", nil, "0.txnindex", "verify-index index-sanity", counts{"firstOffset: 2 lastOffset: 3": 1}},
	}.run(t)
}

func TestIndexesWithoutEntries(t *testing.T) {
	empty := changes{"8.log": {}, "8.index": {}, "8.timeindex": {}}
	zeros := changes{"4.index": make([]byte, 80), cleanShutdown: nil}
	aborted := batchtest.AbortedTxn{ProducerID: 1, FirstOffset: 2, LastOffset: 3, LastStableOffset: 4}
	sampleCases{
		{"an empty offset index", empty, "8.index", "", counts{"is empty.": 1}},
		{"the same in JSON", empty, "8.index", "json", counts{"\n": 0}},
		{"the same is no damage", empty, "8.index", "only-damaged", counts{"\n": 0}},
		{"an empty time index", empty, "8.timeindex", "", counts{"\n": 1}},
		{"Kafka prints one slot of zeros", zeros, "4.index", "", counts{"offset: 4 position: 0\n": 1, "index-preallocated": 0}},
		{"JSON doesn't", zeros, "4.index", "json", counts{"\n": 0}},
		{"zeros between offsets", changes{"4.index": offsetEntries(1, 1, 0, 0, 3, 3)}, "4.index", "", counts{"position: 0\n": 0, "position: 210\n": 1}},
		{"zeros between transactions", changes{"0.txnindex": batchtest.AppendTxnIndex(nil, aborted, batchtest.AbortedTxn{}, aborted)}, "0.txnindex", "", counts{"version: 0 ": 3}},
	}.run(t)
}

const passed = "passed sanity check"

func TestKafkasSanityCheckOfIndexes(t *testing.T) {
	fails := func(code finding.Code) counts { return counts{passed: 0, ": " + string(code) + ":": 1} }
	sampleCases{
		{"a wrong position goes unnoticed", changes{"4.index": offsetEntries(1, 2)}, "4.index", "index-sanity", counts{passed: 1, mismatches: 0}},
		{"JSON", nil, "4.index", "index-sanity json", counts{"\n": 0}},
		{"only damage", nil, "4.index", "index-sanity only-damaged", counts{"\n": 0}},
		{"an incomplete entry", changes{"4.index": append(offsetEntries(1, 1), 1)}, "4.index", "index-sanity", fails(finding.IndexSize)},
		{"a negative offset comes first", changes{"4.index": append(offsetEntries(-1, 1), 1)}, "4.index", "index-sanity", fails(finding.IndexOffsetOutOfRange)},
		{"a negative offset for a time", changes{"4.timeindex": timeEntry(70, -1)}, "4.timeindex", "index-sanity", fails(finding.TimeIndexOffsetOutOfRange)},
		{"falling times", changes{"4.timeindex": append(timeEntry(70, 3), timeEntry(40, 0)...)}, "4.timeindex", "index-sanity", fails(finding.TimeIndexNotIncreasing)},
		{"transactions get the full check", changes{"0.txnindex": {1}}, "0.txnindex", "index-sanity", fails(finding.TxnIndexSize)},
	}.run(t)
}

func TestZerosFailAnIndexOnlyIfTheBrokerHasClosedIt(t *testing.T) {
	const metadata = "../__cluster_metadata-0/0.timeindex"
	const deleted = "../t-1.0123456789abcdef0123456789abcdef-delete/0.timeindex"
	padded := append(timeEntry(30, 3), timeEntry(0, 0)...)
	fails, passes := counts{"timeindex-preallocated": 1}, counts{passed: 1}
	sampleCases{
		{"a closed segment", changes{"0.timeindex": padded, cleanShutdown: nil}, "0.timeindex", "index-sanity", fails},
		{"a clean shutdown", changes{"4.timeindex": padded}, "4.timeindex", "index-sanity", fails},
		{"a crash", changes{"4.timeindex": padded, cleanShutdown: nil}, "4.timeindex", "index-sanity", passes},
		{"the metadata log", changes{metadata: padded}, metadata, "index-sanity", passes},
		{"a deleted partition", changes{deleted: padded}, deleted, "index-sanity", passes},
		{"a closed offset index", changes{"0.index": offsetEntries(1, 1, 0, 0)}, "0.index", "", counts{"index-preallocated": 1}},
	}.run(t)
}

func TestWrongIndexIsReportedOnce(t *testing.T) {
	wrong := changes{"4.index": offsetEntries(1, 2)}
	once := counts{"index-offset-mismatch": 1, mismatches: 1}
	sampleCases{
		{"by itself", wrong, "4.index", "", once},
		{"after its time index", wrong, "4.timeindex 4.index", "", once},
		{"in its partition", wrong, ".", "", once},
		{"although the log isn't read", wrong, ".", "max-bytes=0", once},
		{"in JSON", wrong, ".", "json", counts{"index-offset-mismatch": 1, mismatches: 0}},
		{"a time index", changes{"4.timeindex": timeEntry(71, 3)}, ".", "", counts{"timeindex-mismatch": 1, "Found timestamp mismatch": 1}},
		{"without its log", changes{"0.index": offsetEntries(-1, 1), "0.log": nil}, ".", "", counts{"index-offset-out-of-range": 1}},
	}.run(t)
}

func TestVerifyingAnIndexReportsDamageOfItsLogOnce(t *testing.T) {
	hole := changes{"4.log": logOf(batchAt(4), make(batchtest.Raw, batchBytes), batchAt(6), batchAt(7))}
	const code = "log-zero-hole"
	sampleCases{
		{"the index alone", hole, "4.index", "verify-index", counts{code: 1, "Exception": 1}},
		{"with its log", hole, "4.index 4.log", "verify-index", counts{code: 1}},
		{"its partition", hole, ".", "verify-index", counts{code: 1}},
		{"a plain dump of the index", hole, "4.index", "", counts{code: 0}},
	}.run(t)
}

// Brokers before 2.0 indexed the first offset of a batch, which Kafka's tool takes for a mismatch.
func TestFirstOffsetIsAMismatchOnlyAfterALastOffset(t *testing.T) {
	pair := func(offset int64) batchtest.Batch {
		return batchtest.NewBatch(offset, 0, batchtest.Record{}, batchtest.Record{})
	}
	withEntries := func(first, second int64) changes {
		index := batchtest.AppendIndex(nil, 4,
			batchtest.IndexEntry{Offset: first, Position: batchBytes},
			batchtest.IndexEntry{Offset: second, Position: batchBytes + int64(len(pair(5).Encode()))})
		return changes{"4.log": logOf(batchAt(4), pair(5), pair(7)), "4.index": index}
	}
	sampleCases{
		{"an old broker", withEntries(5, 7), "4.index", "", counts{mismatches: 0}},
		{"a newer broker", withEntries(6, 7), "4.index", "", counts{mismatches: 1}},
	}.run(t)
}

func TestAnIndexIsCheckedEvenIfItsLogIsOnlyDumpedInPart(t *testing.T) {
	wrong := changes{"4.index": offsetEntries(1, 1, 3, 2, 2, 3)}
	for _, settings := range []string{"limit=0", "limit=1", "max-bytes=0"} {
		r := dumpIn(t, sample(t, wrong), ".", settings)
		if !strings.Contains(string(r.messages), "index-offset-mismatch") {
			t.Errorf("%s: the wrong entry isn't reported in:\n%s", settings, r.messages)
		}
	}
}
