package dump

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestHexExplainsRecordsOnlyInADeepDump(t *testing.T) {
	plain := logOf(threeRecords())
	compressed := logOf(threeRecords().WithCodec(batchtest.Gzip, batchtest.Compression{}))
	const record, decompressed = "  record ", "decompressed with gzip"
	logCases{
		{"only the header", plain, "hex", counts{"# baseOffset": 1, record: 0}},
		{"records", plain, "hex deep", counts{record: 3, "decompressed": 0}},
		{"compressed records", compressed, "hex deep", counts{record: 3, decompressed: 1}},
		{"a limit", plain, "hex deep limit=2", counts{record: 2}},
		{"a limit of 0", plain, "hex deep limit=0", counts{record: 0}},
	}.run(t)
}

func TestHexExplainsDamageExceptZeros(t *testing.T) {
	const explained = "read as one batch"
	zeros := make(batchtest.Raw, 100)
	logCases{
		{"a torn batch", logOf(batchAt(0), tornAt(1)), "hex", counts{explained: 1}},
		{"zeros at the end", logOf(batchAt(0), zeros), "hex", counts{explained: 0}},
		{"zeros between batches", logOf(batchAt(0), zeros, batchAt(2)), "hex", counts{explained: 0}},
	}.run(t)
}

func TestHexShowsAtMostEightBytesOfAField(t *testing.T) {
	withValue := func(value string) []byte { return oneRecord(batchtest.Record{Value: []byte(value)}) }
	logCases{
		{"eight bytes", withValue("aaaaaaaa"), "hex deep", counts{" 6161616161616161 ": 1}},
		{"nine bytes", withValue("aaaaaaaaa"), "hex deep", counts{" 61616161616161.. ": 1}},
	}.run(t)
}

func TestHexLoadsABatchThatTheScanLeftInTheFile(t *testing.T) {
	large := oneRecord(batchtest.Record{Value: make([]byte, 3<<20)})
	dumpLog(t, large, "hex deep").expect(t, "a batch of 3 MiB", counts{"# valueLength": 1})
}
