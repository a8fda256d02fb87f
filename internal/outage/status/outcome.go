package status

// This file has the rules for the exit codes of status, recovery and the plan of repair.

import (
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// Outcome returns what the report means for the exit code. For a stopped broker, that is the answer. Copies and running
// brokers have nothing to start, so the state of their files counts instead, to which status adds failUnlessStartIsSafe.
func (s *Report) Outcome() outcome.Outcome {
	return max(
		outcome.Interrupted.If(s.interrupted),
		outcome.Failed.If(hasFailure(s.Unread)),
		s.outcomeOfAnswer().If(s.answerCounts()),
		s.outcomeOfFiles().If(s.hasNothingToStart()))
}

// outcomeOfAnswer is Fine for a yes. After another answer, something must be repaired or decided, unless kafsck merely lacks
// evidence.
func (s *Report) outcomeOfAnswer() outcome.Outcome {
	needsAction := func(o *objection) bool { return o.Refutes || o.problem != nil || o.needsAction }
	repairIsNext := s.Question == nil && s.Next.Repairs()
	switch {
	case s.Start == facts.Yes:
		return outcome.Fine
	case repairIsNext, slices.ContainsFunc(s.allObjections, needsAction):
		return outcome.Damage
	}
	return outcome.Incomplete
}

// outcomeOfFiles is that of sanity-check, and also counts what only a comparison or a simulated startup shows.
func (s *Report) outcomeOfFiles() outcome.Outcome {
	return max(s.Checked.Outcome(), outcome.Damage.If(s.Failing()), outcome.Incomplete.If(s.doubtedReplica() != nil))
}

// NotApplicable reports whether status leaves the question of startup aside. It does so for archives of running brokers, and for
// partitions outside of a log dir that need no repair.
func (screen *Screen) NotApplicable() bool {
	needsNoRepair := screen.Outcome == outcome.Fine || screen.OnlyWarningsFail
	hasNoBroker := screen.OutsideLogDir || screen.PackedWhileRunning
	return screen.Start != facts.Yes && (screen.AllPackedWhileRunning || hasNoBroker && needsNoRepair)
}

// failUnlessStartIsSafe makes status stricter than recovery and repair, because scripts start the broker after its exit code 0.
// A second process would write to the metadata log of a running broker before it fails at the lock.
func (screen *Screen) failUnlessStartIsSafe() {
	forbidsStart := screen.Start != facts.Yes && !screen.NotApplicable()
	screen.Outcome = max(screen.Outcome, outcome.Incomplete.If(forbidsStart))
}

// hasNothingToStart reports whether the files are copies, or their brokers are running.
func (s *Report) hasNothingToStart() bool { return s.brokersRun() || s.OnlyCopies() }

// brokersRun reports whether the brokers of all log dirs are running, or the one of --config, which a script would start.
func (s *Report) brokersRun() bool {
	return s.configuredBrokerRuns || s.BrokerRunning && !slices.ContainsFunc(s.Dirs, (*facts.LogDir).Stopped)
}

// nodesByState returns the known node ids, separately for running and for stopped nodes.
func (s *Report) nodesByState() (running, stopped []int32) {
	for _, d := range s.Dirs {
		nodes := &running
		if d.Stopped() {
			nodes = &stopped
		}
		if id := d.Evidence.NodeID(); id >= 0 && !slices.Contains(*nodes, id) {
			*nodes = append(*nodes, id)
		}
	}
	return running, stopped
}

// answerCounts reports whether there is a startup to judge. A forecast assumes one even for copies and running brokers.
// But an archive of a running broker never gets a yes, because it lacks the newest records.
func (s *Report) answerCounts() bool {
	if !s.hasNothingToStart() {
		return true
	}
	return s.Forecasts() && !s.packedWhileRunning() && !s.onlyAwaitsRemoval()
}

// onlyAwaitsRemoval reports whether nothing speaks against startup but the -delete directories of a running broker. That broker
// removes them by itself, normally within a minute, so they are no matter for its next startup.
func (s *Report) onlyAwaitsRemoval() bool {
	isOther := func(o *objection) bool { return !o.isAboutDeletedPartition() }
	return s.brokersRun() && len(s.allObjections) > 0 && !slices.ContainsFunc(s.allObjections, isOther)
}

// ForbidsStart reports whether recovery says not to start the broker.
func (f *Forecast) ForbidsStart() bool { return f.Start != facts.Yes && f.Outcome() != outcome.Fine }

// hasFailure reports whether something that wasn't read fails the run. What a running broker has deleted only gets a note.
func hasFailure(unread []error) bool {
	return len(unread) > 0 && !logdir.IsDeletedByBroker(errors.Join(unread...))
}
