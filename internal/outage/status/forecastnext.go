package status

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// This file has the advice with which kafsck recovery ends. That is the step of status, whose verdict recovery shares, except
// where a forecast covers less than status does.

// Advice returns the "next:" line of recovery. paths are the PATHs that the user gave.
func (f *Forecast) Advice(paths []string) advice.Step {
	switch {
	case f.Start != facts.Yes:
		return f.beforeStart()
	case len(f.NonVoters) > 0: // a controller may have to be added to the KRaft quorum again after it has started
		return f.Next
	case f.brokersRun():
		return f.besideRunningBroker(paths)
	case f.unloadableRisk != nil:
		step := f.unloadableRisk.Remedy
		step.Why = "startup would succeed, but " + f.unloadableRisk.Message()
		return step
	}
	return f.forSafeStart(paths)
}

// besideRunningBroker returns the advice of recovery if nothing speaks against the next startup of a running broker.
// The step of status would be to start that broker.
func (f *Forecast) besideRunningBroker(paths []string) advice.Step {
	if len(paths) == 0 { // the log dirs come from --config
		for _, d := range f.Dirs {
			paths = append(paths, d.Path)
		}
	}
	step := advice.Do("check all files", advice.Kafsck("sanity-check").Paths(paths...))
	step.Why = "the broker is running now. Its next startup would load these logs, but a broker doesn't notice every kind of damage"
	return step
}

// forSafeStart returns the advice of recovery if nothing that it has read speaks against startup.
func (f *Forecast) forSafeStart(paths []string) advice.Step {
	// A partition that is named without its log dir (which is then not FullyChecked) is always simulated as after a
	// crash. That is misleading if the log dir was shut down cleanly.
	cleanDir := slices.IndexFunc(f.Dirs, func(d *facts.LogDir) bool { return !d.FullyChecked && d.Clean })
	isOfCopies := slices.ContainsFunc(f.Dirs, func(d *facts.LogDir) bool { return d.OutsideLogDir })
	// The worst problem is left to startup, but isn't harmless: the broker must fetch records again.
	fetchesAgain := len(f.Problems) > 0 && f.Problems[0].Action == advice.ToStart && !f.Problems[0].Harmless
	startupRepairsLog := (fetchesAgain || f.Lost.Any()) && !isOfCopies
	check := advice.Kafsck("status", "--full")
	step := advice.Step{Instruction: "check whether it is safe to start the broker"}
	switch {
	case cleanDir >= 0:
		step = advice.Do("to see what the next startup really does, check the whole log dir", advice.Kafsck("recovery").Paths(f.Dirs[cleanDir].Path))
	case f.Unchosen > 0: // the broker also loads the partitions that the user has left out, and needs room for them
		for _, d := range f.Dirs {
			check = check.Paths(d.Path)
		}
		step.Why = "the selected partitions would load, but the other partitions were not checked"
		step.Commands = []advice.Command{check}
	case startupRepairsLog && !f.Next.IsZero() && !f.Next.ReadOnly:
		return f.Next // it has the faster start already
	case len(paths) == 0: // the log dirs come from --config
		step = advice.Do("start the broker")
	default: // a forecast says little about the segments that startup doesn't read
		step.Why = "startup would succeed, but a broker doesn't notice every kind of damage"
		step.Commands = []advice.Command{check.Paths(paths...)}
	}
	return f.withFasterStart(step)
}

// beforeStart returns the step of status if the broker may not start yet. A forecast has no headline with the answer, so the
// step's explanation gives it.
func (f *Forecast) beforeStart() advice.Step {
	const notYet = "don't start the broker yet: "
	if f.needsNewerRelease || f.diskFails { // the release in --kafka-version or the disk can't read the logs, and Next already says so
		return f.Next
	}
	if f.waitsForUnread() && !f.savesDeletedLog {
		return advice.Step{
			Why:         notYet + "kafsck couldn't read all files, so it is unknown whether startup would lose records",
			Instruction: "fix the errors shown above, and run this command again",
		}
	}
	step := f.Next
	step.Why = notYet + f.Reason
	if f.mainObjection != nil && f.isSummedUp(f.mainObjection) {
		step.Why = notYet + f.ShortReason()
	}
	cause := f.Cause()
	ofPartition := cause != nil && cause.Replica != nil
	switch loadsWithoutLoss := !f.Damage && f.Unknown == nil; {
	case f.onlyAwaitsRemoval():
		step.Why = "the running broker is about to remove each directory that ends in -delete"
	case cause != nil && cause.Action == advice.ToWait:
		step.Why = "the broker is running now, but its next startup wouldn't be safe: " + f.Reason
		if !f.savesDeletedLog { // a shutdown would destroy that log
			step.Why += ". To repair that, first turn off automatic restarts, and then shut the broker down cleanly"
		}
	case ofPartition && rebuildsMissingIndex(cause):
		step.Why = f.Reason + ". Kafka 2.3 or newer rebuilds it at startup, but an older broker may use an empty index, so it is safer to rebuild it first"
	case ofPartition && cause.Code == finding.PartitionDelete && isDeletion(cause): // this is usually intended
		step.Why = "startup would finish deleting each directory that ends in -delete. Don't start the broker until you know that this is intended"
	case ofPartition && cause.FailsStartup && cause.Code == finding.LoadFails: // the title of this code gives no reason
		step.Why = notYet + "startup would fail at " + cause.Partition + " with the exception shown above"
	case loadsWithoutLoss && !ofPartition:
		step.Why = "although the logs would load, " + step.Why
	}
	if detail := f.Next.Why; detail != "" {
		step.Why += ". " + text.Capitalized(detail)
	}
	if step.IsZero() {
		step.Instruction = "check again when this is resolved"
	}
	return step
}

// rebuildsMissingIndex reports whether the problem of a partition is a missing .index that the simulated
// startup rebuilds.
func rebuildsMissingIndex(p *repair.Remedy) bool {
	if p.Code != finding.IndexMissing || p.Replica.Prediction == nil {
		return false
	}
	log := filepath.Clean(logdir.SiblingPath(p.Finding.File, logdir.KindLog))
	return slices.ContainsFunc(p.Replica.Prediction.Decisions, func(d startup.Decision) bool {
		return d.File == log && d.Action == startup.RebuildIndex
	})
}

// Cause returns the problem that Reason describes, or nil if the reason is something else.
func (f *Forecast) Cause() *repair.Remedy {
	if f.mainObjection == nil {
		return nil
	}
	return f.mainObjection.problem
}

// IsCause reports whether Reason describes this finding.
func (f *Forecast) IsCause(x *finding.Finding) bool {
	if f.mainObjection == nil {
		return false
	}
	cause := f.mainObjection.unverified // a condition for startup that kafsck couldn't verify, or nil
	if problem := f.Cause(); problem != nil {
		cause = problem.Finding
	}
	return cause != nil && cause.Code == x.Code && cause.File == x.File
}

// waitsForUnread reports whether the partitions that can't be predicted come before all other advice. Records
// that seem to be missing from such a partition may be in the files that couldn't be read.
func (f *Forecast) waitsForUnread() bool {
	if len(f.Unknown) == 0 || f.Damage {
		return false
	}
	cause := f.Cause()
	if cause == nil {
		return true
	}
	return cause.Code == finding.RecordsMissing && slices.Contains(f.Unknown, cause.Replica)
}

// Overrules reports whether Advice replaces the advice of the repair plan, because no repair can help or because
// unreadable files come first. The output then omits the plan's side effects, and its question for the running cluster.
func (f *Forecast) Overrules() bool { return f.needsNewerRelease || f.waitsForUnread() }
