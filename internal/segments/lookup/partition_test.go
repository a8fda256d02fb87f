package lookup

import (
	"fmt"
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
		{"a malformed file beside epochs that show no deletion", []byte("garbage"), false, false},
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

func TestLogStartAboutWhichTheFilesDisagree(t *testing.T) {
	const epochs = "leader-epoch-checkpoint"
	epochAt := func(offset int64) []byte { return fmt.Appendf(nil, "0\n1\n0 %d\n", offset) }
	outdated := files{logStarts: startAt(2), epochs: epochAt(5)}
	type outcome struct {
		found                bool
		likely, startPastEnd int64
	}
	for _, c := range []struct {
		name    string
		changed files
		target  Target
		want    outcome
	}{
		{"a current checkpoint", files{logStarts: startAt(5), epochs: epochAt(5)}, Target{Offset: 4}, outcome{}},
		{"before both", outdated, Target{Offset: 1}, outcome{likely: 5}},
		{"between them", outdated, Target{Offset: 4}, outcome{found: true, likely: 5}},
		{"at the first epoch", outdated, Target{Offset: 5}, outcome{found: true}},
		{"earliest", outdated, Target{Special: Earliest}, outcome{found: true, likely: 5}},
		{"latest", outdated, Target{Special: Latest}, outcome{}},
		{"an early time", outdated, Target{ByTime: true}, outcome{found: true, likely: 5}},
		{"the latest time", outdated, Target{Special: MaxTimestamp}, outcome{found: true}},
		{"a restored backup", files{logStarts: startAt(90), epochs: epochAt(0)}, Target{Offset: 4}, outcome{found: true, startPastEnd: 90}},
		{"a purged log without its end", files{logStarts: startAt(90), epochs: epochAt(90)}, Target{Offset: 4}, outcome{}},
	} {
		_, r := find(t, twoSegments(t, c.changed), c.target, Options{})
		if got := (outcome{r.Found != nil, r.LikelyLogStart, r.StartPastEnd}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
		if r.BrokerDiffers() != (c.want.startPastEnd > 0) {
			t.Errorf("%s: the broker's answer is %+v", c.name, r.Broker)
		}
	}
}

func TestWhenALikelyLogStartIsMentioned(t *testing.T) {
	const likely = 5
	for _, c := range []struct {
		name        string
		logStart    int64
		metadataLog bool
		result      Result
		want        int64
	}{
		{"an earlier offset", 0, false, Result{Target: Target{Offset: 1}}, likely},
		{"the log starts there anyway", likely, false, Result{Target: Target{Offset: 1}}, 0},
		{"the metadata log", 0, true, Result{Target: Target{Offset: 1}}, 0},
		{"a batch whose records are unreadable", 0, false, Result{Target: byTime(70), Found: new(Found)}, 0},
	} {
		p := Partition{LogStart: c.logStart}
		p.known.LogStart.Likely = likely
		p.known.MetadataLog = c.metadataLog
		p.markDoubtfulStart(&c.result)
		if got := c.result.LikelyLogStart; got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}

// Whether or not the leader epochs confirm a log start offset past the end, startup leaves an empty log there.
func TestABrokerBelievesAnyLogStart(t *testing.T) {
	for _, epoch := range []string{"0 0", "0 90"} {
		dir := twoSegments(t, files{logStarts: startAt(90), "leader-epoch-checkpoint": []byte("0\n1\n" + epoch + "\n")})
		for _, c := range []struct {
			target Target
			want   Broker
		}{
			{Target{Offset: 4}, Broker{Outcome: Fails, Failure: OutOfRange}},
			{Target{Offset: 90}, Broker{Outcome: FindsNothing}},
			{Target{ByTime: true}, Broker{Outcome: FindsNothing}},
			{Target{Special: Earliest}, Broker{Outcome: Finds, Offset: 90}},
			{Target{Special: Latest}, Broker{Outcome: Finds, Offset: 90}},
		} {
			_, r := find(t, dir, c.target, Options{})
			if b := r.Broker; b == nil || b.Outcome != c.want.Outcome || b.Failure != c.want.Failure || b.Offset != c.want.Offset {
				t.Errorf("epoch %s, %+v: got %+v", epoch, c.target, b)
			}
		}
	}
}

func TestOnlyARecordBeforeTheLogStartIsDeleted(t *testing.T) {
	p := Partition{LogStart: 5}
	for found, want := range map[*Found]bool{nil: false, {}: false, {HasRecord: true, Offset: 4}: true, {HasRecord: true, Offset: 5}: false} {
		if got := p.FindsDeleted(&Result{Found: found}); got != want {
			t.Errorf("%+v: got %v", found, got)
		}
	}
}
