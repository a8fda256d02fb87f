package lookup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The answers of a broker, other than an offset.
const (
	unknown     = "unknown"
	nothing     = "nothing"
	fails       = "fails"
	outOfRange  = "out of range"
	doesNotLoad = "doesn't load"
)

func brokerAnswer(r *Result) string {
	switch b := r.Broker; {
	case b == nil:
		return unknown
	case b.Outcome == Finds:
		return strconv.FormatInt(b.Offset, 10)
	case b.Outcome == FindsNothing:
		return nothing
	case b.Failure == OutOfRange:
		return outOfRange
	case b.Failure == DoesNotLoad:
		return doesNotLoad
	}
	return fails
}

// zeroLength is a position at which a batch's length is read from the upper half of the next base offset.
const zeroLength = batchBytes - 8

// copied moves a partition out of its log dir.
func copied(t *testing.T, dir string) string {
	outside := filepath.Join(t.TempDir(), filepath.Base(dir))
	must(t, os.Rename(dir, outside))
	return outside
}

func entryAt(relativeOffset, position int64) []byte {
	return batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: relativeOffset, Position: position})
}

// crashed makes a log dir one that startup recovers from offset 4 on.
func crashed(changed files) files {
	changed["../.kafka_cleanshutdown"] = nil
	changed["../recovery-point-offset-checkpoint"] = startAt(4)
	return changed
}

func threeRecords(base int64) batchtest.Batch {
	return batchtest.NewBatch(base, 10, batchtest.Record{}, batchtest.Record{OffsetDelta: 1}, batchtest.Record{OffsetDelta: 2})
}

func TestDifferentAnswerOfABroker(t *testing.T) {
	badChecksum := logOf(batchAt(0), batchAt(1), batchAt(2), batchAt(3))
	badChecksum[batchBytes-2] ^= 1
	zeroedBatch := logOf(batchAt(0), batchAt(1), batchAt(2), batchAt(3))
	clear(zeroedBatch[batchBytes:][:batchBytes])
	for _, c := range []struct {
		name    string
		changed files
		target  Target
		want    string
		skipped int64
	}{
		{"a later batch", files{"0.index": offsetEntries(1, 3)}, Target{Offset: 1}, "3", 2},
		{"past the log", files{"0.index": offsetEntries(1, 9)}, Target{Offset: 1}, "4", 3},
		{"a part of a batch is skipped", files{"0.log": logOf(batchAt(0), threeRecords(1)), "0.index": offsetEntries(1, 9)}, Target{Offset: 2}, "4", 2},
		{"inside a batch", files{"0.index": entryAt(1, zeroLength)}, Target{Offset: 1}, fails, 0},
		{"a negative position, by time", files{"0.index": entryAt(1, -5)}, byTime(10), fails, 0},
		{"past the log, by time", files{"0.index": offsetEntries(1, 9)}, byTime(10), nothing, 0},
		{"a late time entry", files{"0.timeindex": timeEntries(10, 2, 30, 3)}, byTime(10), "2", 1},
		{"a short time index", files{"0.timeindex": timeEntries(10, 1)}, byTime(20), "4", 2},
		{"a short time index, for the largest time", files{"4.timeindex": timeEntries(50, 1)}, Target{Special: MaxTimestamp}, "5", 0},
		{"past the newest log", files{"4.index": offsetEntries(1, 9, 3, 3)}, Target{Offset: 5}, nothing, 0},
		{"at a wrong log end", files{"4.index": offsetEntries(1, 1, 3, 9)}, Target{Offset: 4}, nothing, 0},
		{"after a wrong log end", files{"4.index": offsetEntries(1, 1, 3, 9)}, Target{Offset: 5}, outOfRange, 0},
		{"a time at a wrong log end", files{"4.index": offsetEntries(1, 1, 3, 9)}, byTime(40), nothing, 0},
		{"a time after a wrong log end", files{"4.index": offsetEntries(1, 1, 3, 9)}, byTime(50), nothing, 0},
		{"the largest time after a wrong log end", files{"4.index": offsetEntries(1, 1, 9, 3)}, Target{Special: MaxTimestamp}, nothing, 0},
		{"a wrong log end itself", files{"4.index": offsetEntries(9, 3)}, Target{Special: Latest}, "4", 0},
		{"a wrong log end below the log start", files{"4.index": offsetEntries(9, 3), "../log-start-offset-checkpoint": startAt(5)}, byTime(60), nothing, 0},
		{"a cut log", files{"4.log": logOf(batchAt(4), batchAt(5))}, Target{Offset: 5}, outOfRange, 0},
		{"startup throws", files{"4.index": entryAt(3, zeroLength)}, Target{Offset: 4}, doesNotLoad, 0},
		{"before the recovery point", crashed(files{"0.index": offsetEntries(1, 9)}), Target{Offset: 1}, "4", 3},
		{"startup throws before it deletes the log", files{"4.index": entryAt(3, zeroLength), logStarts: startAt(90)}, Target{Offset: 4}, doesNotLoad, 0},
		{"zeros in a closed log", files{"0.log": zeroedBatch, "0.index": {}}, Target{Offset: 2}, fails, 0},
		{"a wrong checksum", files{"0.log": badChecksum}, Target{Offset: 0}, fails, 0},
	} {
		_, r := find(t, twoSegments(t, c.changed), c.target, Options{})
		if brokerAnswer(r) != c.want || !r.BrokerDiffers() || r.Broker.Skipped != c.skipped || !r.HasError() {
			t.Errorf("%s: got %s from %+v with %q", c.name, brokerAnswer(r), r.Broker, codesOf(r))
		}
	}
}

