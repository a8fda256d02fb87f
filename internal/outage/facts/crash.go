package facts

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
)

// lacksOnlyItsEnd reports whether a crash has taken the end of the log, and the log has no other damage.
func (r *Replica) lacksOnlyItsEnd() bool {
	found := false
	for _, f := range r.Findings {
		if f.Severity == finding.Info || !f.Code.Class().HarmsLog() {
			continue
		}
		if !crash.IsLostEnd(r.Partition, f) {
			return false
		}
		found = true
	}
	return found
}

// LostEnds counts the replicas that have a LostEnd, unless it may only be preallocated space.
func (s *Report) LostEnds() int { return len(s.WithLostEnd()) }

// WithLostEnd returns the replicas that LostEnds counts.
func (s *Report) WithLostEnd() (replicas []*Replica) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.endsIncomplete() {
				replicas = append(replicas, r)
			}
		}
	}
	return replicas
}

// IsLostEnd reports whether the problem is only that a crash has taken the end of a log.
func (p *Problem) IsLostEnd() bool {
	return p.Replica != nil && p.Replica.LostEnd && !p.FailsStartup && crash.MayBeLostEnd(p.Finding)
}

// LostPeriod returns the time from the newest record that is left until the crash. The records of a LostEnd were written
// within it. It is unknown if the records have no timestamps, or ones from the future.
func (r *Replica) LostPeriod() (period time.Duration, known bool) {
	if !r.LostEnd {
		return 0, false
	}
	for _, segment := range slices.Backward(r.Partition.Segments) {
		if end := r.State.SegmentEnds[segment.BaseOffset]; end.Batches > 0 {
			period = RanUntil(r.Partition.LogDir()).Sub(time.UnixMilli(end.MaxTimestamp))
			return max(period, 0), end.MaxTimestamp >= 0 && period > -checkpointPeriod
		}
	}
	return 0, false
}

// FirstOpenOffset returns the first offset of the oldest transaction that is open after a plain restart.
func (r *Replica) FirstOpenOffset() (offset int64, isOpen bool) {
	if oldest := r.openAfterStartup(); oldest != nil {
		return oldest.CurrentTxnFirstOffset, true
	}
	return 0, false
}

// HasOpenTransaction reports whether a transaction holds back read_committed consumers after a plain restart.
func (r *Replica) HasOpenTransaction() bool { return r.openAfterStartup() != nil }

// StoredSize returns the size of the replica's logs in bytes.
func (r *Replica) StoredSize() int64 { return largestStoredSize([]*Replica{r}) }
