package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The model of a broker reads the logs again, so it is skipped if the check shows that recovery
// changes nothing.
func TestWhenStartupIsPredicted(t *testing.T) {
	const predicted, skipped = "-0: plan=true", "-0: plan=false"
	unknownMarker := batchtest.ControlBatch(0, zoo.At, batchtest.ControlRecord(77, make([]byte, 6))).WithProducer(9, 0, -1)
	expect(t, "an ordinary log", "*AA+A|A-", skipped, fully, logStartAt(7))
	expect(t, "an emptied plain batch", "**", skipped, fully, emptied(0))
	expect(t, "on request", "p", predicted, surveyed(Survey{Plans: true}))
	expect(t, "a clean shutdown", "p", predicted, fully, cleanShutdown)
	expect(t, "a quick check", "p", predicted, quickly)
	expect(t, "a warning", "p", predicted, fully, lacking("0.index"))
	expect(t, "a leftover", "p", predicted, fully, withFile("0.log.deleted", nil))
	expect(t, "an old format", "p", predicted, asV1, fully)
	expect(t, "an old release", "p", predicted, fully, readBy("3.7"))
	expect(t, "an emptied transaction", "A+*", predicted, fully, emptied(0))
	expect(t, "an unknown marker", "p*", predicted, fully, exchanged(0, unknownMarker))
	expect(t, "a snapshot with another transaction", "A+", predicted, fully, compactedTopic, snapshotWith(2, openSince(0)))
	expect(t, "unread segments", "p|p", predicted, fully, func(s *scene) { s.options.Filter.Newest = 1 })
	expect(t, "the metadata log", "", skipped, fully, metadataLog)
	expect(t, "with a wrong topic id", "", predicted, fully, inDir("__cluster_metadata-0"))
}

// A missing index makes a broker recover the segment, but the check has already read all of it.
func TestMissingIndexCostsNoSecondRead(t *testing.T) {
	for name, c := range map[string]struct {
		steps     []step
		predicted bool
	}{
		"after a crash":              {[]step{lacking("0.index")}, false},
		"a .timeindex after a crash": {[]step{lacking("0.timeindex")}, false},
		"in the newest segment":      {[]step{lacking("0.index", "2.index"), cleanShutdown}, false},
		"the newest one is trusted":  {[]step{lacking("0.index"), cleanShutdown}, true},
		"beside damage":              {[]step{lacking("2.index"), corrupted(0), cleanShutdown}, true},
	} {
		s, p := openPartition(t, "pp|pp", c.steps...)
		check := newChecker(s, Options{}).partition(t.Context(), p, asTarget).partition
		if predicted := check.prediction != nil; predicted != c.predicted || !check.report.hasProblems() {
			t.Errorf("%s: predicted=%v, findings %v", name, predicted, check.report.findings)
		}
	}
}

func TestAssumptionsOfAPrediction(t *testing.T) {
	flushed := recoveryPoint(1)
	expect(t, "none", "p", "clean=true recoveryPoint=1", cleanShutdown, flushed, fully, naming("."))
	expect(t, "unclean", "p", "clean=false recoveryPoint=1", cleanShutdown, flushed, surveyed(Survey{Plans: true, Unclean: true}))
	expect(t, "no recovery point", "p", "clean=true recoveryPoint=0", cleanShutdown, flushed, surveyed(Survey{NoRecoveryPoint: true}))
	expect(t, "a named partition", "p", "clean=false recoveryPoint=0", cleanShutdown, flushed, surveyed(Survey{Plans: true, CrashAlone: true}), naming("."))
	expect(t, "its log dir", "p", "clean=true recoveryPoint=1", cleanShutdown, flushed, surveyed(Survey{CrashAlone: true}))
}

func TestFailedLoad(t *testing.T) {
	const fails = "error load-fails"
	expect(t, "a plain batch in a transaction", "A*", fails+"|does not start")
	expect(t, "in a quick check", "A*", fails, quickly)
	expect(t, "in a stray", "A*", "!"+fails+"|plan=true", stray, fully)
	expect(t, "beside a running broker", "A*", "!"+fails, running)
	expect(t, "a warning elsewhere stays one", "A*", fails+"|warning epoch-unknown", leaderEpochs(5))
	expect(t, "a warning at that batch becomes the error", "A*", "error sequence-gap|!"+fails, sequence(1, 5), plainTopic)
	expect(t, "a note at that batch stays one", "A*", "info sequence-gap|"+fails, sequence(1, 5))
	expect(t, "zeros after a clean shutdown", "p", "error log-zero-tail|CorruptRecordException", cleanShutdown, extended("0.log", make([]byte, 70)))
	expect(t, "the index points into a batch", "pp", "position 15 of the log → the partition does not load", cleanShutdown, withFile("0.index", []byte{0, 0, 0, 1, 0, 0, 0, 15}))
}

