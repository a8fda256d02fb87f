package sanity

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// In these scenes, every batch has one offset, and every batch of a segment but the first has an entry in both indexes.

// expectHarms checks the kinds of harm that the findings name for each index, as in "0.index: fetches-fail". The broker
// was shut down cleanly unless a step says otherwise.
func expectHarms(t *testing.T, name, drawing, want string, steps ...step) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Helper()
		s := newScene(t, drawing, append([]step{cleanShutdown}, steps...)...)
		var lines []string
		_, err := In(s.open()).Check(t.Context(), s.options, func(f *finding.Finding) error {
			if f.Severity == finding.Info || f.Code.Area() != finding.AreaIndex {
				return nil
			}
			line := fmt.Sprintf("%s: %s", baseName(f.File)[19:], strings.Trim(fmt.Sprint(f.Detail.Harms), "[]"))
			if len(lines) == 0 || lines[len(lines)-1] != line {
				lines = append(lines, line)
			}
			if f.Broker == "" {
				t.Errorf("%s has no effect", f)
			}
			return nil
		})
		if got := strings.Join(lines, "; "); err != nil || got != want {
			t.Errorf("got %q (%v), want %q", got, err, want)
		}
	})
}

// patched overwrites four bytes of a file.
func patched(name string, at int, value int32) step {
	return func(s *scene) { binary.BigEndian.PutUint32(s.files[fullName(name)][at:], uint32(value)) }
}

func shortened(name string, size int) step {
	return func(s *scene) { s.files[fullName(name)] = s.files[fullName(name)][:size] }
}

// abortEntries replaces a .txnindex. Each entry has the first, the last and the last stable offset, and the producer of
// the existing first entry.
func abortEntries(name string, entries ...[3]int64) step {
	return func(s *scene) {
		producer := int64(binary.BigEndian.Uint64(s.files[fullName(name)][2:]))
		var data []byte
		for _, e := range entries {
			data = batchtest.AppendTxnIndex(data, batchtest.AbortedTxn{ProducerID: producer, FirstOffset: e[0], LastOffset: e[1], LastStableOffset: e[2]})
		}
		s.files[fullName(name)] = data
	}
}

var (
	crashed = lacking(".kafka_cleanshutdown")
	// inCopy makes the partition a directory outside any log dir.
	inCopy = func(s *scene) {
		lacking("../")(s)
		naming(".")(s)
	}
)

const (
	// insideBatch is a position at which the broker reads a length that is too small, and pastLog one after any log.
	insideBatch, pastLog = 15, 1 << 20
	// These are places in the first entry of an .index.
	entryOffset, entryPosition = 0, 4
)

