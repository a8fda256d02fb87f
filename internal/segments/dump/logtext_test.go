package dump

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// oneRecord returns a log with one record at offset 0.
func oneRecord(r batchtest.Record) []byte { return logOf(batchtest.NewBatch(0, 0, r)) }

func withHeaders(r batchtest.Record) batchtest.Record {
	r.Headers = []batchtest.Header{{Key: "a", Value: []byte("1")}, {Key: "b"}}
	return r
}

// The expected texts in this file are what DumpLogSegments prints.
func TestTextOfBatches(t *testing.T) {
	logCases{
		{"a batch", logOf(batchAt(0)), "", counts{"Log starting offset: 0\nbaseOffset: 0 lastOffset: 0 count: 1 ": 1, "isvalid: true": 1, "| ": 0}},
		{"two kinds of batch", logOf(batchAt(0), inTransaction(batchAt(1))), "", counts{"isTransactional: true": 1}},
		{"a delete horizon", logOf(batchAt(0).WithDeleteHorizon(99)), "", counts{"OptionalLong[99] position: 0 ": 1}},
		{"a message of v0", logOf(batchtest.V0(0, nil, nil)), "", counts{"offset: 0 position: 0 NoTimestampType: -1 size: 26 magic: 0": 1}},
		{"the header of a batch without records", logOf(batchtest.EmptyBatch(0, 0, 0)), "hex", counts{"Dumping": 1, " # ": 13}},
	}.run(t)
}

func TestTextOfRecords(t *testing.T) {
	record := oneRecord(withHeaders(batchtest.KV("k", "v")))
	logCases{
		{"with data", record, "data", counts{"sequence: -1 headerKeys: [a,b] key: k payload: v\n": 1}},
		{"without data", record, "deep", counts{"headerKeys: [a,b]\n": 1}},
		{"without metadata", record, "data no-metadata", counts{"\n| key: k payload: v\n": 1}},
		{"a message of v1", logOf(messageAt(0)), "data", counts{"valueSize: 1 isValid: true crc: ": 1}},
		{"a marker", logOf(batchtest.Marker(0, 0, 1, 0, true, 7)), "data", counts{"[] endTxnMarker: COMMIT coordinatorEpoch: 7\n": 1}},
	}.run(t)
}

func TestControlCharactersAreEscapedOnlyOnATerminal(t *testing.T) {
	record := oneRecord(batchtest.KV("\x1b", "\x7f"))
	logCases{
		{"a pipe", record, "data", counts{"\x1b": 1, "\x7f": 1}},
		{"a terminal", record, "data terminal", counts{"\x1b": 0, "\x7f": 0, "payload": 1}},
	}.run(t)
	const path = "../\u202e/0.log" // the character reverses the direction of text
	sampleCases{
		{"a path in a pipe", changes{path: {}}, path, "", counts{"\u202e": 1}},
		{"a path on a terminal", changes{path: {}}, path, "terminal", counts{"\u202e": 0}},
	}.run(t)
}

func TestTextOfSmallFiles(t *testing.T) {
	open := changes{"4.snapshot": batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 1, LastOffset: 2, CurrentTxnFirstOffset: 2})}
	sampleCases{
		{"an open transaction", open, "4.snapshot", "", counts{"OptionalLong[2] lastTimestamp: 0 firstSequence: 0 ": 1}},
		{"epochs", nil, "leader-epoch-checkpoint", "", counts{"\nepoch: 0 startOffset: 0\n": 1}},
		{"epochs in JSON", nil, "leader-epoch-checkpoint", "json", counts{`,"epoch":0,"startOffset":0}`: 1}},
		{"a checkpoint", nil, "../replication-offset-checkpoint", "", counts{"topic: t ": 1}},
		{"a renamed KRaft snapshot", changes{"copy.checkpoint": logOf(batchAt(0))}, "copy.checkpoint", "", counts{"Snapshot end offset": 0}},
	}.run(t)
}
