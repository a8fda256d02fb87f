package lookup

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const logStarts = "../log-start-offset-checkpoint"

func startAt(offset int64) []byte {
	return batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})
}

func TestOffsetsAtTheEndsOfALog(t *testing.T) {
	dir := twoSegments(t, files{logStarts: startAt(2)})
	for _, c := range []struct {
		offset  int64
		want    Absence
		segment int64
	}{{1, BeforeStart, 0}, {2, NotAbsent, 0}, {7, NotAbsent, 4}, {8, AtEnd, 4}, {9, PastEnd, 4}} {
		p, r := find(t, dir, Target{Offset: c.offset}, Options{})
		if r.Why != c.want || p.EndedIn(r).BaseOffset != c.segment {
			t.Errorf("offset %d: got %+v", c.offset, r)
		}
		if _, answered := r.Answer(); answered {
			t.Errorf("offset %d: answered like a timestamp", c.offset)
		}
	}
}

func TestLogStartCheckpoint(t *testing.T) {
	for _, c := range []struct {
		name         string
		content      []byte
		used, unread bool
	}{
		{"no file", nil, false, false},
		{"the first base offset", startAt(0), false, false},
		{"deleted records", startAt(1), true, false},
		{"a malformed file", []byte("garbage"), false, true},
	} {
		p, _ := find(t, twoSegments(t, files{logStarts: c.content}), Target{}, Options{})
		if (p.LogStartFile != "") != c.used || (p.Unread != nil) != c.unread {
			t.Errorf("%s: got %+v", c.name, p)
		}
	}
}

func TestPathsWithoutALogAreRefused(t *testing.T) {
	for _, path := range []string{
		twoSegments(t, files{"0.log": nil, "4.log": nil}),
		fileIn(twoSegments(t, nil), "4.snapshot"),
		fileIn(twoSegments(t, files{"0.log": nil}), "0.index"),
	} {
		if p, err := open(t, path); p != nil || err == nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestOrphanedIndexIsNotAnotherSegment(t *testing.T) {
	if p, _ := find(t, fileIn(twoSegments(t, files{"0.log": nil}), "4.log"), Target{}, Options{}); p.Whole != "" {
		t.Errorf("got %q", p.Whole)
	}
}

// tiered is twoSegments on a broker with tiered storage. Offsets 1 to 3 are only remote.
func tiered(t *testing.T, changed files) string {
	all := files{"0.log": nil, "0.index": nil, "0.timeindex": nil, logStarts: startAt(1)}
	maps.Copy(all, changed)
	dir := twoSegments(t, all)
	must(t, os.Mkdir(filepath.Join(dir, "..", "remote-log-index-cache"), 0o700))
	return dir
}

func TestWhenRemoteStorageMayChangeTheResult(t *testing.T) {
	local := tiered(t, nil)
	empty := tiered(t, files{"4.log": {}, "4.index": {}, "4.timeindex": {}})
	emptyFirst := tiered(t, files{"3.log": {}})
	for _, c := range []struct {
		name, path string
		target     Target
		why        Absence
		mayChange  bool
	}{
		{"a deleted offset", local, Target{Offset: 0}, BeforeStart, true},
		{"a remote offset", local, Target{Offset: 1}, Remote, true},
		{"the first local offset", local, Target{Offset: 4}, NotAbsent, false},
		{"the time of the first local record", local, byTime(40), NotAbsent, true},
		{"the same if nothing was deleted", tiered(t, files{logStarts: startAt(0)}), byTime(40), NotAbsent, true},
		{"a later time", local, byTime(50), NotAbsent, false},
		{"the largest timestamp", local, Target{Special: MaxTimestamp}, NotAbsent, true},
		{"the earliest offset", local, Target{Special: Earliest}, Remote, true},
		{"a time without local records", empty, byTime(50), Remote, true},
		{"a deleted offset without local records", empty, Target{Offset: 0}, BeforeStart, true},
		{"only the first segment is empty", emptyFirst, Target{Special: MaxTimestamp}, NotAbsent, true},
		{"a time in a later segment that is named", fileIn(emptyFirst, "4.log"), byTime(40), NotAbsent, false},
		{"the earliest offset of that segment", fileIn(emptyFirst, "4.log"), Target{Special: Earliest}, NotAbsent, false},
	} {
		if _, r := find(t, c.path, c.target, Options{}); r.Why != c.why || (r.Tiered != nil) != c.mayChange {
			t.Errorf("%s: got %+v", c.name, r)
		}
	}
}
