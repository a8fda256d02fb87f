package facts

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file finds Report.LastWrite, the time at which a broker last wrote a segment. It uses modification
// times, and ignores segments that were changed after the broker had stopped. kafsck status shows this time for a
// broker that didn't shut down cleanly.

// checkpointPeriod is how long a broker may have run after it wrote a checkpoint. By default it
// writes each of the periodic ones at least once a minute.
const checkpointPeriod = 2 * time.Minute

// periodicCheckpoints returns when the checkpoints were written that a running broker keeps rewriting.
func periodicCheckpoints(d *logdir.Dir) (written []time.Time) {
	for _, e := range []*logdir.Entry{d.HighWatermarks, d.RecoveryPoints, d.LogStarts} {
		if e != nil {
			written = append(written, e.ModTime)
		}
	}
	return written
}

// writtenByBroker reports whether the broker may still have been running when a file was written, given the times
// of its checkpoints. A file that is more than checkpointPeriod newer comes from a repair or a restore. A repair
// may write some of the checkpoints too, so the oldest one counts.
func writtenByBroker(file time.Time, checkpoints []time.Time) bool {
	for _, checkpoint := range checkpoints {
		if file.Sub(checkpoint) > checkpointPeriod {
			return false
		}
	}
	return true
}

// RanUntil returns when a broker last wrote its high watermarks or recovery points, or the zero time. A repair
// writes these files too, and rounds their times to two seconds so that any file system can store them. A time that is
// rounded like that, and is much later than the oldest checkpoint, is taken to be a repair's. The oldest checkpoint
// counts instead.
func RanUntil(d *logdir.Dir) (last time.Time) {
	for _, e := range []*logdir.Entry{d.HighWatermarks, d.RecoveryPoints} {
		if e == nil {
			continue
		}
		written := e.ModTime
		if all := periodicCheckpoints(d); written.Equal(place.RoundTime(written)) && !writtenByBroker(written, all) {
			written = slices.MinFunc(all, time.Time.Compare)
		}
		if written.After(last) {
			last = written
		}
	}
	return last
}

// advanceLastWrite advances LastWrite to the time of a segment, if its broker wrote it.
func (s *Report) advanceLastWrite(d *LogDir, segment *logdir.Segment) {
	written := segment.ModTime()
	if !written.After(s.LastWrite) {
		return
	}
	if d.Evidence.BrokerRunning || writtenByBroker(written, periodicCheckpoints(d.Evidence.Listing)) {
		s.LastWrite = written
	}
}
