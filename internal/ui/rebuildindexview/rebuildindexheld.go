package rebuildindexview

import (
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// This file orders the text of a run: first the faulty logs, then the files that need a rebuild, the worst first, then the notes and
// failures of single segments, and the summary. If that would scroll on a terminal, the files get a row each.

// heldOutput is the part of the text that waits for the end of the run.
type heldOutput struct {
	details   []partitionDetails
	files     []neededFile
	segments  []*rebuild.Plan // those with a problem
	withNotes []*rebuild.Plan // the other segments that have notes
	failures  []error         // the errors that came without a plan
	shortened bool            // files was printed in place of details

	faultyLogs     []*rebuild.Plan // those of segments whose logs have a fault that new indexes can't fix
	lostPartitions []finding.Finding
	rowsForLogs    int // limits their list on a terminal
}

// partitionDetails are the lines about the needed files of a partition.
type partitionDetails struct {
	path  string
	lines []string
	worst neededFile
}

// neededFile is a file that has been rebuilt, or has to be.
type neededFile struct {
	path      string
	state     string // such as "is missing"
	isWritten bool
	fault     *finding.Finding // nil if the file is too large, or has entries for lost records
}

// row also names the worst effect of a file that is still damaged.
func (f neededFile) row() string {
	row := text.Quote(f.path) + " " + f.state
	if f.isWritten || f.fault == nil || len(f.fault.Detail.Harms) == 0 {
		return row
	}
	return row + ": " + f.fault.Detail.Harms[0].Label(f.fault.Readers())
}

func (f neededFile) isHarmless() bool {
	return !f.isWritten && f.fault != nil && faults.Fault{f.fault}.IsHarmless()
}

func compareFiles(a, b neededFile) int {
	if a.fault == nil || b.fault == nil {
		return order.TrueFirst(a.fault == nil, b.fault == nil)
	}
	return faults.WorstFirst(a.fault, b.fault)
}

func (v *rebuildView) reportFailure(err error) {
	if v.Format == ui.Text {
		v.held.failures = append(v.held.failures, err)
	} else {
		v.ReportIfError(err)
	}
}

func (v *rebuildView) printOrHold(plan *rebuild.Plan) {
	hasDamagedLog := plan.Damage != nil && !plan.LostEnd
	hasProblem := plan.Err != nil || plan.Spared || hasDamagedLog || len(v.logFindings(plan)) > 0
	if hasProblem {
		v.held.segments = append(v.held.segments, plan)
	} else if len(plan.Notes) > 0 {
		v.held.withNotes = append(v.held.withNotes, plan)
	}
	if v.hasFaultyLog(plan) {
		v.held.faultyLogs = append(v.held.faultyLogs, plan)
	}
	v.holdFilesOf(plan)
}

func (v *rebuildView) holdFilesOf(plan *rebuild.Plan) {
	h := &v.held
	known := len(h.files)
	lines := v.Collect(func() { v.printFilesOf(plan) })
	if len(h.files) == known {
		return
	}
	if len(h.details) == 0 || h.details[len(h.details)-1].path != v.partition {
		h.details = append(h.details, partitionDetails{path: v.partition, worst: h.files[known]})
	}
	current := &h.details[len(h.details)-1]
	current.lines = append(current.lines, lines...)
	current.worst = slices.MinFunc(append([]neededFile{current.worst}, h.files[known:]...), compareFiles)
}

// printHeld prints what has waited, and then calls conclude.
func (v *rebuildView) printHeld(conclude func(*rebuildView)) {
	h := &v.held
	h.rowsForLogs = math.MaxInt
	slices.SortStableFunc(h.faultyLogs, v.compareLogs)
	slices.SortStableFunc(h.files, compareFiles)
	slices.SortStableFunc(h.details, func(a, b partitionDetails) int { return compareFiles(a.worst, b.worst) })
	// The notes come first, because they explain the new files. Beside faulty logs, a dry run only advises to repair those.
	if !v.totals.IsDryRun() || !v.listsFaultyLogs() {
		for _, plan := range h.withNotes {
			v.printNotes(plan)
		}
	}
	inFull := func(v *rebuildView) {
		v.printLogsAbove()
		for _, partition := range h.details {
			v.Lines(partition.lines...)
		}
		v.printRemarks()
		conclude(v)
	}
	canShorten := v.Room() > 0 && v.NotesOnTerminal() && len(h.files)+len(h.segments)+len(h.lostPartitions) > 1
	if canShorten && v.rehearse(inFull) > v.Room() {
		v.printInShort(conclude)
	} else {
		inFull(v)
	}
}

// rehearse counts the rows that write would print.
func (v *rebuildView) rehearse(write func(*rebuildView)) int {
	return v.Rehearse(func(p *ui.Printer) {
		trial := *v
		trial.Printer = p
		write(&trial)
	})
}

// printRemarks prints the notes and the errors that aren't a part of the list of faulty logs.
func (v *rebuildView) printRemarks() {
	for _, plan := range v.held.segments {
		switch {
		case !v.hasFaultyLog(plan):
			v.printNotes(plan)
			v.printProblems(plan)
		case v.listsFaultyLogs():
			v.printBesideList(plan)
		default:
			v.printNotes(plan)
		}
	}
	for _, err := range v.held.failures {
		v.ReportIfError(err)
	}
}

// printInShort keeps the lists of files and of faulty logs on the screen, and gives the room to the logs first. The messages
// that can't be summed up come before both, so that they are what scrolls away if there are many.
func (v *rebuildView) printInShort(conclude func(*rebuildView)) {
	const mostRowsKeptAbove = 6
	v.held.shortened = true
	v.settingsPrinted = false
	room := v.Room() - min(v.rehearse((*rebuildView).printRemarks), mostRowsKeptAbove)
	v.printRemarks()
	withFiles := func(rows []string) func(*rebuildView) {
		return func(v *rebuildView) {
			v.printLogsAbove()
			if len(rows) > 0 {
				v.Lines(append(rows, "")...)
			}
			conclude(v)
		}
	}
	fewest := v.fileRows(0)
	v.held.rowsForLogs = room - (v.rehearse(withFiles(fewest)) - v.rehearse((*rebuildView).printEntriesOfLogs))
	spare := room - v.rehearse(withFiles(fewest))
	withFiles(v.fileRows(v.Rows(fewest) + spare))(v)
}

// fileRows lists the most harmful files. It counts those for which there is no room, and the harmless ones.
func (v *rebuildView) fileRows(room int) (lines []string) {
	const fewestFiles, fewestMerged = 2, 3
	files := v.held.files
	if len(files) == 0 {
		return nil
	}
	lines = []string{filesHeading(files)}
	listed := slices.DeleteFunc(slices.Clone(files), neededFile.isHarmless)
	if len(listed) == 0 { // one file is an example
		listed = files[:1]
	}
	harmless := len(files) - len(listed)
	if harmless < fewestMerged {
		listed, harmless = files, 0
	}
	for i, file := range listed {
		rows := text.Wrap("  ", "    ", file.row(), v.Width())
		if left := len(files) - i; i >= fewestFiles && left > 1 && v.Rows(lines)+v.Rows(rows) >= room {
			return append(lines, "  and "+text.Count(left, "more file")+"; --format table lists all")
		}
		lines = append(lines, rows...)
	}
	if harmless > 0 {
		lines = append(lines, "  and "+text.Number(harmless)+" more that cost at most a slower startup; --format table lists all")
	}
	return lines
}

func filesHeading(files []neededFile) string {
	written := 0
	for _, file := range files {
		if file.isWritten {
			written++
		}
	}
	switch written {
	case 0:
		return "would rebuild " + text.Count(len(files), "file") + ":"
	case len(files):
		return "rebuilt " + text.Count(written, "file") + ":"
	}
	return fmt.Sprintf("rebuilt %s of these %s:", text.Number(written), text.Count(len(files), "file"))
}
