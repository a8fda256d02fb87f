package facts

import (
	"testing"
	"time"
)

func TestWrittenByBroker(t *testing.T) {
	crash := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	repair := crash.Add(time.Hour)
	for name, c := range map[string]struct {
		file        time.Time
		checkpoints []time.Time
		want        bool
	}{
		"a minute after the last checkpoint": {crash, []time.Time{crash.Add(-time.Minute)}, true},
		"by a repair":                        {repair, []time.Time{crash}, false},
		"by one that wrote a checkpoint too": {repair, []time.Time{repair, crash}, false},
		"a partition without a log dir":      {repair, nil, true},
	} {
		if got := writtenByBroker(c.file, c.checkpoints); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
