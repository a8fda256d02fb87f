package facts

// This file turns what the simulated startup does to a log into problems. If the check of the files has found the cause,
// the problem has that finding, so that every command gives the fault the same code and file.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

// predictedProblems returns the problems that the simulation of startup shows.
func (r *Replica) predictedProblems() (all []*Problem) {
	prediction := r.Prediction
	if prediction == nil {
		return nil
	}
	// The load fails, and no finding explains why.
	if f := prediction.Failure; f != nil && !slices.ContainsFunc(r.Findings, r.loadFailsAt) {
		p := r.NewProblem(simulated(startup.Code(f.Reason), f.File, f.Error()))
		p.FailsStartup = true
		all = append(all, p)
	}
	// The simulation may have read a batch that a running broker was still writing, so it only counts if a finding
	// confirms the damage.
	unconfirmed := r.LogDir.Evidence.BrokerRunning && !slices.ContainsFunc(r.Findings, r.logDamageOutlastsStartup)
	neverServed := r.Name.Marker.IsDeleteOrStray()
	if neverServed || unconfirmed {
		return all
	}
	if d := r.firstLoss(); d != nil {
		p := r.NewProblem(r.causeOfLoss(d))
		p.setDataAtStake(&prediction.Lost)
		p.TruncatedAtStartup = true
		p.Lost = prediction.Lost.IntactBatches > 0
		if r.inSnapshot() {
			p.Lost = false
			p.Harmless = true
		}
		all = append(all, p)
	}
	// PastEnd are records that stay in the newest segment, at or past the log end offset that the broker
	// computes. Fetches of them fail, and new records get the same offsets.
	if prediction.PastEnd.Any() {
		p := r.NewProblem(r.causeOfWrongEnd("the log ends before its last records"))
		p.setDataAtStake(&prediction.PastEnd)
		p.Lost = true
		all = append(all, p)
	}
	return all
}

// simulated returns the finding for a fault that only the simulation shows. Its message says what startup does.
func simulated(code finding.Code, file, message string) *finding.Finding {
	f := finding.At(code, file)
	f.Severity = finding.Error
	f.Message = message
	f.Broker = ""
	return &f
}

// causeOfLoss returns why startup removes records. d is its first action that does.
func (r *Replica) causeOfLoss(d *startup.Decision) *finding.Finding {
	const message = "startup truncates the log"
	if r.indexEndsBelowStart(d) {
		return r.causeOfWrongEnd(message)
	}
	if truncation := r.lastTruncationUpTo(d.BaseOffset); truncation != nil {
		if cause := r.firstError(func(f *finding.Finding) bool { return isAt(f, truncation) }); cause != nil {
			return cause
		}
		// A log that ends below its start offset after a truncation has that damage to blame, and not its checkpoint.
		if truncation.Damage != "" {
			return simulated(startup.Code(string(truncation.Damage)), truncation.File, message)
		}
	}
	return simulated(startup.Code(d.Reason), d.File, message)
}

// lastTruncationUpTo returns the truncation from which a loss in a segment follows, or nil. It may be in an earlier segment:
// cutting zeros off a closed segment loses no record, but recovery then deletes all later segments.
func (r *Replica) lastTruncationUpTo(baseOffset int64) *startup.Decision {
	for i := range slices.Backward(r.Prediction.Decisions) {
		d := &r.Prediction.Decisions[i]
		// A truncated segment is deleted too if the log then ends before its start.
		isDeletedAfterwards := d.Action == startup.Delete && d.Position >= 0
		isTruncated := d.Action == startup.Truncate || isDeletedAfterwards
		if isTruncated && d.BaseOffset <= baseOffset {
			return d
		}
	}
	return nil
}

// isAt reports whether a finding is about the damaged bytes at which startup truncates a log.
func isAt(f *finding.Finding, truncation *startup.Decision) bool {
	return f.File == truncation.File && f.Position == truncation.Position && f.Code.Class() == finding.BrokenBytes
}