func TestSameAnswerOfABroker(t *testing.T) {
	preallocated := slices.Concat(logOf(batchAt(4), threeRecords(5)), make([]byte, 500))
	for _, c := range []struct {
		name     string
		changed  files
		target   Target
		want     string
		rebuilds bool
	}{
		{"the log end", nil, Target{Offset: 8}, nothing, false},
		{"past the log end", nil, Target{Offset: 9}, outOfRange, false},
		{"before the log start", files{"../log-start-offset-checkpoint": startAt(2)}, Target{Offset: 1}, outOfRange, false},
		{"the earliest offset", nil, Target{Special: Earliest}, "0", false},
		{"the latest offset", nil, Target{Special: Latest}, "8", false},
		{"a wrong entry before the target", files{"0.index": offsetEntries(1, 2)}, Target{Offset: 3}, "3", false},
		{"a negative position", files{"0.index": entryAt(1, -5)}, Target{Offset: 1}, "1", false},
		{"a wrong last entry that leads to the end", files{"4.index": offsetEntries(1, 3)}, Target{Special: Latest}, "8", false},
		{"a time before a wrong log end", files{"4.index": offsetEntries(1, 1, 3, 9)}, byTime(30), "3", false},
		{"a time after an emptied log", files{"0.log": {}}, byTime(50), "5", false},
		{"zeros in the newest index", files{"4.index": offsetEntries(1, 1, 0, 0)}, Target{Offset: 6}, "6", false},
		{"after the recovery point", crashed(files{"4.index": offsetEntries(1, 9)}), Target{Offset: 5}, "5", true},
		{"after the recovery point, by time", crashed(files{"4.timeindex": timeEntries(50, 3)}), byTime(50), "5", true},
		{"the largest time has no entry yet", crashed(files{"4.timeindex": make([]byte, 36)}), Target{Special: MaxTimestamp}, "7", false},
		{"a missing index", files{"0.index": nil}, Target{Offset: 1}, "1", true},
		{"a preallocated log", crashed(files{"4.log": preallocated, "4.index": {}}), Target{Offset: 6}, "5", false},
	} {
		_, r := find(t, twoSegments(t, c.changed), c.target, Options{})
		if brokerAnswer(r) != c.want || r.BrokerDiffers() || r.Broker.Rebuilds != c.rebuilds {
			t.Errorf("%s: got %s from %+v with %q", c.name, brokerAnswer(r), r.Broker, codesOf(r))
		}
	}
}

