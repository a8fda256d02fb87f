package sanity

import (
	"bytes"
	"io/fs"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestMissingIndexes(t *testing.T) {
	noTimes, unused := lacking("0.timeindex"), withFile("0.index", make([]byte, 80))
	expect(t, "the .index", "p", "warning index-missing|!timeindex-missing", lacking("0.index"))
	expect(t, "a rolled .timeindex", "p|p", "error timeindex-missing|! index-missing", noTimes, unused)
	expect(t, "no intact batch", "p", "!index-missing", corrupted(0), lacking("index"))
	expect(t, "timestamp 0", "p", "timeindex-missing", exchanged(0, batchtest.NewBatch(0, 0, batchtest.Record{})), noTimes)
	expect(t, "from before time indexes", "p", "!timeindex-missing", asV1, noTimes)
	expect(t, "other v1 segments have one", "p|p", "warning timeindex-missing", asV1, noTimes)
	expect(t, "v2 before v1", "pp", "timeindex-missing", v1At(1), noTimes)
	expect(t, "a new segment", "p", "info timeindex-missing", noTimes, unused)
	expect(t, "entries after that of the first batch", "pp", "warning timeindex-missing", noTimes, withFile("0.index", append(make([]byte, 15), 1)))
	expect(t, "one entry before the zeros", "pp", "warning timeindex-missing", noTimes, extended("0.index", make([]byte, 80)))
	expect(t, "a closed one", "p", "error timeindex-missing", noTimes, unused, cleanShutdown)
	expect(t, "only the log is named", "A-", noAlarm, onlyTheLog)
	expect(t, "startup indexes a swap file", "p", "!index-missing", lacking("index"), renamed("0.log", "0.log.swap"))
	expect(t, "a directory has its name", "p|p", "error file-name|!index-missing 0|index-missing 1", lacking(".index"), withFile("0.index/x", nil))
}

func TestSparseIndex(t *testing.T) {
	long := func(s *scene) {
		for offset := range int64(19) {
			s.batches[offset] = batchtest.NewBatch(offset, zoo.At, batchtest.Record{Value: make([]byte, 5000)})
		}
		s.rebuild()
	}
	empty := withFile("0.index", nil)
	expect(t, "empty", "", "index-sparse", long, empty)
	expect(t, "a large interval", "", "!index-sparse", long, empty, withConfig("log.index.interval.bytes=100000"))
	expect(t, "a wrong entry", "", "!index-sparse", long, withFile("0.index", bytes.Repeat([]byte{0xee}, 8)))
	expect(t, "a damaged log", "", "!index-sparse", long, corrupted(1), empty)
	expect(t, "a short distance", strings.Repeat("p", 200), "!index-sparse", empty)
}

func TestLastTimeByState(t *testing.T) {
	const code = " timeindex-last-entry-missing"
	empty := withFile("0.timeindex", nil)
	expect(t, "a crash", "p", "info"+code, empty)
	expect(t, "a clean shutdown", "p", "error"+code, empty, cleanShutdown)
	expect(t, "a stray is never closed", "p", "info"+code, empty, cleanShutdown, stray)
	expect(t, "nor is the metadata log", "p", "info"+code, empty, cleanShutdown, metadataLog)
	expect(t, "a running broker recovers nothing", "p|p", "error"+code, empty, recoveryPoint(0), running)
	expect(t, "a damaged log", "pp", "!"+code, corrupted(1), empty)
}

func TestLoneIndex(t *testing.T) {
	index := naming("0.index")
	expect(t, "intact", "pp", noAlarm, index)
	expect(t, "wrong", "pp", "index-size", index, extended("0.index", []byte{1}))
	expect(t, "a damaged log", "pp", "!crc|healthy=false", index, corrupted(1))
	expect(t, "no log", "pp", "file-orphan|from offset 0|index-size", index, lacking(".log"), extended("0.index", []byte{1}))
	expect(t, "it is being deleted", "pp", "!file-orphan", naming("0.index.deleted"), lacking(".log"), renamed("0.index", "0.index.deleted"))
	expect(t, "an unreadable log", "pp", "io-error 0.log", index, unopenable("0.log", fs.ErrPermission))
	expect(t, "unreadable, without a log", "pp", "io-error 0.index", index, lacking(".log"), unopenable("0.index", fs.ErrPermission))
}

func TestIndexesAtLoadBefore23(t *testing.T) {
	old, zeros, odd := readBy("1.1"), extended("0.index", make([]byte, 8)), extended("0.index", []byte{1})
	expect(t, "zeros after a clean shutdown", "pp", "warning index-preallocated", old, zeros, cleanShutdown)
	expect(t, "zeros in a rolled segment", "pp|p", "warning index-preallocated", old, zeros)
	expect(t, "zeros after a crash", "pp", "info index-preallocated", old, zeros)
	expect(t, "zeros in a stray", "pp|p", "info index-preallocated", old, zeros, stray)
	expect(t, "zeros in another index", "pp|p", "info index-preallocated", readBy("2.2"), zeros, extended("0.timeindex", []byte{1}))
	expect(t, "a wrong size", "pp", "warning index-size|error batch-crc", old, corrupted(0), odd)
	expect(t, "a note stays one", "pp", "info timeindex-last", old, odd, withFile("0.timeindex", nil))
	expect(t, "a wrong entry passes", "pp", "error index-position", old, withFile("0.index", []byte{0, 0, 0, 1, 0, 0, 0, 1}))
	noTimes := lacking("0.timeindex")
	expect(t, "the recovery creates a missing .timeindex", "pp", "warning timeindex-missing|!retention", old, odd, cleanShutdown, noTimes)
	expect(t, "but not in a stray", "pp|p", "error timeindex-missing", old, odd, cleanShutdown, noTimes, stray)
	expect(t, "nor in remote storage", "pp|p", "error timeindex-missing", old, odd, noTimes, uploaded)
	expect(t, "nor does it create a remote .index", "pp|p", "error index-missing", old, extended("0.timeindex", []byte{1}), lacking("0.index"), uploaded)
	expect(t, "0.8.0 fails before recovery", "pp", "error index-size", asV1, readBy("0.8.0"), odd)
	expect(t, "0.8.1 recovers first", "pp", "warning index-size", asV1, readBy("0.8.1"), odd)
}

func TestQuickCheckOfIndexes(t *testing.T) {
	untimed := exchanged(0, batchtest.NewBatch(0, -1, batchtest.Record{}))
	large := exchanged(2, batchtest.NewBatch(2, zoo.At+2, batchtest.Record{Value: make([]byte, 300<<10)}))
	expect(t, "intact", "pp|A-|p", noAlarm, quickly)
	expect(t, "no .index", "p|p", " index-missing", quickly, lacking("0.index"))
	expect(t, "no .timeindex", "pp", "timeindex-missing", quickly, untimed, lacking("0.timeindex"))
	expect(t, "a timestamp only in the first batch", "pp", "timeindex-missing", quickly,
		exchanged(0, batchtest.NewBatch(0, 0, batchtest.Record{})), exchanged(1, batchtest.NewBatch(1, -1, batchtest.Record{})), lacking("0.timeindex"))
	expect(t, "v1 after v0", "pp|p", "timeindex-missing", asV1, quickly, exchanged(0, batchtest.V0(0, nil, nil)), lacking("0.timeindex"))
	expect(t, "v1 before time indexes", "pp", "!timeindex-missing", asV1, quickly, exchanged(0, batchtest.V0(0, nil, nil)), lacking("0.timeindex"))
	expect(t, "a wrong .timeindex after a clean shutdown", "pp", "timeindex-size", quickly, cleanShutdown, extended("0.timeindex", []byte{1}))
	expect(t, "a .txnindex without transactions", "pp", "txnindex-mismatch", quickly, abortEntry("0.txnindex", 0, 1, 2))
	expect(t, "no log", "A-|A-|p", "0.", quickly, lacking("0.log"))
	for _, kind := range []string{"index", "timeindex", "txnindex"} {
		expect(t, "a wrong "+kind, "A-|p", " "+kind+"-size", quickly, extended("0."+kind, []byte{1}))
	}
	expect(t, "the previous segment has aborts", "A-|pA-|", "entry-missing", quickly, large, lacking("2.txnindex"))
	expect(t, "only one neighbour has one", "A-|pA-|p", "!entry-missing", quickly, large, lacking("2.txnindex"))
	expect(t, "one neighbour has many", "pp|pA-|"+strings.Repeat("A-", 16), "entry-missing", quickly, large, lacking("2.txnindex"))
	expect(t, "no neighbour", "A-", noAlarm, quickly)
	expect(t, "a segment that passes isn't read", "pppp|p", noAlarm, quickly, corrupted(1), cleanShutdown)
}

func TestIndexesOfAnIncompleteLog(t *testing.T) {
	untimed := exchanged(0, batchtest.NewBatch(0, -1, batchtest.Record{}))
	entry := func(offset, position int64) step {
		return withFile("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: offset, Position: position}))
	}
	expect(t, "the cleaner indexes any offset", "pp..p", noAlarm, lastOffsetDelta(1, 2), entry(2, 70))
	expect(t, "no timestamps need no .timeindex", "p|p", noAlarm, untimed, lacking("0.timeindex"))
	expect(t, "an entry in the damage", "ppp", "!index-", corrupted(1), entry(1, 75))
	expect(t, "the lost end explains the time entries", "ppp", "index-beyond-log|!timeindex-offset", withFile("0.log", zoo.KV(0).Encode()), stray)
}

func TestDamageCountsTheEntriesThatItShifts(t *testing.T) {
	inserted := func(s *scene) {
		log := s.files[fullName("2.log")]
		withFile("2.log", append(bytes.Repeat([]byte{0xee}, 30), log...))(s)
	}
	s, p := openPartition(t, "pp|ppp", corrupted(0), inserted)
	findings, err := In(s).TapLogs(t.Context(), p, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range findings {
		if (f.Detail.IndexEntriesOff == 2) != (f.Code == LogGarbage) {
			t.Errorf("%d entries: %s", f.Detail.IndexEntriesOff, describe(f))
		}
	}
}

func TestTimeEntryOfADamagedLastBatchProvesNoLoss(t *testing.T) {
	torn := func(s *scene) {
		log := s.files[fullName("0.log")]
		s.files[fullName("0.log")] = log[:len(log)-3]
	}
	onlyTimeIndex := lacking(".snapshot", ".index")
	expect(t, "torn", "ppp", "warning log-torn-tail|!error ", torn, onlyTimeIndex)
	expect(t, "a wrong checksum", "pp.p", "batch-crc-mismatch|!records-missing", corrupted(3), onlyTimeIndex)
}