// causeOfWrongEnd returns why startup takes a wrong offset for the end of the log.
func (r *Replica) causeOfWrongEnd(message string) *finding.Finding {
	if cause := r.firstError(func(f *finding.Finding) bool { return f.Does(finding.WrongLogEnd) }); cause != nil {
		return cause
	}
	// After a clean shutdown the end comes from the index, otherwise from the offsets.
	if r.Prediction.Options.Clean {
		return simulated(finding.IndexOffsetMismatch, r.Path, message)
	}
	isMisplaced := func(f *finding.Finding) bool { return f.Code.Class() == finding.Misplaced && r.isInNewestLog(f) }
	if cause := r.firstError(isMisplaced); cause != nil {
		return cause
	}
	return simulated(finding.OffsetNotIncreasing, r.Path, message)
}

func (r *Replica) isInNewestLog(f *finding.Finding) bool {
	newest := r.Partition.Newest()
	return newest != nil && f.File == newest.Log.Path
}

// firstError returns the error that sanity-check shows first among those that match, or nil.
func (r *Replica) firstError(matches func(*finding.Finding) bool) (first *finding.Finding) {
	for _, f := range r.Findings {
		if f.Severity != finding.Error || !matches(f) {
			continue
		}
		if first == nil || faults.WorstFirst(f, first) < 0 {
			first = f
		}
	}
	return first
}

// indexEndsBelowStart reports whether startup deletes a segment only because the newest .index is wrong. After a
// clean shutdown, the broker finds the log end through that index. If the result is below the checkpointed log
// start offset, it deletes the segments, although the records really reach that offset.
func (r *Replica) indexEndsBelowStart(d *startup.Decision) bool {
	belowStart := startup.Code(d.Reason) == finding.CheckpointOffsetOutOfRange
	return belowStart && r.Prediction.Options.Clean && r.State.EndOffset >= r.Prediction.Options.LogStart
}

// inSnapshot reports whether this is a metadata log whose newest snapshot has all of its
// records. A node whose log ends too early goes on from there
// (KafkaMetadataLog.truncateToLatestSnapshot).
func (r *Replica) inSnapshot() bool {
	snapshots := r.Partition.KRaftSnapshots // the KRaft snapshots, whose names end in .checkpoint
	if !r.Name.IsMetadata() || len(snapshots) == 0 {
		return false
	}
	snapshotEnd := snapshots[len(snapshots)-1].ParsedName.BaseOffset // the offset in a snapshot's name is its end
	return max(r.State.EndOffset, r.Prediction.Lost.LastOffset+1) <= snapshotEnd
}

func (p *Problem) setDataAtStake(x *startup.Loss) {
	p.Records, p.Bytes, p.FirstOffset, p.LastOffset = x.Records, x.Bytes, x.FirstOffset, x.LastOffset
}

// firstLoss returns where startup begins to remove records, or nil. An incomplete batch
// at the end doesn't count: it was still being written when the machine stopped. If it had
// been acknowledged nevertheless, other files show that records are missing.
//
// An intact batch counts even without records. For example, a repair that was killed before its truncation has left a
// placeholder after the incomplete batch, and without that placeholder the broker would reuse offsets.
func (r *Replica) firstLoss() *startup.Decision {
	i := slices.IndexFunc(r.Prediction.Decisions, func(d startup.Decision) bool { return d.Lost.Any() })
	if i < 0 {
		return nil
	}
	lost := &r.Prediction.Lost
	mayNotBeAcknowledged := r.LostEnd && !r.hasProvedLoss()
	onlyIncompleteEnd := mayNotBeAcknowledged || lost.Records == 0 || startup.Code(r.Prediction.Decisions[i].Reason).IsTail()
	if lost.IntactBatches == 0 && onlyIncompleteEnd {
		return nil
	}
	return &r.Prediction.Decisions[i]
}
