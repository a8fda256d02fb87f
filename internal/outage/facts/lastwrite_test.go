package facts

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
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

// checkpointed sets the times of the high watermarks and the log starts, counted from sceneTime.
func checkpointed(watermarks, logStarts time.Duration) step {
	return func(s *scene) {
		d := s.Partition.LogDir()
		d.HighWatermarks.ModTime = time.UnixMilli(sceneTime).Add(watermarks)
		d.LogStarts = &logdir.Entry{ModTime: time.UnixMilli(sceneTime).Add(logStarts)}
		d.RecoveryPoints = nil
	}
}

func TestUntilWhenABrokerRan(t *testing.T) {
	expect := rule(t, func(s *scene) time.Duration { return RanUntil(s.Partition.LogDir()).Sub(time.UnixMilli(sceneTime)) })
	expect("the checkpoints are close", time.Minute, checkpointed(time.Minute, 0))
	expect("a repair's rounded time", 0, checkpointed(time.Hour, 0))
	expect("a broker's exact time", time.Hour+1, checkpointed(time.Hour+1, 0))
}

func TestAnOlderSegmentIsNotTheLastWrite(t *testing.T) {
	s := readScene(t, writeLogDir(t, 0, sceneSegments()...))
	want := s.report.LastWrite
	s.report.advanceLastWrite(s.LogDir, &logdir.Segment{Log: &logdir.Entry{ModTime: want.Add(-time.Second)}})
	if !s.report.LastWrite.Equal(want) {
		t.Errorf("got %s, want %s", s.report.LastWrite, want)
	}
}
