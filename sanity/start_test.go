package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The model of a broker reads the logs again, so it is skipped if the check shows that recovery
// changes nothing.
func TestWhenStartupIsPredicted(t *testing.T) {
	const predicted, skipped = "-0: plan=true", "-0: plan=false"
	unknownMarker := batchtest.ControlBatch(0, zoo.At, batchtest.ControlRecord(77, make([]byte, 6))).WithProducer(9, 0, -1)
	expect(t, "an ordinary log", "*AA+A|A-", skipped, fully, logStartAt(7))
	expect(t, "an emptied plain batch", "**", skipped, fully, emptied(0))
	expect(t, "on request", "p", predicted, surveyed(checks.Survey{Plans: true}))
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
	expect(t, "unclean", "p", "clean=false recoveryPoint=1", cleanShutdown, flushed, surveyed(checks.Survey{Plans: true, Unclean: true}))
	expect(t, "no recovery point", "p", "clean=true recoveryPoint=0", cleanShutdown, flushed, surveyed(checks.Survey{NoRecoveryPoint: true}))
	expect(t, "a named partition", "p", "clean=false recoveryPoint=0", cleanShutdown, flushed, surveyed(checks.Survey{Plans: true, CrashAlone: true}), naming("."))
	expect(t, "its log dir", "p", "clean=true recoveryPoint=1", cleanShutdown, flushed, surveyed(checks.Survey{CrashAlone: true}))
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
	expect(t, "zeros that exceed the size of an index", "pp", "error |does not load", cleanShutdown, extended("0.index", make([]byte, 2048)), withConfig("log.index.size.max.bytes=1024"))
	expect(t, "a text file says itself what happens", "p", "the log directory goes offline", withFile("leader-epoch-checkpoint", []byte("x")))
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
	expect(t, "sanity-check", "p", undecodable, offsets, incomplete)
	expect(t, "only the checksums", "p", "!"+undecodable, offsets, incomplete, atDepth(Checksums))
	expect(t, "below the log start", "p", "!"+undecodable, offsets, incomplete, fully, logStartAt(1))
	expect(t, "in a stray", "p", "!"+undecodable, inDir("__consumer_offsets-0"+strayEnding), incomplete, fully)
	expect(t, "a running broker", "p", undecodable, offsets, incomplete, fully, running)
	expect(t, "a quick check of a running broker", "p", "!"+undecodable, offsets, incomplete, quickly, running)
	expect(t, "a quick check reads all checksums", "pppp|p", "batch-crc-mismatch", offsets, corrupted(1), quickly, cleanShutdown)

	// A group is deleted before its target assignment.
	early := func(s *scene) {
		epoch := []byte{0, 0, 0, 0, 0, 1, 0}
		record(0, "\x00\x03\x00\x01g", epoch)(s)
		record(1, "\x00\x06\x00\x01g", epoch)(s)
		record(2, "\x00\x03\x00\x01g", nil)(s)
	}
	expect(t, "an early tombstone", "ppp", fails+"|!"+undecodable, offsets, early, fully, extended("0.index", []byte{1}), extended("0.log", []byte{1}))
	expect(t, "in a quick check", "ppp", fails, offsets, early, quickly)
	expect(t, "sanity-check takes each record alone", "ppp", "!"+fails, offsets, early)
	expect(t, "a single log may lack the other records", "ppp", "!"+fails, offsets, early, fully, naming("0.log"))
	expect(t, "so may the newest segments", "ppp", "!"+fails, offsets, early, fully, func(s *scene) { s.options.Filter.Newest = 1 })
	expect(t, "a running broker may be compacting them", "ppp", "!"+fails, offsets, early, fully, running)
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

func TestACutLogMakesStartupTakeAWrongEnd(t *testing.T) {
	const wrongEnd = "assumes that the log ends at offset 0 instead of 1"
	cut := shortened("0.log", 100) // inside the second batch
	expect(t, "after a clean shutdown", "ppp", wrongEnd, cut, cleanShutdown)
	expect(t, "no broker loads a stray", "ppp", "!assumes", cut, cleanShutdown, stray, fully)
	expect(t, "a recovery finds the end", "ppp", "!assumes", corrupted(0))
	expect(t, "a failed load finds none", "ppp", "!assumes", cut, cleanShutdown, withFile("leader-epoch-checkpoint", []byte("x")))
}

// The log ends at offset 5.
func TestWhichDamageIsBlamedForAWrongEnd(t *testing.T) {
	newest := &segmentCheck{nextBase: -1}
	for _, c := range []struct {
		name         string
		taken        int64
		segment      *segmentCheck
		severity     finding.Severity
		harmsOfIndex []finding.Harm
		want         bool
	}{
		{"an error in the newest log", 4, newest, finding.Error, nil, true},
		{"the end is right", 5, newest, finding.Error, nil, false},
		{"the .index is to blame", 4, newest, finding.Error, []finding.Harm{finding.WrongLogEnd}, false},
		{"a warning", 4, newest, finding.Warning, nil, false},
		{"an older log", 4, &segmentCheck{nextBase: 3}, finding.Error, nil, false},
		{"a log that is recovered", 4, &segmentCheck{nextBase: -1, isRecoveredForIndex: true}, finding.Error, nil, false},
	} {
		p := checkSetup{}.newCheck()
		p.endOffset = 5
		p.report.add(finding.Finding{Detail: finding.Detail{Harms: c.harmsOfIndex}})
		damage := p.report.add(finding.Finding{Severity: c.severity})
		p.truncations = []truncation{{finding: damage, segment: c.segment}}
		p.blameLogForWrongEnd(c.taken)
		if got := damage.Does(finding.WrongLogEnd); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestWhichErrorCausesAFailedLoad(t *testing.T) {
	failure := &startup.Failure{File: "0.log", Position: 100}
	garbageAt := func(position int64) *finding.Finding {
		return &finding.Finding{Code: finding.LogGarbage, Severity: finding.Error, File: "0.log", Position: position}
	}
	first, earlier, exact, later := garbageAt(0), garbageAt(50), garbageAt(100), garbageAt(150)
	loss := &finding.Finding{Code: finding.RecordsMissing, Severity: finding.Error, File: "0.log", Position: 200}
	inOtherLog := &finding.Finding{Code: finding.LogGarbage, Severity: finding.Error, File: "5.log", Position: 100}
	for _, c := range []struct {
		name     string
		findings []*finding.Finding
		want     *finding.Finding
	}{
		{"none in another file", []*finding.Finding{inOtherLog}, nil},
		{"the one at the failure", []*finding.Finding{earlier, exact}, exact},
		{"the last one before it", []*finding.Finding{earlier, first, later}, earlier},
		{"the first of two at one position", []*finding.Finding{exact, garbageAt(100)}, exact},
		{"damage rather than the loss", []*finding.Finding{loss, earlier}, earlier},
	} {
		if got := causeOfFailure(c.findings, failure); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}
