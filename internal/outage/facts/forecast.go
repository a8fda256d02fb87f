package facts

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// This file builds the forecast that kafsck recovery prints. It combines each partition's Prediction with what happens
// afterwards: the broker may delete the directory, rename it to -stray, or truncate the log to match the leader.

// Forecast is what the next startup does, for each partition and in all.
type Forecast struct {
	// ByLogDir has the partitions of each log dir, Unknown those that can't be predicted.
	ByLogDir map[*LogDir][]*PartitionForecast
	Unknown  []*Replica

	// Plans counts the partitions that have a forecast, and Fails the ones that don't load.
	Plans, Fails int
	Lost         startup.Loss     // removed by startup
	PastEnd      startup.Loss     // stays in the files, but past the log end offset that the broker computes
	Missing      int64            // offsets that are already lost before startup
	After        map[string]int64 // records, by the action of an AfterStart
	Work         startup.Work
	// Damage means that something is or will be lost, or that the broker doesn't start.
	Damage bool
}

// PartitionForecast is everything that happens to a partition.
type PartitionForecast struct {
	*startup.Prediction
	Replica *Replica
	After   []AfterStart
	// Missing counts the offsets that are lost already, from First to Last.
	Missing, First, Last int64
	// Interval and MaxIndexSize are the settings with which indexes are rebuilt.
	Interval, MaxIndexSize store.Setting[int64]
	// Findings are the reasons not to start the broker that the Prediction doesn't show.
	Findings []*finding.Finding
}

// MissingIsLowerBound reports whether at least Missing offsets are lost, and perhaps more.
func (f *PartitionForecast) MissingIsLowerBound() bool {
	return f.Replica.State.MayLackMore() && !f.lacksDirectory()
}

// lacksDirectory means that Missing may be too high, because no file shows how many offsets retention had deleted.
func (f *PartitionForecast) lacksDirectory() bool { return f.Replica.Partition == nil }

// MissingIsLowerBound reports whether the partitions together lack at least Missing offsets, and perhaps more.
func (f *Forecast) MissingIsLowerBound() bool {
	var all []*PartitionForecast
	for _, partitions := range f.ByLogDir {
		all = append(all, partitions...)
	}
	return slices.ContainsFunc(all, (*PartitionForecast).MissingIsLowerBound) && !slices.ContainsFunc(all, (*PartitionForecast).lacksDirectory)
}

// AfterStart is what a broker does with records after it has loaded the logs.
type AfterStart struct {
	Action  string `json:"action"`  // delete, stray, truncate or expire
	Records int64  `json:"records"` // from the headers of all batches
}

// Truncate means that a follower removes records that its leader doesn't have.
const Truncate = "truncate"

// Damage reports whether the partition is unavailable or lacks records after startup. The deletion of expired records
// and truncation by a follower are normal.
func (f *PartitionForecast) Damage() bool {
	worst, state := f.Replica.worstProblem, f.Replica.State
	strays := state.StartupAction == evidence.Stray && !state.Retired
	stops := worst != nil && worst.FailsStartup
	unavailable := !f.Loads || strays || stops
	lacksRecords := f.Lost.Any() || f.PastEnd.Any() || f.Missing > 0 || f.Replica.ExpiresEarly != nil
	return unavailable || lacksRecords
}

// Forecast returns what the next startup does to the log dirs of a report. The report must have been read with
// Options.Forecast, which simulates the loading of every partition.
func (s *Report) Forecast(ctx context.Context) *Forecast {
	f := &Forecast{ByLogDir: map[*LogDir][]*PartitionForecast{}, Lost: startup.NoLoss(), PastEnd: startup.NoLoss(), After: map[string]int64{}}
	f.Damage = slices.ContainsFunc(s.Problems, func(p *Problem) bool { return p.FailsStartup || p.Lost })
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Err != nil {
				f.Unknown = append(f.Unknown, r)
			} else if r.existed() { // false for a missing directory of which no file proves a record
				f.add(s.forecastOf(ctx, r))
			}
		}
	}
	return f
}

func (f *Forecast) add(forecast *PartitionForecast) {
	f.ByLogDir[forecast.Replica.LogDir] = append(f.ByLogDir[forecast.Replica.LogDir], forecast)
	f.Plans++
	f.Lost.Add(forecast.Lost)
	f.PastEnd.Add(forecast.PastEnd)
	f.Missing += forecast.Missing
	f.Work.Add(forecast.Work())
	f.Damage = f.Damage || forecast.Damage()
	for _, a := range forecast.After {
		f.After[a.Action] += a.Records
	}
	if !forecast.Loads {
		f.Fails++
	}
}

