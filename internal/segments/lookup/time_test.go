package lookup

import (
	"testing"
)

func TestWhereTheLargestTimestampComesFrom(t *testing.T) {
	for _, c := range []struct {
		name         string
		times        []byte
		target, want int64
		source       TimeSource
	}{
		{"the last entry is the target", timeEntries(30, 3), 30, 30, FromTimeIndex},
		{"the log has nothing later", timeEntries(30, 3), 31, 30, FromTimeIndex},
		{"the scan ends at the target", []byte{}, 20, 20, FromLog},
		{"zero is a timestamp", []byte{}, 0, 0, FromLog},
	} {
		_, r := find(t, twoSegments(t, files{"0.timeindex": c.times}), byTime(c.target), Options{})
		if got := r.Considered[0]; got.Timestamp != c.want || got.Source != c.source {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

// A broker skips a closed segment if the last entry of its time index is before the target.
func TestMissingLastTimeEntryIsReportedIfItMisleadsABroker(t *testing.T) {
	const marker = "../.kafka_cleanshutdown"
	for _, c := range []struct {
		name    string
		changed files
		target  int64
		want    bool
	}{
		{"a closed segment", files{"0.timeindex": timeEntries(10, 1), marker: nil}, 30, true},
		{"the entry is late enough", files{"0.timeindex": timeEntries(10, 1)}, 10, false},
		{"the target is in a later segment", files{"0.timeindex": timeEntries(10, 1)}, 40, false},
		{"the active segment after a clean shutdown", files{"4.timeindex": timeEntries(50, 1)}, 70, true},
		{"the active segment after a crash", files{"4.timeindex": timeEntries(50, 1), marker: nil}, 70, false},
	} {
		_, r := find(t, twoSegments(t, c.changed), byTime(c.target), Options{})
		if reported := len(r.Findings) > 0; reported != c.want || r.Found.Timestamp != c.target {
			t.Errorf("%s: found %+v, and reported %q", c.name, r.Found, codesOf(r))
		}
	}
}

func TestTimeAfterAllRecords(t *testing.T) {
	if _, r := find(t, twoSegments(t, nil), byTime(71), Options{}); r.Why != NoSuchTime || r.LargestTimestamp != 70 {
		t.Errorf("got %+v", r)
	}
}

func TestTimeInALostNewestSegment(t *testing.T) {
	dir := twoSegments(t, files{"4.log": nil, "4.index": nil, "4.timeindex": nil})
	if _, r := find(t, dir, byTime(50), Options{}); !r.Lost || codesOf(r) != "records-missing" {
		t.Errorf("got %+v", r)
	}
}

func TestTimeEntryIsCheckedOnlyIfTheScanStartsAtIt(t *testing.T) {
	for _, c := range []struct {
		name     string
		times    []byte
		logStart int64
		want     IndexState
	}{
		{"no entry is early enough", timeEntries(30, 3), 0, IndexUsed},
		{"an entry below the log start", timeEntries(10, 1, 30, 3), 2, IndexUsed},
		{"a wrong entry at the log start", timeEntries(5, 2, 30, 3), 2, IndexLies},
	} {
		_, r := find(t, twoSegments(t, files{"0.timeindex": c.times, logStarts: startAt(c.logStart)}), byTime(20), Options{})
		if got := r.Walks[0].Time.State; got != c.want || r.Found.Offset != 2 {
			t.Errorf("%s: state %d, found %+v", c.name, got, r.Found)
		}
	}
}
