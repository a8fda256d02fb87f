package facts

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// Retention may delete records right after startup: all of a partition after a long outage or a restore from an old
// backup, and recent ones if a wrong .timeindex makes them look old (earlyexpiry.go). This file predicts that.

// forecastRetention sets r.ExpiresEarly or r.Expires, if one of them applies.
func (s *Report) forecastRetention(r *Replica) {
	c := s.store.Config(r.Partition)
	if !r.loadsAtNextStart() || !s.store.DeletesByRetention(r.Partition, c) {
		return
	}
	limits := retention.Limits{Ms: c.RetentionMs.Value, Bytes: c.RetentionBytes.Value}
	limits.LogStart = situation.LogStartOf(r.Partition).Checkpointed()
	r.RetentionGuess = retentionGuess(c)
	r.ExpiresEarly = s.earlyExpiry(r, limits)
	if r.ExpiresEarly == nil && !c.RemoteStorage.Value {
		s.warnIfRetentionEmpties(r, c, limits)
	}
}

// warnIfRetentionEmpties sets r.Expires if the first retention pass empties the partition. That is normal for Kafka, so
// it is only a warning, and is no reason not to start the broker.
func (s *Report) warnIfRetentionEmpties(r *Replica, c store.TopicConfig, limits retention.Limits) {
	f := finding.At(finding.RetentionDue, r.Path)
	f.Offset = max(r.State.StartOffset, limits.LogStart)
	f.LastOffset = r.State.EndOffset - 1
	// A partition without records has nothing to lose.
	if f.LastOffset < f.Offset {
		return
	}
	emptied, newest := r.emptiedByRetention(limits, s.store.Now())
	newestUnit := timeunit.OfRecord(newest)
	r.TimeUnit = cmp.Or(newestUnit, r.TimeUnit) // a quick check may have read no batch
	if !emptied {
		return
	}
	cause := "retention.bytes is 0"
	if limits.Bytes != 0 {
		period := text.Period(time.Duration(limits.Ms) * time.Millisecond)
		cause = "all its records are older than " + period
		if newestUnit == timeunit.Seconds {
			cause = "its timestamps seem to be in seconds instead of milliseconds, which dates them to 1970, more than " + period + " ago"
		}
	}
	verb := "empties"
	if r.RetentionGuess != "" {
		verb = "may empty"
	}
	f.Message = fmt.Sprintf("retention %s %s right after startup, because %s (the limit in %s)", verb, r.Name, cause, decidingLimit(c).Source.Phrase())
	r.Expires = &f
}

// reportedTimeUnit returns the wrong unit of timestamps that a finding names, if there is one.
func reportedTimeUnit(findings []*finding.Finding) timeunit.Unit {
	for _, f := range findings {
		if f.Code == finding.TimestampUnit && f.Detail.LogTimestamp != nil {
			return timeunit.OfRecord(*f.Detail.LogTimestamp)
		}
	}
	return ""
}

// loadsAtNextStart reports whether a stopped broker is going to serve the replica.
func (r *Replica) loadsAtNextStart() bool {
	stopped := !r.LogDir.Evidence.BrokerRunning && situation.PlaceOf(r.Partition).Value != situation.Copy
	hasNoSuffix := r.Name.Marker == logdir.NoMarker // such as -delete or -stray
	return stopped && hasNoSuffix && r.State.StartupAction == evidence.Stays
}

// emptiedByRetention reports whether retention deletes every segment that has batches, and there is at least one.
// It begins with the newest segment, which usually gives the answer. Unreadable files are reported elsewhere.
// newest is the timestamp by which retention judges that segment.
func (r *Replica) emptiedByRetention(limits retention.Limits, now time.Time) (emptied bool, newest int64) {
	var segments []retention.Segment
	for _, s := range slices.Backward(r.Partition.AfterSwaps().Segments) {
		end := r.State.SegmentEnds[s.BaseOffset]
		if end.Position == 0 { // the segment has no batches
			continue
		}
		largest, err := r.timeAfterStartup(&s, limits, now)
		if len(segments) == 0 {
			newest = largest
		}
		// Only retention.bytes=0 deletes the newest segment before it has expired.
		newestSurvives := len(segments) == 0 && limits.Bytes != 0 && !limits.Expired(largest, now)
		if err != nil || newestSurvives {
			return false, newest
		}
		segments = append(segments, retention.Segment{End: end.NextOffset, Size: end.Position, Largest: largest})
	}
	slices.Reverse(segments)
	return len(segments) > 0 && retention.Due(segments, limits, now) == len(segments), newest
}

// timeAfterStartup returns the timestamp by which retention judges a segment. If startup rebuilds its .timeindex, the
// batches after the last entry count too, but they are only read if that entry has expired.
func (r *Replica) timeAfterStartup(s *logdir.Segment, limits retention.Limits, now time.Time) (int64, error) {
	// The simulation ends at a failure, so it doesn't show which indexes a later startup would trust.
	failsToLoad := r.Prediction != nil && !r.Prediction.Loads
	if !failsToLoad && !r.startupRebuildsIndexes(s, r.State.SegmentEnds[s.BaseOffset].NextOffset) {
		return retention.AsLoaded(s)
	}
	if largest, err := retention.Largest(s); err != nil || !limits.Expired(largest, now) {
		return largest, err
	}
	return retention.Newest(s)
}

// startupRebuildsIndexes reports whether startup rebuilds the indexes of a segment that ends at next.
func (r *Replica) startupRebuildsIndexes(s *logdir.Segment, next int64) bool {
	// The Prediction is the outcome of simulating startup. The simulation is only skipped after a crash, if the check
	// found that recovery leaves the log unchanged. The broker then recovers the last segment, and those that end
	// above the recovery point.
	if r.Prediction == nil {
		flushed := situation.RecoveryPointOf(r.Partition).Value
		isLast := r.Partition.NextBaseOffset(s.BaseOffset) < 0
		return isLast || next > flushed
	}
	d := r.decisionAbout(filepath.Clean(s.Log.Path))
	return d != nil && d.Rebuilds()
}

// Amount is a number of partition directories, and of the records in them. Where the records weren't counted, each
// offset counts as one.
type Amount struct {
	Partitions int   `json:"partitions"`
	Records    int64 `json:"records"`
}

func (a *Amount) add(f *finding.Finding) {
	a.Partitions++
	a.Records += f.Records()
}

// Cautions returns what retention empties right after startup, and what earlier startups
// have renamed to -stray.
func (s *Report) Cautions() (expiring, strays Amount) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Expires != nil {
				expiring.add(r.Expires)
			}
			for _, f := range r.Findings {
				if f.Code == finding.StrayRecords {
					strays.add(f)
				}
			}
		}
	}
	return expiring, strays
}

// ExpiredEarly returns what retention may have deleted too early, and is still in files that startup removes.
func (s *Report) ExpiredEarly() (deleted Amount) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool { return f.Code == finding.ExpiredEarly }); i >= 0 {
				deleted.add(r.Findings[i])
			}
		}
	}
	return deleted
}