func TestQuickCheckReportsWhatRecoveryDeletes(t *testing.T) {
	expect(t, "damage", "pppp", "batch-crc-mismatch|truncates the log here", quickly, corrupted(0))
	expect(t, "damage at the end of a rolled segment", "pp|p", "batch-crc-mismatch", quickly, corrupted(1), cleanShutdown)
}

func TestCoordinatorLoad(t *testing.T) {
	offsets := inDir("__consumer_offsets-0")
	record := func(offset int64, key string, value []byte) step {
		return exchanged(offset, batchtest.NewBatch(offset, zoo.At+offset, batchtest.Record{Key: []byte(key), Value: value}))
	}
	const undecodable, fails = "record-undecodable", "coordinator-fails"
	incomplete := record(0, "\x00\x01\x00\x09g", nil)
	expect(t, "an incomplete key", "p", undecodable+"|!record-malformed", offsets, incomplete, quickly)
	expect(t, "two of them", "pp", undecodable+" 0.log [0-1] ×2", offsets, incomplete, record(1, "\x00\x01\x00\x09h", nil), fully)
	expect(t, "sanity-check doesn't decode keys", "p", "!"+undecodable, offsets, incomplete)
	expect(t, "below the log start", "p", "!"+undecodable, offsets, incomplete, fully, logStartAt(1))
	expect(t, "in a stray", "p", "!"+undecodable, inDir("__consumer_offsets-0"+strayEnding), incomplete, fully)
	expect(t, "a running broker", "p", "!"+undecodable, offsets, incomplete, fully, running)
	expect(t, "a quick check reads all checksums", "pppp|p", "batch-crc-mismatch", offsets, corrupted(1), quickly, cleanShutdown)

	// A group is deleted before its target assignment.
	early := func(s *scene) {
		epoch := []byte{0, 0, 0, 0, 0, 1, 0}
		record(0, "\x00\x03\x00\x01g", epoch)(s)
		record(1, "\x00\x06\x00\x01g", epoch)(s)
		record(2, "\x00\x03\x00\x01g", nil)(s)
	}
	expect(t, "an early tombstone", "ppp", fails+"|!"+undecodable, offsets, early, fully, extended("0.index", []byte{1}), extended("0.log", []byte{1}))
	expect(t, "Kafka 3.9 accepts it", "ppp", "!"+fails, offsets, early, fully, readBy("3.9"))
	expect(t, "it is below the log start", "ppp", "!"+fails, offsets, early, fully, logStartAt(3))
	expect(t, "damage may explain it", "pppp", "mayNotLoad=true|!"+fails, offsets, early, corrupted(3), fully)
}

// Beside a running broker, a prediction with an alarm must be confirmed by a second look.
func TestPredictionsThatRaiseAnAlarm(t *testing.T) {
	for name, change := range map[string]func(*startup.Prediction){
		"a failed load":         func(p *startup.Prediction) { p.Loads = false },
		"lost records":          func(p *startup.Prediction) { p.Lost.Records = 1 },
		"records after the end": func(p *startup.Prediction) { p.PastEnd.Records, p.PastEnd.Bytes = 1, 70 },
	} {
		p := partitionCheck{prediction: &startup.Prediction{Loads: true}}
		if p.predictionShowsProblems() {
			t.Fatal("an intact log raises an alarm")
		}
		if change(p.prediction); !p.predictionShowsProblems() {
			t.Errorf("%s raises none", name)
		}
	}
}

func TestAFullCheckDecodesALargeCoordinatorLog(t *testing.T) {
	large := batchtest.NewBatch(0, zoo.At, batchtest.Record{Key: []byte("\x00\x01\x00\x09g"), Value: make([]byte, topiclog.QuickLimit)})
	expect(t, "an incomplete key", "p", "record-undecodable", inDir("__consumer_offsets-0"), exchanged(0, large), fully)
}
