package facts

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// Expire is the action of an AfterStart for an EarlyExpiry.
const Expire = "expire"

// EarlyExpiry is what the first retention pass deletes, but would keep if the time indexes were right.
type EarlyExpiry struct {
	// Cause is the fault of the first .timeindex that makes its segment look too old.
	Cause                   *finding.Finding
	FirstOffset, LastOffset int64
	// Records counts each offset as one.
	Records, Bytes int64
}

// earlyExpiry runs the model of retention twice: with the times that the broker believes, and with those in the logs. It
// returns the difference, or nil. Retention only deletes from the beginning of a log, so a segment that looks old is
// safe as long as an earlier one stays.
func (s *Report) earlyExpiry(r *Replica, limits retention.Limits) *EarlyExpiry {
	faults := r.timeIndexFaults()
	if len(faults) == 0 {
		return nil
	}
	hasNoBatches := func(s logdir.Segment) bool { return r.State.SegmentEnds[s.BaseOffset].Position == 0 }
	segments := slices.DeleteFunc(slices.Clone(r.Partition.AfterSwaps().Segments), hasNoBatches)
	now := s.store.Now()
	believed, actual, err := r.dateSegments(segments, faults, limits, now)
	if err != nil {
		return nil // the check reports unreadable files
	}
	due := retention.Due(actual, limits, now)
	deleted := retention.Due(believed, limits, now)
	if deleted <= due {
		return nil
	}
	e := &EarlyExpiry{
		Cause:       faults[segments[due].BaseOffset],
		FirstOffset: max(segments[due].BaseOffset, limits.LogStart),
		LastOffset:  believed[deleted-1].End - 1,
	}
	if e.LastOffset < e.FirstOffset { // DeleteRecords has already removed them
		return nil
	}
	for _, segment := range believed[due:deleted] {
		e.Bytes += segment.Size
	}
	e.Records = e.LastOffset - e.FirstOffset + 1
	return e
}

// timeIndexFaults returns a problem of each damaged .timeindex, by base offset.
func (r *Replica) timeIndexFaults() map[int64]*finding.Finding {
	faults := map[int64]*finding.Finding{}
	for _, f := range r.Findings {
		if finding.IsProblem(f) && f.Code.Area() == finding.AreaIndex && kindOf(f) == logdir.KindTimeIndex {
			faults[logdir.ParseName(filepath.Base(f.File)).BaseOffset] = f
		}
	}
	return faults
}

// dateSegments returns the segments as the broker sees them, and as they are. The two only differ where a fault makes a
// segment look expired.
func (r *Replica) dateSegments(segments []logdir.Segment, faults map[int64]*finding.Finding, limits retention.Limits, now time.Time) (believed, actual []retention.Segment, err error) {
	for _, s := range segments {
		end := r.State.SegmentEnds[s.BaseOffset]
		dated := retention.Segment{End: end.NextOffset, Size: end.Position}
		if dated.Largest, err = r.timeAfterStartup(&s, limits, now); err != nil {
			return nil, nil, err
		}
		believed = append(believed, dated)
		if faults[s.BaseOffset] != nil && limits.Expired(dated.Largest, now) {
			if dated.Largest, err = retention.Newest(&s); err != nil {
				return nil, nil, err
			}
			dated.Largest = max(dated.Largest, end.MaxTimestamp) // Newest begins at an entry that may be wrong
		}
		actual = append(actual, dated)
	}
	return believed, actual, nil
}

// CausesEarlyExpiry reports whether the problem is the Cause of its replica's EarlyExpiry.
func (p *Problem) CausesEarlyExpiry() bool {
	return p.Replica != nil && p.Replica.ExpiresEarly != nil && p.Finding == p.Replica.ExpiresEarly.Cause
}

// escalate makes the problem that causes the expiry an error with lost records. e may be nil.
func (e *EarlyExpiry) escalate(p *Problem) {
	if e == nil || p.Finding != e.Cause {
		return
	}
	p.Severity = finding.Error
	p.Lost = true
	p.Records = e.Records
	p.Bytes = e.Bytes
	p.FirstOffset = e.FirstOffset
	p.LastOffset = e.LastOffset
}
