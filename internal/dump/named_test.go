package dump

import (
	"bytes"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestANamedIndexIsCheckedWithoutTheOthers(t *testing.T) {
	wrongTime := changes{"4.timeindex": timeEntry(55, 2)}
	sampleCases{
		{"the wrong one", wrongTime, "4.timeindex", "", counts{"timeindex-mismatch": 1}},
		{"its neighbour", wrongTime, "4.index", "", counts{"timeindex-mismatch": 0}},
		{"a missing neighbour", changes{"4.timeindex": nil}, "4.index", "", counts{"timeindex-missing": 0}},
		{"an empty .timeindex", changes{"4.log": {}, "4.index": {}, "4.timeindex": {}}, "4.timeindex", "", counts{"is empty": 0, "timestamp:": 0}},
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

func TestALimitOfZeroPrintsNoRecord(t *testing.T) {
	for _, settings := range []string{"%s limit=0", "deep limit=0"} {
		if got := dumpLog(t, logOf(batchAt(0), batchAt(1)), settings).String(); strings.Contains(got, "| offset") || got == "v" || got == "vv" {
			t.Errorf("%s prints %q", settings, got)
		}
	}
}

func TestABackupIsOnlyDumpedIfItIsNamed(t *testing.T) {
	const backup = "4.log.bak-20240101T000000Z"
	changed := changes{backup: logOf(batchAt(4))}
	sampleCases{
		{"the directory", changed, ".", "", counts{".bak-": 0}},
		{"the file", changed, backup, "", counts{"baseOffset: 4 ": 1}},
	}.run(t)
}

func TestARangeSkipsTheBatchesBeforeItsIndexEntry(t *testing.T) {
	early := changes{"4.log": logOf(batchAt(4), withWrongChecksum(batchAt(5)), batchAt(6), batchAt(7))}
	dumpIn(t, sample(t, early), "4.log", "from=7").expect(t, "damage before the range", counts{"batch-crc-mismatch": 0, "baseOffset: 7 ": 1})
}

func TestAnUnknownFileIsAnErrorInAnyFormat(t *testing.T) {
	unknown := changes{"notes.txt": []byte("These are not records.\n")}
	sampleCases{{"a format string", unknown, "notes.txt", "%s", counts{"failed:": 1}}}.run(t)
}

func TestOnlyAnotherInternalTopicsDecoderGetsANote(t *testing.T) {
	const note, offsets = "another internal topic", "../__consumer_offsets-0/0.log"
	changed := changes{offsets: logOf(batchtest.EmptyBatch(0, 0, 0))}
	sampleCases{
		{"the wrong one", changed, offsets, "data decode=__transaction_state", counts{note: 1}},
		{"the right one", changed, offsets, "data decode=__consumer_offsets", counts{note: 0}},
		{"none", changed, offsets, "data", counts{note: 0}},
		{"an ordinary topic", changed, "4.log", "data decode=__transaction_state", counts{note: 0}},
	}.run(t)
}

func TestAWrongHeaderIsFoundWithoutReadingRecords(t *testing.T) {
	log := logOf(batchAt(0).WithAttributes(1 << 9))
	plain, deep := dumpLog(t, log, ""), dumpLog(t, log, "deep")
	if len(plain.messages) == 0 || bytes.Count(deep.messages, []byte("\n")) != bytes.Count(plain.messages, []byte("\n")) {
		t.Errorf("an unknown attribute must be reported once, but without records there is %q, and with them %q", plain.messages, deep.messages)
	}
}
