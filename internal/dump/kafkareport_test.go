package dump

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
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
