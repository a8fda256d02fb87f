package dump

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOptionThatDoesNotApplyToANamedFileIsNoted(t *testing.T) {
	noted, silent := counts{"note:": 1}, counts{"note:": 0}
	sampleCases{
		{"no option", nil, "4.log 4.index leader-epoch-checkpoint", "", silent},
		{"a range of a log", nil, "4.log", "from=5", silent},
		{"a range of an index", nil, "4.index", "from=5", noted},
		{"the same in the overview", nil, "4.index", "from=5 table", silent},
		{"a limit for an index", nil, "4.index", "limit=0", noted},
		{"the tail of an index", nil, "4.index", "tail=1", noted},
		{"committed records of an index", nil, "4.index", "committed", counts{"note:": 1, "offset: ": 3}},
		{"an index flag for a log and its index", nil, "4.log 4.index", "verify-index", silent},
		{"an index without a base offset", changes{"../x/copy.index": offsetEntries(1, 1)}, "../x/copy.index", "", noted},
	}.run(t)
}

func TestSmallFilesOfALogDirAreDumpedUnlessRecordsAreSelected(t *testing.T) {
	dir := sample(t, nil)
	for settings, want := range map[string]bool{
		"":                 true,
		"from=1":           false,
		"until=50":         false,
		"committed":        false,
		"from=1 key=k":     false,
		"from=1 committed": false,
		"from=1 tail=1":    false,
		"from=1 %s":        false,
	} {
		isMeta := func(s Summary) bool { return filepath.Base(s.File) == "meta.properties" }
		if got := slices.ContainsFunc(dumpIn(t, dir, "..", settings).summaries, isMeta); got != want {
			t.Errorf("%q: got %t", settings, got)
		}
	}
}

func TestWhichFilesOfADirectoryAreDumped(t *testing.T) {
	const deleted = "../t-1.0123456789abcdef0123456789abcdef-delete/0.log"
	log := logOf(batchAt(0))
	foreign := changes{"server.log": []byte("INFO started\n"), "notes.txt": []byte("x")}
	snapshot := changes{"8-0000000001.checkpoint": log, "9.index": {}}
	sampleCases{
		{"foreign files", foreign, "..", "", counts{"server.log": 0, "notes.txt": 0, ".lock": 0, "leader-epoch-checkpoint": 1}},
		{"a text log that is named", foreign, "server.log", "", counts{"failed:": 1}},
		{"a deleted partition", changes{deleted: log}, "..", "", counts{"Log starting offset: 0": 2}},
		{"a deleted log in the log dir", changes{"../0.log.deleted": log}, "..", "", counts{"Log starting offset: 0": 2}},
		{"a range that is the start of a segment", nil, ".", "from=4 to=4", counts{"Dumping": 1, "baseOffset: 4": 1}},
		{"a range in the first segment", nil, ".", "to=3", counts{"Dumping": 1}},
		{"a KRaft snapshot in a search", snapshot, ".", "key=k", counts{"Snapshot end offset: 8": 1}},
		{"a KRaft snapshot in a range", snapshot, ".", "to=9", counts{"Snapshot end offset": 0}},
		{"a KRaft snapshot and the last records", snapshot, ".", "tail=99", counts{"Snapshot end offset": 0}},
		{"a KRaft snapshot and the committed records", snapshot, ".", "committed", counts{"Snapshot end offset": 0}},
		{"two deleted logs in a search without matches", changes{"0.log.deleted": log, "1.log.deleted": log}, ".", "key=absent", counts{".log.deleted": 2, "left out": 1}},
		{"a replaced log that a repair has kept", changes{"0.log.bak-20260101T000000.000000000Z": log}, ".", "key=k", counts{"left out": 1, "leave out --committed": 0}},
		{"a directory, as a consumer gets it", changes{deleted: log}, "..", "committed", counts{"left out": 1, "leave out --committed": 0}},
		{"a range before all logs, beside a deleted partition", changes{deleted: log, "0.log": nil, "0.index": nil, "0.timeindex": nil, "0.txnindex": nil},
			"..", "to=1", counts{"left out": 1, "nothing is left": 0}},
	}.run(t)
}

// A shell pattern finds either logs or partitions. Whoever names one of each has chosen both.
func TestOnlyAPathOfTheSameKindSupersedesADeletedOne(t *testing.T) {
	const deletedDir = "../t-1.0123456789abcdef0123456789abcdef-delete"
	deleted := changes{deletedDir + "/0.log": logOf(batchAt(0))}
	skipped, dumped := counts{"left out": 1}, counts{"left out": 0, "failed:": 0}
	sampleCases{
		{"two logs", deleted, "4.log " + deletedDir + "/0.log", "key=k", skipped},
		{"two partitions", deleted, ". " + deletedDir, "key=k", skipped},
		{"a log and a deleted partition", deleted, "4.log " + deletedDir, "key=k", dumped},
		{"a partition and a deleted log", deleted, ". " + deletedDir + "/0.log", "key=k", dumped},
	}.run(t)
}

func startAt(offset int64) []byte {
	return batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})
}

