package dump

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Scripts search the output of Kafka's tool for these words.
const (
	invalidBytes   = "invalid bytes"
	nonConsecutive = "Non-consecutive offsets"
	mismatches     = "Mismatches in"
)

// tornAt returns the first half of a batch.
func tornAt(offset int64) batchtest.Raw { return batchAt(offset).Encode()[:batchBytes/2] }

func TestKafkasWordsAppearOnlyInKafkasFormat(t *testing.T) {
	torn := logOf(batchAt(0), tornAt(1))
	logCases{
		{"text", torn, "", counts{invalidBytes: 1}},
		{"JSON", torn, "json", counts{invalidBytes: 0}},
		{"only damage", torn, "only-damaged", counts{invalidBytes: 0, "Dumping": 0}},
		{"a search", torn, "key=k", counts{invalidBytes: 0}},
	}.run(t)
}

func TestKafkasWordsDescribeTheFirstDamage(t *testing.T) {
	zeros := make(batchtest.Raw, 100)
	stopsAtZeros := counts{"CorruptRecordException": 1, invalidBytes: 0}
	logCases{
		{"zeros at the start", logOf(zeros, batchAt(1)), "", stopsAtZeros},
		{"zeros before a torn end", logOf(batchAt(0), zeros, batchAt(2), batchAt(3), tornAt(4)), "", stopsAtZeros},
		{"zeros before a gap", logOf(batchAt(0), zeros, batchAt(2), batchAt(3), batchAt(6)), "deep", stopsAtZeros},
		{"a gap before a torn end", logOf(batchAt(0), batchAt(4), batchAt(5), tornAt(6)), "deep", counts{nonConsecutive: 1, invalidBytes: 1}},
		{"a repeated batch before a torn end", logOf(batchAt(0), batchAt(0), batchAt(1), batchAt(2), tornAt(3)), "deep", counts{nonConsecutive: 1}},
		{"a wrong checksum before a torn end", logOf(withWrongChecksum(batchAt(0)), batchAt(1), tornAt(2)), "", counts{"isvalid: false": 1}},
	}.run(t)
}

func TestGapIsListedOnlyInADeepDumpOfEverything(t *testing.T) {
	gap := logOf(batchAt(0), batchAt(4))
	logCases{
		{"all records", gap, "deep", counts{nonConsecutive: 1}},
		{"only batches", gap, "", counts{nonConsecutive: 0}},
		{"a range", gap, "deep to=9", counts{nonConsecutive: 0}},
		{"a format in which no header shows compaction", logOf(batchtest.V1(0, 1000, nil, nil), batchtest.V1(4, 1000, nil, nil)), "deep", counts{nonConsecutive: 0}},
	}.run(t)
}

func TestDamageInALeftoverIsAnErrorOnlyIfItIsNamed(t *testing.T) {
	damaged := logOf(withWrongChecksum(batchAt(4)))
	for _, c := range []struct {
		file, named string
		content     []byte
		want        int64
	}{
		{"4.log", ".", damaged, 1},
		{"4.log.swap", ".", damaged, 1},
		{"4.log.cleaned", ".", damaged, 0},
		{"4.log.cleaned", "4.log.cleaned", damaged, 1},
		{"4.index", ".", offsetEntries(-1, 1), 1},
		{"4.index.deleted", ".", offsetEntries(-1, 1), 0},
	} {
		dir := sample(t, changes{c.file: c.content})
		rows := dumpIn(t, dir, c.named, "").summaries
		i := slices.IndexFunc(rows, func(s Summary) bool { return s.File == fileIn(dir, c.file) })
		if got := rows[i].Findings; got != c.want {
			t.Errorf("%s in a dump of %s: %d errors", c.file, c.named, got)
		}
	}
}

func TestBatchThatABrokerIsWritingIsNoError(t *testing.T) {
	dir := sample(t, changes{cleanShutdown: nil, "8.log": logOf(batchAt(8), tornAt(9))})
	locktest.Hold(t, filepath.Dir(dir))
	dumpIn(t, dir, "8.log", "").expect(t, "text", counts{"log-torn-tail": 0, invalidBytes: 1})
	dumpIn(t, dir, "8.log", "json").expect(t, "JSON", counts{`"severity":"info"`: 1})
}