func TestAWrongPositionFailsAFetchFromAnOpenLog(t *testing.T) {
	preallocated := slices.Concat(entryAt(1, zeroLength), offsetEntries(2, 2, 3, 3), make([]byte, 80))
	dir := copied(t, twoSegments(t, files{"4.index": preallocated}))
	if _, r := find(t, dir, Target{Offset: 5}, Options{}); brokerAnswer(r) != fails {
		t.Errorf("got %s with %q", brokerAnswer(r), codesOf(r))
	}
}

func TestStartupFailsAtAFileThatTheLookupHasNotRead(t *testing.T) {
	dir := twoSegments(t, files{"0.index": nil, "4.index": entryAt(3, zeroLength)})
	_, r := find(t, dir, Target{Offset: 1}, Options{})
	if brokerAnswer(r) != doesNotLoad || !r.BrokerDiffers() || r.Broker.FailsAt == "" {
		t.Fatalf("got %s from %+v", brokerAnswer(r), r.Broker)
	}
	if r.Broker.Rebuilds {
		t.Error("a partition that doesn't load is said to answer with a rebuilt index")
	}
}

func TestWhenALookupSimulatesStartup(t *testing.T) {
	warning := finding.Finding{Code: finding.IndexMissing, Severity: finding.Warning}
	harmless := finding.Finding{Code: finding.IndexPreallocated, Severity: finding.Info}
	unchecked := finding.Finding{Code: finding.IOError, Severity: finding.Error}
	p := listed(t, files{"4.index": entryAt(3, zeroLength)})
	for _, c := range []struct {
		name      string
		place     situation.Place
		met       finding.Finding
		searchErr error
		want      bool
	}{
		{"a fault of a stopped broker", situation.CleanShutdown, warning, nil, true},
		{"a running broker", situation.Running, warning, nil, false},
		{"a copy", situation.Copy, warning, nil, false},
		{"only information", situation.CleanShutdown, harmless, nil, false},
		{"a file that couldn't be read", situation.CleanShutdown, unchecked, nil, false},
		{"the search has found the failure", situation.CleanShutdown, warning, errDoesNotLoad, false},
	} {
		p.known.Place.Value = c.place
		b := brokerSearch{lookup: p.newLookup(t.Context(), Target{}, Options{})}
		b.report(c.met)
		if got := b.otherFailureOfStartup(c.searchErr) != nil; got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAnswerIsUnknownIfRecoveryMeetsDamage(t *testing.T) {
	log := logOf(batchAt(4), batchAt(5), batchAt(6), batchAt(7))
	clear(log[batchBytes:][:batchBytes])
	if _, r := find(t, twoSegments(t, crashed(files{"4.log": log, "4.index": {}})), Target{Offset: 6}, Options{}); r.Broker != nil {
		t.Errorf("got %+v", r.Broker)
	}
}

// Wherever an entry points, a lookup finds the log's answer, and reads the log only a few times.
func TestWrongPositionHasABoundedCost(t *testing.T) {
	var batches []batchtest.Entry
	for offset := range int64(300) {
		batches = append(batches, batchAt(offset))
	}
	log := logOf(batches...)
	for position := range int64(2 * batchBytes) {
		for _, target := range []Target{{Offset: 200}, byTime(2000)} {
			p := inMemory(0, log, slices.Concat(entryAt(100, position), offsetEntries(299, 299)), timeEntries(1500, 150, 2990, 299))
			read := new(int64)
			p.wrapLogs(func(r io.ReaderAt) io.ReaderAt { return counting{r, read} })
			r, err := p.Lookup(t.Context(), target, Options{})
			if err != nil || r.Found.Offset != 200 || r.Broker == nil || *read > 10*int64(len(log)) {
				t.Fatalf("position %d, %+v: read %d bytes for %+v, %v", position, target, *read, r, err)
			}
		}
	}
}

func TestNegativeTimeIsRefused(t *testing.T) {
	if _, err := inMemory(0, logOf(batchAt(0)), nil, nil).Lookup(t.Context(), byTime(-1), Options{}); !errors.Is(err, ErrNegativeTime) {
		t.Errorf("got %v", err)
	}
}
