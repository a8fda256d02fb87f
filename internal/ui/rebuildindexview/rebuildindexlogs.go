package rebuildindexview

import (
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// This file prints the logs that new indexes can't fix. They are usually the worst fault of a run, and its advice is about them.

// hasFaultyLog leaves out a log that is only too new for the chosen release, because that has other advice.
func (v *rebuildView) hasFaultyLog(plan *rebuild.Plan) bool {
	isTooNew := plan.Damage != nil && plan.Damage.TooNew
	return !isTooNew && len(v.totals.FaultsOfLog(plan)) > 0
}

// compareLogs puts the plan with the worse faulty log first.
func (v *rebuildView) compareLogs(a, b *rebuild.Plan) int {
	worstFirst := func(a, b finding.Finding) int { return faults.WorstFirst(&a, &b) }
	return worstFirst(slices.MinFunc(v.totals.FaultsOfLog(a), worstFirst), slices.MinFunc(v.totals.FaultsOfLog(b), worstFirst))
}

func (v *rebuildView) faultsOfLogs() []finding.Finding {
	found := slices.Clone(v.held.lostPartitions)
	for _, plan := range v.held.faultyLogs {
		found = append(found, v.totals.FaultsOfLog(plan)...)
	}
	return found
}

// holdLastCopies adds the deleted logs of a running broker to the faulty logs, unless their loss is among those.
func (v *rebuildView) holdLastCopies() {
	known := v.faultsOfLogs()
	for _, lastCopy := range v.TakeLastCopies() {
		if !slices.ContainsFunc(known, func(f finding.Finding) bool { return ui.IsSameLoss(&f, &lastCopy) }) {
			v.held.lostPartitions = append(v.held.lostPartitions, lastCopy)
		}
	}
}

// listsFaultyLogs reports whether the logs get the entries that sanity-check gives them. In a pipe, each gets a line instead.
func (v *rebuildView) listsFaultyLogs() bool {
	hasAny := len(v.held.faultyLogs)+len(v.held.lostPartitions) > 0
	return hasAny && v.Format == ui.Text && v.SharesTerminal() && !v.Quiet && !v.totals.OnlySnapshots()
}

// coverageBesideList leaves out the indexes of the missing logs that the list names.
func (v *rebuildView) coverageBesideList() store.Coverage {
	if !v.listsFaultyLogs() {
		return v.coverage
	}
	return v.coverage.WithoutReportedOrphans(v.store.IndexesOfMissingLogs(v.faultsOfLogs()))
}

// logsComeFirst reports whether no index is worse than the faulty logs. Only one at which startup fails is.
func (v *rebuildView) logsComeFirst() bool {
	failsStartup := func(f neededFile) bool { return !f.isWritten && f.fault != nil && f.fault.Does(finding.StartupFails) }
	return !slices.ContainsFunc(v.held.files, failsStartup)
}

func (v *rebuildView) printLogsAbove() {
	if !v.logsComeFirst() {
		return
	}
	v.printFaultyLogs()
	if v.listsFaultyLogs() && v.totals.Segments.All > 0 {
		v.Stderr("")
	}
}

func (v *rebuildView) printLogsBelow() {
	if v.logsComeFirst() {
		return
	}
	if v.listsFaultyLogs() {
		v.Stderr("")
	}
	v.printFaultyLogs()
}

func (v *rebuildView) printFaultyLogs() {
	switch {
	case v.listsFaultyLogs():
		v.Stderr("New indexes can't fix " + theseLogs(v.faultsOfLogs()) + ":")
		v.printEntriesOfLogs()
	case v.Format == ui.Text:
		v.Show(v.held.lostPartitions...)
		for _, plan := range v.held.faultyLogs {
			v.printProblems(plan)
		}
	}
}

func theseLogs(found []finding.Finding) string {
	logs := ui.CountFiles(found)
	if logs == 1 {
		return "this log"
	}
	return "these " + text.Count(logs, "log")
}

// listHasAllRefused reports whether a count of the segments that a dry run has refused would only repeat the list.
func (v *rebuildView) listHasAllRefused() bool {
	listed := 0
	for _, plan := range v.held.faultyLogs {
		if v.totals.IsRefused(plan) {
			listed++
		}
	}
	return v.totals.IsDryRun() && v.listsFaultyLogs() && listed == v.totals.Segments.Refused
}

func (v *rebuildView) printEntriesOfLogs() {
	if v.listsFaultyLogs() {
		v.ShowEntries(v.faultsOfLogs(), v.held.rowsForLogs)
	}
}

// printBesideList prints what there is to say about a segment apart from the entry of its log.
func (v *rebuildView) printBesideList(plan *rebuild.Plan) {
	// The first note about a spared log repeats its entry. Further ones say what the old indexes do if the log stays as it
	// is, but a dry run only advises to repair it.
	needsFurtherNotes := len(plan.Notes) > 1 && !v.totals.IsDryRun()
	if !plan.Spared || needsFurtherNotes {
		v.printNotes(plan)
	}
	if plan.Err == nil && !plan.Spared { // the new indexes may end at the damage
		v.printLogProblem(plan)
	}
	for _, err := range ui.ErrorParts(plan.Err) {
		if !errors.Is(err, rebuild.ErrDamaged) {
			v.ReportIfError(err)
		}
	}
}

// whyLogsComeFirst explains the advice about faulty logs, unless the heading of their list does.
func (v *rebuildView) whyLogsComeFirst() string {
	switch found := v.faultsOfLogs(); {
	case v.listsFaultyLogs():
		return ""
	case v.totals.OnlySnapshots():
		return "snapshots are rebuilt by replaying the log, so the damage must be repaired first"
	case !slices.ContainsFunc(found, func(f finding.Finding) bool { return !f.Code.IsLack() }):
		return "a new index can't bring back missing records"
	case !slices.ContainsFunc(found, func(f finding.Finding) bool { return !f.Detail.MayHideBatches }):
		return "records may be missing, which a new index can't change"
	case slices.ContainsFunc(found, func(f finding.Finding) bool { return f.File != found[0].File }):
		return "new indexes can't fix what is wrong with " + ui.CountLogs(found, "log")
	}
	return "the log itself is damaged, and a new index can't fix that"
}
