package dump

import (
	"errors"
	"io"
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/dump/kafkatool"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestKafkasReportBeginsAtTheFirstRealDamage(t *testing.T) {
	at := func(code finding.Code, severity finding.Severity, position int64) finding.Finding {
		return finding.Finding{Code: code, Severity: severity, Position: position}
	}
	later := at(finding.LogGarbage, finding.Error, 500)
	for _, c := range []struct {
		name  string
		first finding.Finding
		want  int64
	}{
		{"damage at the start", at(finding.LogGarbage, finding.Error, 0), 0},
		{"a batch that is being written", at(finding.LogTornTail, finding.Info, 70), 70},
		{"a warning", at(finding.LogGarbage, finding.Warning, 70), 500},
		{"a read error", at(finding.IOError, finding.Error, 70), 500},
	} {
		d := logDamage{firstReported: -1}
		d.reported(&c.first)
		d.reported(&later)
		if d.firstReported != c.want {
			t.Errorf("%s: it begins at %d, want %d", c.name, d.firstReported, c.want)
		}
	}
}

func TestKafkasWordsGetANoteIfTheyCallIntactBatchesInvalid(t *testing.T) {
	const warning = "Don't truncate"
	tooLong := batchAt(1)
	tooLong.Length = new(int32(5000))
	logCases{
		{"an intact batch follows", logOf(batchAt(0), tooLong, batchAt(2)), "", counts{invalidBytes: 1, warning: 1}},
		{"the damage is at the end", logOf(batchAt(0), tornAt(1)), "", counts{invalidBytes: 1, warning: 0}},
		{"the log has only damage", logOf(tornAt(0)), "", counts{invalidBytes: 1, warning: 0}},
	}.run(t)
}

func TestACompactedBatchExplainsGaps(t *testing.T) {
	compacted := batchAt(0)
	compacted.LastOffsetDelta = 1
	dumpLog(t, logOf(compacted, batchAt(4)), "deep").expect(t, "the first batch is compacted", counts{nonConsecutive: 0})
}

func TestKafkasWordsAboutAnIndexAreOnlyIntroducedIfThereAreAny(t *testing.T) {
	const introduction = "note: " + sameDamage
	sampleCases{
		{"a wrong entry", changes{"4.index": offsetEntries(1, 2)}, "4.index", "", counts{mismatches: 1, introduction: 1}},
		{"a fault that Kafka's tool misses", changes{"0.txnindex": {}}, "0.txnindex", "", counts{"txnindex-entry-missing": 1, introduction: 0}},
	}.run(t)
}

func TestAnIndexOfADamagedLogGetsKafkasWordsUnlessOnlyDamageIsWanted(t *testing.T) {
	damaged := changes{"4.log": logOf(batchAt(4), make(batchtest.Raw, batchBytes), batchAt(6), batchAt(7))}
	sampleCases{
		{"text", damaged, "4.index", "", counts{damagedLog: 1}},
		{"only damage", damaged, "4.index", "only-damaged", counts{damagedLog: 0}},
	}.run(t)
}

func TestZerosInTheIndexOfAClosedSegmentAreReported(t *testing.T) {
	zeros := func(changed changes) changes {
		changed["4.log"] = logOf(batchAt(4))
		changed["4.index"] = make([]byte, 16)
		changed["4.timeindex"] = timeEntry(40, 0)
		return changed
	}
	sampleCases{
		{"after a clean shutdown", zeros(changes{}), "4.index", "", counts{"index-preallocated": 1}},
		{"after a crash", zeros(changes{cleanShutdown: nil}), "4.index", "", counts{"index-preallocated": 0}},
	}.run(t)
}

func TestKafkasWordsDoNotRepeatAnInvalidBatchThatWasPrinted(t *testing.T) {
	log := logOf(batchAt(0), withWrongChecksum(batchAt(1)), batchAt(2))
	const invalid = "isvalid: false"
	dumpLog(t, log, "").expect(t, "the batch is printed", counts{invalid: 1})

	dir := t.TempDir()
	must(t, os.WriteFile(fileIn(dir, "0.log"), log, 0o600))
	o := optionsOf(t, "")
	o.SkipDamaged = true
	dumpOf(t, o, nil, fileIn(dir, "0.log")).expect(t, "the batch is skipped", counts{invalid: 1})
}

func TestOnlyZerosAreUntrimmed(t *testing.T) {
	p := storetest.Open(t, sample(t, nil)).Targets()[0].Partition
	if isUntrimmed(&finding.Finding{Code: finding.IndexSparse}, p, &p.Segments[0]) {
		t.Error("a sparse index of a rolled segment is called untrimmed")
	}
}

func TestAReadErrorInKafkasReportFailsTheDumpOfAStoppedBroker(t *testing.T) {
	log := storetest.Open(t, sample(t, nil)).Targets()[0].Partition.Segments[0].Log
	r := run{ctx: t.Context()}
	if err := r.writeReport(kafkatool.Report{}, log, io.ErrUnexpectedEOF); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("the error is %v", err)
	}
}