func TestRangeInRemoteStorageIsIncomplete(t *testing.T) {
	const incomplete = "incomplete (remote)"
	tiered := changes{"0.log": nil, "0.index": nil, "0.timeindex": nil, "0.txnindex": nil, logStarts: startAt(1), "../remote-log-index-cache/x": {}}
	sampleCases{
		{"a remote offset", tiered, ".", "from=3", counts{"remote storage": 1, incomplete: 1}},
		{"up to a local offset", tiered, ".", "to=5", counts{incomplete: 1}},
		{"an earlier time", tiered, ".", "since=39", counts{incomplete: 1}},
		{"up to a time", tiered, ".", "until=50", counts{incomplete: 1}},
		{"only local times", tiered, ".", "since=40", counts{"remote storage": 0}},
		{"no range", tiered, ".", "%o", counts{"remote storage": 1, incomplete: 0}},
		{"a search", tiered, ".", "key=k", counts{"remote storage": 1, incomplete: 0}},
		{"only local offsets", tiered, ".", "from=4", counts{"remote storage": 0}},
	}.run(t)
}

func TestWhatAConsumerGetsFromNamedLogs(t *testing.T) {
	const other = "../u-0/0.log"
	sampleCases{
		{"no aborted record", nil, "0.log", "committed", counts{"| offset": 2, "note:": 0}},
		{"the last committed record", nil, "0.log", "committed tail=1 <%o>", counts{"<": 1, "<1>": 1}},
		{"a log start inside a batch", changes{"0.log": logOf(threeRecords()), logStarts: startAt(2)}, "0.log", "committed <%o>", counts{"<": 2, "<2><3>": 1}},
		{"a deleted log", changes{"0.log.deleted": logOf(batchAt(0))}, "0.log.deleted", "committed", counts{"| offset": 0, "failed: nothing is left": 1, "failed:": 1, "leave out --committed": 1}},
		{"an open transaction in another partition", changes{other: logOf(batchAt(0), inTransaction(batchAt(1))), cleanShutdown: nil}, "4.log " + other, "committed", counts{"| offset": 5, "stops at offset 1": 1}},
	}.run(t)
}

func TestRecordsWhoseMarkerIsLostAreMarked(t *testing.T) {
	lost := changes{"0.log": logOf(batchAt(0), batchAt(1), inTransaction(batchAt(2)), make(batchtest.Raw, 78)), "0.txnindex": nil}
	sampleCases{
		{"text", lost, ".", "committed", counts{"aborted: unknown": 1, "incomplete (outcome-unknown)": 1}},
		{"other records", lost, ".", "committed to=1", counts{"incomplete": 0}},
		{"a format string", lost, ".", "committed %s", counts{"has 1 record ": 1}},
	}.run(t)
}

func TestLostRecordsAreReportedIfTheDumpWouldHaveShownThem(t *testing.T) {
	half := changes{"0.log": logOf(batchAt(0), batchAt(1))}
	emptied := changes{"4.log": {}, "8.log": logOf(batchAt(8))}
	reported, silent := counts{"records-missing": 1}, counts{"records-missing": 0}
	sampleCases{
		{"the end of a segment", half, ".", "%o", reported},
		{"a whole segment", emptied, ".", "%o", reported},
		{"outside the range", half, ".", "%o to=1", silent},
		{"after the limit", half, ".", "%o limit=1", silent},
		{"a log that is named by itself", half, "0.log", "%o", reported},
		{"its intact neighbour", half, "4.log", "%o", silent},
	}.run(t)
}

func TestClosedOutputEndsTheDumpSilently(t *testing.T) {
	s := storetest.Open(t, filepath.Dir(sample(t, nil)))
	for _, settings := range []string{"", "key=k"} {
		r := &recorder{Writer: new(failing)}
		rows, err := Run(t.Context(), s, r, optionsOf(t, settings))
		if !errors.Is(err, errClosed) || len(rows) != 1 || r.failure != nil {
			t.Errorf("%q: %v after %d files, and reported %v", settings, err, len(rows), r.failure)
		}
	}
}

func TestInterruptedSearchDoesNotClaimThatNothingMatches(t *testing.T) {
	s := storetest.Open(t, sample(t, nil))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := &recorder{Writer: io.Discard}
	if _, err := Run(ctx, s, r, optionsOf(t, "key=k")); !errors.Is(err, context.Canceled) || len(r.messages) > 0 {
		t.Errorf("%v: %s", err, r.messages)
	}
}

func TestMaxBytesAppliesToEachLogOfAPartition(t *testing.T) {
	dumpIn(t, sample(t, nil), ".", "max-bytes=70").expect(t, "one batch", counts{"baseOffset": 2})
}

// unreadable is a file on a failing disk.
type unreadable struct{}

func (unreadable) ReadAt([]byte, int64) (int, error) { return 0, syscall.EIO }

func TestReadErrorIsNotCountedAsDamage(t *testing.T) {
	dir := sample(t, nil)
	for _, name := range []string{"4.log", "4.index", "4.snapshot"} {
		r := dumpOf(t, optionsOf(t, ""), func(io.ReaderAt) io.ReaderAt { return unreadable{} }, fileIn(dir, name))
		if isReported := r.failure != nil || len(r.messages) > 0; !isReported || r.summaries[0].Findings > 0 {
			t.Errorf("%s: %d findings, %v: %s", name, r.summaries[0].Findings, r.failure, r.messages)
		}
	}
}
