package sanity

import (
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file asks package startup, a model of how a broker loads a log, whether a partition will load. The
// model's prediction is called the plan.
//
// p is the check of one partition, p.p the listing of its directory, and p.c the checker of the whole run.
// p.c.surveying means that status, recovery or repair runs the check, and uses the plan too. p.c.survey then has
// their options: Quick reads little more than startup does, Plans asks for a plan for every partition, and
// Unclean and NoRecoveryPoint ignore the clean-shutdown marker and the recovery point. p.assumeCrash ignores
// both for this partition. A finding's Broker field says what Kafka does about the fault.

// predictStartup checks with the model of a broker whether the partition loads. A failed
// load is an error, even if the check of the files finds none.
func (p *partitionCheck) predictStartup() {
	// A failed load is only a finding if the files are on a real disk, no broker is running, and this isn't a
	// -delete or -stray directory (SetAside). The check must also have read the logs, or be a quick survey.
	reportsFailure := p.c.onDisk && !p.env.live && !p.env.marker.SetAside() && (p.hasReadLogs || p.c.survey.Quick)
	if !reportsFailure && !p.c.surveying {
		return
	}
	o := p.c.store.StartupOptions(p.p)
	o.OnlyOutcome = !p.c.surveying // a plain check doesn't need the details of the prediction
	o.Clean = o.Clean && !p.unclean()
	if p.assumeCrash || p.c.survey.NoRecoveryPoint {
		o.RecoveryPoint = 0
	}
	// Avoid reading the logs a second time, unless the survey wants a plan for every partition.
	if !o.Clean && !p.c.survey.Plans && p.recoversUnchanged(o) {
		return
	}
	// Unreadable files are reported where they were read.
	p.plan, p.planErr = startup.Partition(p.ctx, p.p, o)
	if reportsFailure && p.planErr == nil && !p.plan.Loads {
		p.loadFails(p.plan)
	}
}

// unclean reports whether the clean-shutdown marker is to be ignored.
func (p *partitionCheck) unclean() bool { return p.assumeCrash || p.c.survey.Unclean }

// recoversUnchanged reports whether the check has seen every batch, and nothing at which
// a recovery stops or fails. The model needn't read the logs again then.
func (p *partitionCheck) recoversUnchanged(o startup.Options) bool {
	sawEveryBatch := p.endOffset >= o.LogStart && p.c.options.Depth != Headers && len(p.c.store.Filter().Segments(p.p.Segments)) == len(p.p.Segments)
	// The partition has no leftover or unknown files and no v0 or v1 messages. Nothing suggests that a broker's
	// replay of the producers would differ from the check's, and there weren't too many producers to follow
	// (crowded).
	plain := len(p.p.Leftovers)+len(p.p.Other) == 0 && !p.sawLegacy && !p.producers.replayMayDiffer && !p.trust.partition.any(crowded)
	// Two more cases are left to the model. Releases before 3.8 have further ways to fail, such as a first unstable
	// offset outside the log. And the metadata log doesn't load with another topic id than its fixed one.
	oldRelease := o.Version.Before(3, 8)
	lacksMetadataID := p.p.Dir.IsMetadata() && p.topicID != startup.MetadataTopicID
	if !sawEveryBatch || !plain || p.report.hasProblems() || oldRelease || lacksMetadataID {
		return false
	}
	// Recovery also fails if a log needs more entries than an index can hold. The .timeindex has the larger
	// entries, so it holds fewer. A log needs at most one for each index interval, and for each batch.
	const margin = 2 // a .timeindex already counts as full while its last slot is free, so stay below that
	slots := int64(o.MaxIndexSize/indexfile.TimeEntrySize) - margin
	return !slices.ContainsFunc(p.p.Logs(), func(log logdir.Entry) bool { return log.Size/max(o.Interval, recordbatch.HeaderSize) >= slots })
}

// planShowsProblems reports whether the model has found more than an incomplete last batch.
func (p *partitionCheck) planShowsProblems() bool {
	// Lost is what startup deletes. PastEnd is what stays in the newest segment beyond the broker's log end
	// offset.
	return p.planErr != nil || p.plan != nil && (!p.plan.Loads || p.plan.Lost.Records > 0 || p.plan.PastEnd.Any())
}

// loadFails reports the cause of a failed load as an error. If there is already a finding about
// that cause, it updates the finding instead.
func (p *partitionCheck) loadFails(plan *startup.Prediction) {
	fails := plan.Failure
	broker := "the partition does not load, so the broker does not start"
	if plan.TakesLogDirOffline() {
		broker = "the partition does not load: the broker takes the log dir offline"
	}
	for _, f := range p.report.findings {
		switch {
		case !plan.FailsAt(f): // unrelated to the failure
		// The finding is about an .index entry that makes the load fail in the .log.
		case f.Severity == finding.Error && f.File != fails.File:
			f.Broker = broker
			return
		// The finding is about the same place, but didn't say that it stops the load.
		case f.Position == fails.Position && (f.Severity == finding.Warning || f.Code == finding.LogZeroTail):
			f.Severity, f.Broker = finding.Error, broker+": "+fails.Error()
			return
		case f.Severity == finding.Error: // the file already has an error
			return
		}
	}
	f := finding.At(startup.Code(fails.Reason), fails.File)
	f.Severity, f.Position, f.Message, f.Broker = finding.Error, fails.Position, fails.Error(), broker
	p.report.add(f)
}
