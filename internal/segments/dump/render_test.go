package dump

import (
	"bytes"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// threeRecords has the offsets 1 to 3, the values a, b and c, and the timestamps 20, 10 and 30.
func threeRecords() batchtest.Batch {
	return batchtest.NewBatch(1, 20,
		batchtest.Record{Value: []byte("a")},
		batchtest.Record{Value: []byte("b"), TimestampDelta: -10},
		batchtest.Record{Value: []byte("c"), TimestampDelta: 10})
}

// expectOutputs compares the whole output of a log for each of several settings.
func expectOutputs(t *testing.T, log []byte, outputs map[string]string) {
	t.Helper()
	for settings, want := range outputs {
		if got := dumpLog(t, log, settings).String(); got != want {
			t.Errorf("%s: got %q, want %q", settings, got, want)
		}
	}
}

func TestRangesOfRecordsIncludeBothEnds(t *testing.T) {
	expectOutputs(t, logOf(threeRecords()), map[string]string{
		"%s":                   "abc",
		"%s,%o":                "a,1b,2c,3",
		"%o":                   "123",
		"%s from=2":            "bc",
		"%s to=1":              "a",
		"%s since=30":          "c",
		"%s until=10":          "b",
		"%s limit=2":           "ab",
		"%s limit=0":           "",
		"%s tail=2":            "bc",
		"%s tail=1 to=2":       "b",
		"%s value=[ac] from=2": "c",
	})
}

func TestRangesOfBatches(t *testing.T) {
	log := logOf(threeRecords())
	shown, hidden := counts{"baseOffset": 1}, counts{"baseOffset": 0}
	logCases{
		{"after its last offset", log, "from=4", hidden},
		{"after its largest timestamp", log, "since=31", hidden},
		{"until its first timestamp", log, "until=20", shown},
		{"until an older record", log, "until=19", shown},
		{"before its oldest record", log, "until=9", hidden},
		{"before its only record", logOf(batchAt(1)), "deep until=9", hidden},
		{"before its delete horizon", logOf(batchAt(1).WithDeleteHorizon(99)), "until=10", shown},
		{"a limit", logOf(batchAt(0), batchAt(1)), "limit=1", shown},
	}.run(t)
}

// The header of a wrapper has only the offset and the timestamp of its last message.
func TestRangesThatEndInsideAWrapper(t *testing.T) {
	expectOutputs(t, logOf(wrapperOf(messageAt(1), messageAt(2))), map[string]string{"%o to=1": "1", "%o until=10": "1"})
}

// With LogAppendTime, the broker sets only the largest timestamp. The base timestamp stays as
// the producer set it, and may be later.
func TestTimeRangeIgnoresTheProducersClockWithLogAppendTime(t *testing.T) {
	stamped := batchtest.NewBatch(0, 99, batchtest.KV("k", "v")).WithAttributes(batchtest.AttrLogAppendTime)
	stamped.MaxTimestamp = 50
	expectOutputs(t, logOf(stamped), map[string]string{"%T until=50": "50", "%T until=49": ""})
}

func TestDamageInsideABatchIsReportedOnce(t *testing.T) {
	undecodable := batchAt(0)
	undecodable.RawRecords = []byte("not a record")
	repeated := threeRecords()
	for i := range repeated.Records {
		repeated.Records[i].OffsetDelta = 1
	}
	endsEarly, wrongTime := threeRecords(), threeRecords()
	endsEarly.LastOffsetDelta = 0
	wrongTime.MaxTimestamp++
	message := messageAt(0)
	message.CRC = new(uint32(1))
	once := counts{`"type":"finding"`: 1, `"type":"batch"`: 1}
	logCases{
		{"records that don't decode", logOf(undecodable, batchAt(1)), "json deep only-damaged", once},
		{"the same if records aren't printed", logOf(undecodable, batchAt(1)), "json only-damaged", once},
		{"the same if only headers are read", logOf(undecodable), "json", counts{`"type":"finding"`: 0}},
		{"a header that ends early", logOf(endsEarly), "json only-damaged", once},
		{"a wrong largest timestamp", logOf(wrongTime), "json deep", once},
		{"the same with a wrong checksum", logOf(withWrongChecksum(undecodable)), "json deep", once},
		{"repeated offsets", logOf(repeated), "json deep", once},
		{"the checksum of a message", logOf(message), "json deep", once},
		{"the same inside a wrapper", logOf(wrapperOf(message, messageAt(1))), "json deep", once},
		{"a control record without a key", logOf(batchtest.ControlBatch(0, 0, batchtest.Record{})), "json deep", once},
	}.run(t)
}

func TestMaxBytesCutsTheLogWithoutAFinding(t *testing.T) {
	log := logOf(batchAt(0), batchAt(1))
	logCases{
		{"no bytes", log, "json max-bytes=0", counts{`"type"`: 0}},
		{"inside the second batch", log, "json max-bytes=100", counts{`"type"`: 1}},
		{"damage before the cut", logOf(withWrongChecksum(batchAt(0)), batchAt(1), batchAt(2)), "json max-bytes=150", counts{`"type":"finding"`: 1}},
	}.run(t)
}

func TestLastRecordsOfADamagedLog(t *testing.T) {
	expectOutputs(t, logOf(batchAt(0), batchAt(1), make(batchtest.Raw, 100), batchAt(2)), map[string]string{"%o tail=2": "12"})
}

// A format string with only values copies whole batches where it can.
func TestExportOfValuesRespectsEachFilter(t *testing.T) {
	second := batchtest.KV("k", "b")
	second.TimestampDelta = 1
	expectOutputs(t, logOf(batchtest.NewBatch(0, 0, batchtest.KV("k", "a"), second)), map[string]string{
		"%s;":         "a;b;",
		"%s;%o":       "a;0b;1",
		"%o;":         "0;1;",
		"%s; from=1":  "b;",
		"%s; to=0":    "a;",
		"%s; since=1": "b;",
		"%s; limit=1": "a;",
		"%s; limit=0": "",
	})
}

func TestTimeRangeKeepsABatchWhoseHeaderLacksItsFirstTimestamp(t *testing.T) {
	logCases{
		{"a delete horizon", logOf(threeRecords().WithDeleteHorizon(99)), "until=20", counts{"baseOffset": 1}},
		{"a wrapper", logOf(wrapperOf(messageAt(1), messageAt(2))), "until=10", counts{"magic: 1": 1}},
	}.run(t)
}

func TestDumpStopsReadingAtTheEndOfItsRange(t *testing.T) {
	const size = 24 << 20
	path := fileIn(t.TempDir(), "0.log")
	log := batchtest.NewRepeat(batchtest.ZeroValues(256<<10), size, 0)
	must(t, log.WriteSparse(path))
	for _, settings := range []string{"to=0", "limit=1", "limit=0"} {
		if read := dumpOf(t, optionsOf(t, settings), nil, path).read; read > size/2 {
			t.Errorf("%s: read %d bytes", settings, read)
		}
	}
	dumpOf(t, optionsOf(t, "to=80"), nil, path).expect(t, "a long range", counts{"baseOffset": 81})
}

// Each batch is too large to share a chunk, and no checksum covers the flipped bit.
func TestWrongOffsetDoesNotEndARangeEarly(t *testing.T) {
	var entries []batchtest.Entry
	for _, offset := range []int64{0, 1 + 64, 2, 3} {
		entries = append(entries, batchtest.NewBatch(offset, 0, batchtest.Record{Value: make([]byte, 1<<20)}))
	}
	expectOutputs(t, logOf(entries...), map[string]string{"%o to=3": "023"})
}

func TestMaxBytesHidesOnlyTheCutThatItMakes(t *testing.T) {
	log := logOf(batchAt(0), withWrongChecksum(batchAt(1)), batchAt(2))
	dumpLog(t, log, "max-bytes=140").expect(t, "damage in the last batch", counts{"batch-crc-mismatch": 1})
}

func TestALimitOfZeroPrintsNoBatchAndNoRecord(t *testing.T) {
	for _, settings := range []string{"%s limit=0", "deep limit=0", "limit=0", "json limit=0"} {
		if got := dumpLog(t, logOf(batchAt(0), batchAt(1)), settings).String(); strings.Contains(got, "| offset") || strings.Contains(got, "baseOffset") || got == "v" || got == "vv" {
			t.Errorf("%s prints %q", settings, got)
		}
	}
}

func TestAWrongHeaderIsFoundWithoutReadingRecords(t *testing.T) {
	log := logOf(batchAt(0).WithAttributes(1 << 9))
	plain, deep := dumpLog(t, log, ""), dumpLog(t, log, "deep")
	if len(plain.messages) == 0 || bytes.Count(deep.messages, []byte("\n")) != bytes.Count(plain.messages, []byte("\n")) {
		t.Errorf("an unknown attribute must be reported once, but without records there is %q, and with them %q", plain.messages, deep.messages)
	}
}