func (s *Report) forecastOf(ctx context.Context, r *Replica) *PartitionForecast {
	f := &PartitionForecast{Prediction: r.Prediction, Replica: r}
	f.Missing, f.First, f.Last = r.State.Gone()
	if r.Partition == nil { // the directory is missing
		return f
	}
	config := s.store.LoadConfig(r.Partition)
	f.Interval, f.MaxIndexSize = config.IndexInterval, config.MaxIndexSize
	// If the broker stops before it loads any partition of this log dir, the partition fails and keeps all its records.
	if r.LogDir.Refusal != nil {
		f.Prediction = startup.Untouched(r.Partition, r.Prediction.Options, r.LogDir.Refusal)
	}
	for _, x := range r.Findings {
		if finding.IsProblem(x) && r.isBeyondPrediction(x) {
			f.Findings = append(f.Findings, x)
		}
	}
	const wholeLog int64 = 0
	action, from := string(r.State.StartupAction), wholeLog
	if leader := r.Leader(s.replicas[r.key()]); action == "" && leader != nil {
		action, from = Truncate, r.TruncatedTo(leader)
	}
	if action != "" && from < r.State.EndOffset {
		records, _, err := r.countRecordsFrom(ctx, from)
		if err != nil {
			s.Unread = append(s.Unread, err)
		}
		// Deleting or renaming the directory is worth reporting even without records. A truncation isn't.
		if records > 0 || action != Truncate {
			f.After = []AfterStart{{action, records}}
		}
	}
	if e := r.ExpiresEarly; e != nil && f.Loads {
		f.After = append(f.After, AfterStart{Expire, e.Records})
	}
	return f
}

// isBeyondPrediction reports whether a finding has an effect at startup that the prediction doesn't show.
func (r *Replica) isBeyondPrediction(f *finding.Finding) bool {
	if r.loadFailsAt(f) { // the prediction shows that
		return false
	}
	switch f.Code {
	case finding.OwnerMismatch, finding.TransactionGhost, finding.SnapshotMismatch, finding.SegmentsTruncated:
		return true
	}
	// The prediction only covers loading the log. So it also misses an incomplete batch or zeros that stay at the end
	// of a log that loads, and intact files that don't match the broker's id, mode, release or settings (AreaStart).
	tailRemains := f.Code.IsTail() && r.Prediction.Loads && r.logDamageOutlastsStartup(f)
	return r.stopsOutsideLoading(f) || f.Code == finding.PartitionDuplicate || f.Code.Area() == finding.AreaStart || tailRemains
}

// Objections returns the reasons not to start the broker that concern the log dir itself: its problems, and the
// conditions for startup that couldn't be verified.
func (d *LogDir) Objections() (all []*finding.Finding) {
	for _, f := range d.Findings {
		if d.problemOf(f) != nil {
			all = append(all, f)
		}
	}
	for i := range d.unverified {
		all = append(all, &d.unverified[i])
	}
	return all
}

// TruncatedTo returns the offset to which the replica truncates its log as a follower.
func (r *Replica) TruncatedTo(leader *Replica) int64 {
	// ok is false if there are no leader epochs to compare.
	to, ok := leaderepoch.Divergence(leader.State.Epochs, leader.State.EndOffset, r.State.Epochs, r.State.EndOffset)
	if !ok {
		return min(leader.State.EndOffset, r.State.EndOffset)
	}
	return to
}

// Leader returns the replica among others that leads this one after startup. That is only predictable if exactly
// one broker is in sync. It returns nil otherwise, and if that broker is r's own, or its replica isn't among
// others.
func (r *Replica) Leader(others []*Replica) *Replica {
	if len(r.Copies.InSync) != 1 || r.Copies.InSync[0] == r.LogDir.Evidence.NodeID() {
		return nil
	}
	i := slices.IndexFunc(others, func(o *Replica) bool {
		hasNoSuffix := o.Name.Marker == logdir.NoMarker // such as -delete or -stray
		return o.LogDir.Evidence.NodeID() == r.Copies.InSync[0] && hasNoSuffix
	})
	if i < 0 {
		return nil
	}
	return others[i]
}

// Listed returns how many partition directories of the log dir exist, among those that the user selected.
// Replicas also has the partitions whose directories are missing.
func (d *LogDir) Listed() int { return len(d.Replicas) - len(d.missingPartitions) }

// Name returns the partition with its suffix, such as -delete.
func (f *PartitionForecast) Name() string {
	if f.Marker == logdir.NoMarker {
		return f.Partition
	}
	return filepath.Base(f.Path)
}