func TestStartupComesBeforeAnyLookup(t *testing.T) {
	lastPastLog := patched("0.index", 8+entryPosition, pastLog)
	expectHarms(t, "the last entry finds nothing", "ppp", "0.index: wrong-log-end", lastPastLog)
	expectHarms(t, "an earlier one", "ppp", "0.index: consumers-hang wrong-time-lookups", patched("0.index", entryPosition, pastLog))
	expectHarms(t, "in a rolled segment", "ppp|p", "0.index: records-skipped wrong-time-lookups", lastPastLog)
	expectHarms(t, "in a copy, both are possible", "ppp", "0.index: wrong-log-end consumers-hang wrong-time-lookups", lastPastLog, inCopy)
	expectHarms(t, "after a crash", "ppp", "0.index: recovery-at-startup", lastPastLog, crashed)
	expectHarms(t, "flushed before a crash", "ppp|p", "0.index: records-skipped wrong-time-lookups", lastPastLog, crashed, recoveryPoint(3))
	expectHarms(t, "the last entry throws", "ppp", "0.index: startup-fails", patched("0.index", 8+entryPosition, insideBatch))
	expectHarms(t, "the entry of an open transaction throws", "pAp|p", "0.index: startup-fails", patched("0.index", entryPosition, insideBatch))
	expectHarms(t, "the same without a transaction", "ppp|p", "0.index: fetches-fail wrong-time-lookups", patched("0.index", entryPosition, insideBatch))
	expectHarms(t, "more zeros than fit", "ppp", "0.index: startup-fails", extended("0.index", make([]byte, 11<<20)))
	throwsAtTransaction := patched("0.index", entryPosition, insideBatch)
	expectHarms(t, "only that .index is named", "pAp|p", "0.index: startup-fails", throwsAtTransaction, naming("0.index"))
	expectHarms(t, "no broker searches the end of a stray", "ppp", "0.index: consumers-hang wrong-time-lookups", lastPastLog, stray)
	expect(t, "nor that of a remote segment", "ppp", "error index-|!the broker assumes", lastPastLog, uploaded)
	zeroTail := extended("0.log", make([]byte, 70))
	expectHarms(t, "the log fails by itself", "ppp", "0.index: ", zeroTail, extended("0.index", []byte{1}))
	expectHarms(t, "the same with a faulty .timeindex", "ppp", "0.timeindex: ", zeroTail, extended("0.timeindex", []byte{1}))

	expect(t, "without a log", "ppp", "without the log, kafsck can't tell", patched("0.index", 8+entryOffset, 1), lacking("0.log"), naming("0.index"))
	expect(t, "the log end is named", "ppp", "ends at offset 0 instead of 3|reuses their offsets", cleanShutdown, lastPastLog)
	expect(t, "below the log start", "ppp", "deletes all segments", cleanShutdown, lastPastLog, logStartAt(1))
	expect(t, "another file fails first", "ppp", "ends at offset 0 instead of 3", cleanShutdown, lastPastLog, withFile("leader-epoch-checkpoint", []byte("x")))
	expect(t, "the end of a damaged log is unknown", "pppp", "0.index|!the broker assumes", cleanShutdown, corrupted(0), patched("0.index", 16+entryPosition, pastLog), naming("0.index"))
}

func TestStartupDecidesForAllIndexesOfASegment(t *testing.T) {
	cutTimes := shortened("1.timeindex", 12)
	expectHarms(t, "by itself", "p|A-p", "1.timeindex: early-retention wrong-time-lookups", cutTimes)
	expectHarms(t, "without an .index", "p|A-p", "1.index: recovery-at-startup; 1.timeindex: recovery-at-startup", cutTimes, lacking("1.index"))
	expectHarms(t, "an abort below the segment", "p|A-p", "1.timeindex: recovery-at-startup; 1.txnindex: recovery-at-startup",
		cutTimes, abortEntries("1.txnindex", [3]int64{0, 0, 0}))
	expectHarms(t, "an unknown version", "p|A-p", "1.timeindex: startup-fails; 1.txnindex: startup-fails", cutTimes, patched("1.txnindex", 0, -1))
	expectHarms(t, "an .index that wasn't named", "p|ppp", "1.timeindex: startup-fails", cutTimes, patched("1.index", 8+entryPosition, insideBatch), naming("1.timeindex"))
	expectHarms(t, "the cause wasn't named", "p|A-p", "1.timeindex: startup-fails", cutTimes, patched("1.txnindex", 0, -1), naming("1.timeindex"))
	expectHarms(t, "a missing .timeindex", "ppp", "0.timeindex: early-retention wrong-time-lookups", lacking("0.timeindex"))
	expect(t, "a stray isn't loaded", "p|A-p", "txnindex-version|!does not load", cleanShutdown, patched("1.txnindex", 0, -1), stray)
	expect(t, "a quick check finds neither index", "p|p", "because the .index is missing", cleanShutdown, quickly, lacking("0.index", "0.timeindex"))
}

func TestTheLastTimeDecidesWhateverTheFault(t *testing.T) {
	const misdated = "0.timeindex: early-retention wrong-time-lookups"
	for size := range 24 {
		expectHarms(t, fmt.Sprint("cut to ", size), "ppp|p", misdated, shortened("0.timeindex", size))
	}
	expectHarms(t, "further bytes", "ppp|p", "0.timeindex: ", extended("0.timeindex", []byte{1, 1}))
	expectHarms(t, "a running broker", "ppp", "0.timeindex: ", shortened("0.timeindex", 13), crashed, running)
	future := patched("0.timeindex", 12, 1000) // the upper half of the last timestamp
	expectHarms(t, "too late", "ppp|p", "0.timeindex: wrong-time-lookups late-retention", future)
}

