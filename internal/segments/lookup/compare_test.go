package lookup

import (
	"os"
	"testing"
	"time"
)

// Segment 0 ends at timestamp 30, and the log at 70.
func TestTimeIndexMisleadsABroker(t *testing.T) {
	for _, c := range []struct {
		name              string
		times             []byte
		modified, assumed int64 // the log's modification time, and the largest timestamp according to a broker
	}{
		{"valid", timeEntries(10, 1, 30, 3), 5, 30},
		{"ends in zeros", timeEntries(10, 1, 30, 3, 0, 0), 30, 0},
		{"only zeros", make([]byte, 36), 30, 0},
		{"truncated", timeEntries(10, 1), 30, 10},
		{"last entry too low", timeEntries(10, 1, 20, 3), 30, 20},
		{"last entry too high", timeEntries(10, 1, 55, 3), 30, 55},
		{"empty, old log", []byte{}, 15, 15},
		{"empty, recent log", []byte{}, 99, 99},
		{"missing, old log", nil, 15, 15},
		{"missing, recent log", nil, 55, 55},
		{"missing, exact modification time", nil, 30, 30},
	} {
		dir := twoSegments(t, files{"0.timeindex": c.times})
		must(t, os.Chtimes(fileIn(dir, "0.log"), time.Time{}, time.UnixMilli(c.modified)))
		for target := int64(0); target <= 75; target += 5 {
			skips := c.assumed < target && target <= 30
			stops := 30 < target && target <= min(c.assumed, 70)
			_, r := find(t, dir, byTime(target), Options{})
			if (r.Misled != nil) != (skips || stops) {
				t.Errorf("%s, time %d: got %+v", c.name, target, r.Misled)
			} else if r.Misled != nil && (r.Misled.Skips != skips || !r.HasError()) {
				t.Errorf("%s, time %d: got %+v with %q", c.name, target, r.Misled, codesOf(r))
			}
		}
	}
}

func TestOnlyATrustedTimeIndexMisleadsABroker(t *testing.T) {
	const marker, points = "../.kafka_cleanshutdown", "../recovery-point-offset-checkpoint"
	zeros := make([]byte, 36)
	largest := Target{Special: MaxTimestamp}
	for _, c := range []struct {
		name    string
		changed files
		target  Target
		want    bool
	}{
		{"active, after a crash", files{"4.timeindex": zeros, marker: nil}, byTime(60), false},
		{"active, after a clean shutdown", files{"4.timeindex": zeros}, byTime(60), true},
		{"after the recovery point", files{"0.timeindex": zeros, marker: nil, points: startAt(2)}, byTime(20), false},
		{"before the recovery point", files{"0.timeindex": zeros, marker: nil, points: startAt(4)}, byTime(20), true},
		{"rebuilt with the missing .index", files{"0.timeindex": zeros, "0.index": nil}, byTime(20), false},
		{"the largest timestamp has no entry", files{"4.timeindex": {}}, largest, true},
		{"the largest timestamp is elsewhere", files{"0.timeindex": {}}, largest, false},
		{"an entry above the largest timestamp", files{"4.timeindex": timeEntries(99, 3)}, largest, true},
	} {
		_, r := find(t, twoSegments(t, c.changed), c.target, Options{})
		if (r.Misled != nil) != c.want || r.HasError() != c.want {
			t.Errorf("%s: got %+v with %q", c.name, r.Misled, codesOf(r))
		}
	}
}