func TestRecordsBelowTheLogStartSufferNoHarm(t *testing.T) {
	expectHarms(t, "below", "pppp|p", "0.index: ", patched("0.index", entryPosition, pastLog), logStartAt(2))
	expect(t, "across", "pppp|p", "lookups of offsets 2 to 3 ", cleanShutdown, shortened("0.index", 8), patched("0.index", entryPosition, pastLog), logStartAt(2))
}

func TestAWrongIndexMisleadsReadCommittedConsumers(t *testing.T) {
	// The last entry has offset 0 instead of 3, and no lookup ends there. But it bounds the fetches that end before it.
	lowBound := patched("0.index", 16+entryOffset, 0)
	expectHarms(t, "an aborted transaction", "pA-p|p", "0.index: aborted-visible", lowBound)
	expectHarms(t, "a committed one", "pA+p|p", "0.index: ", lowBound)
	expectHarms(t, "aborted in a later segment", "pApp|-", "0.index: aborted-visible", lowBound)
	// The fetch of offset 1 begins at offset 2, so it has the entry, but not the marker that ends its effect.
	skipsMarker := func(s *scene) { index := s.files[fullName("0.index")]; copy(index[4:8], index[12:16]) }
	expectHarms(t, "a skipped marker", "A-A+|p", "0.index: committed-hidden records-skipped wrong-time-lookups", skipsMarker)
}

func TestAWrongEntryHidesThoseOfLaterSegments(t *testing.T) {
	// Producer 2 has its only batch in the first segment, and its entry in the third. A fetch stops reading in the second.
	expectHarms(t, "it is aborted", "A'|A-|-'", "1.txnindex: aborted-visible", abortEntries("1.txnindex", [3]int64{1, 2, 1}))
	expectHarms(t, "it is committed", "A'|A-|+'", "1.txnindex: ", abortEntries("1.txnindex", [3]int64{1, 2, 1}))
}

func TestTheHarmOfATxnIndexDependsOnTheTransactions(t *testing.T) {
	for _, c := range []struct {
		name, drawing, want string
		entries             [][3]int64
	}{
		{"no entry", "A-", "aborted-visible", nil},
		{"it begins too late", "AA-", "aborted-visible", [][3]int64{{1, 2, 3}}},
		{"it begins at a commit", "A+A-", "committed-hidden", [][3]int64{{0, 3, 4}}},
		{"it begins at other records", "pA-", "", [][3]int64{{0, 2, 3}}},
		{"it begins before another abort", "A-A-", "aborted-visible", [][3]int64{{0, 1, 2}, {0, 3, 4}}},
		{"it ends after a commit", "A-A+", "committed-hidden", [][3]int64{{0, 3, 2}}},
		{"it ends after other records", "A-pp", "", [][3]int64{{0, 3, 2}}},
		{"a low last stable offset", "pA-", "", [][3]int64{{1, 2, 0}}},
		{"a high one before another entry", "A-A-", "aborted-visible", [][3]int64{{0, 1, 1 << 40}, {2, 3, 4}}},
		{"it is for the committed transaction", "A+A-p", "aborted-visible committed-hidden", [][3]int64{{0, 1, 2}}},
	} {
		expectHarms(t, c.name, c.drawing, "0.txnindex: "+c.want, abortEntries("0.txnindex", c.entries...))
	}
}

func TestWhyStartupRebuildsAnIndex(t *testing.T) {
	const afterCrash, always = "was not shut down cleanly", "recovers its metadata log at every startup"
	wrongEntry := patched("0.index", entryPosition, insideBatch)
	expect(t, "after a crash", "ppp", afterCrash+"|!"+always, wrongEntry)
	expect(t, "the metadata log", "ppp", always+"|!"+afterCrash, wrongEntry, metadataLog, cleanShutdown)
	expect(t, "a copy of it", "ppp", "error index-|!"+always, wrongEntry, metadataLog, inCopy)
	expect(t, "a .txnindex fails its check", "p|A-p", "CorruptIndexException", abortEntries("1.txnindex", [3]int64{0, 0, 0}), cleanShutdown)
	expect(t, "a note isn't a fault", "ppp", "info index-preallocated|!"+afterCrash, extended("0.index", make([]byte, 8)))
	expect(t, "a missing .index keeps the text for all releases", "ppp", "Kafka before 2.3 may use an empty index", lacking("0.index"), cleanShutdown)
}

func TestWhetherAFailedLoadDependsOnTheShutdown(t *testing.T) {
	const ifClean = "after a clean shutdown, the partition does not load"
	lastThrows := patched("0.index", 8+entryPosition, insideBatch)
	cutTimes := shortened("0.timeindex", 13)
	expect(t, "that of a copy is unknown", "ppp", ifClean, lastThrows, inCopy)
	expect(t, "it is known to be clean", "ppp", "because of the segment's .index|!"+ifClean, lastThrows, cutTimes, cleanShutdown)
	expect(t, "the .index itself is the cause", "ppp", startup.DoesNotLoad+"|!because of", lastThrows, cleanShutdown)
	expect(t, "a .txnindex is always read", "A-p", "because of the segment's .txnindex|!"+ifClean, patched("0.txnindex", 0, -1), cutTimes, inCopy)
}

func TestOnlyTheNewestSegmentOfAStrayIsLeftOpen(t *testing.T) {
	p := checkSetup{known: situation.Facts{Suffix: logdir.Stray}}.newCheck()
	for nextBase, want := range map[int64]indexcheck.Use{-1: indexcheck.Copied, 5: indexcheck.Trusted} {
		x := faultyIndexes{segmentCheck: &segmentCheck{partition: p, nextBase: nextBase}}
		if got := x.use(); got != want {
			t.Errorf("before the segment %d, the use is %v, want %v", nextBase, got, want)
		}
	}
}

func TestStartupDoesNotAffectARunningBroker(t *testing.T) {
	live := newLockedLogDir(t)
	wrongEntry := patched("0.index", entryPosition, insideBatch)
	failsItsCheck := abortEntries("1.txnindex", [3]int64{0, 0, 0}, [3]int64{2, 3, 4})
	live.expect("the entry of an open transaction", "pAp|p", "error index-|!does not load", idles, wrongEntry, recoveryPoint(3))
	live.expect("the metadata log", "ppp", "error index-|!every startup", idles, wrongEntry, metadataLog)
	live.expect("a .txnindex that fails its check", "p|pA-|p", "txnindex-mismatch|!next startup", idles, failsItsCheck)
	live.expect("damage beside that file", "p|pA-|p", "delete 3 intact batches", idles, corrupted(1), failsItsCheck)
}

func TestNothingExpiresInATopicThatIsOnlyCompacted(t *testing.T) {
	faults := map[string]step{
		"missing":         lacking("0.timeindex"),
		"empty":           shortened("0.timeindex", 0),
		"ends in zeros":   extended("0.timeindex", make([]byte, 24)),
		"too late a time": patched("0.timeindex", 0, 1<<20),
	}
	onlyCompacted := withMetadata(21, cluster.UUID{1, 2, 3}, cluster.TopicConfigRecord("small", "cleanup.policy", "compact"))
	for name, fault := range faults {
		expect(t, name+" with retention", "p|p", "retention", cleanShutdown, fault)
		expect(t, name+" with an unknown override", "p|p", "retention", cleanShutdown, fault, withConfig("log.cleanup.policy=compact"))
		expect(t, name+" with the flag", "p|p", "retention", cleanShutdown, fault, compactedTopic)
		expect(t, name+" with compaction", "p|p", "lookups|!retention", cleanShutdown, fault, onlyCompacted)
		expect(t, name+" in an internal topic", "p|p", "lookups|!retention", inDir("__transaction_state-0"), cleanShutdown, fault, atDepth(Checksums))
	}
}
