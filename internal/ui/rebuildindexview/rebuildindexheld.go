package rebuildindexview

import (
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/order"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/triage/faults"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// This file orders the text of a run: first the files that were rebuilt, then the notes and failures of single segments,
// and after the summary the faulty logs. If that would scroll on a terminal, the files get a row each.

// heldOutput is the part of the text that waits for the end of the run.
type heldOutput struct {
	details   []string // the lines about the rebuilt files; a pipe has got them at once
	files     []neededFile
	segments  []*rebuild.Plan // those with a problem
	failures  []error         // the errors that came without a plan
	shortened bool            // files was printed in place of details

	faultyLogs     []*rebuild.Plan // those of segments whose logs have a fault that new indexes can't fix
	lostPartitions []finding.Finding
	rowsForLogs    int // limits their list on a terminal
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
	return row + ": " + f.fault.Detail.Harms[0].Label()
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
	} else {
		v.printNotes(plan) // they come first, because they explain the settings
	}
	if v.hasFaultyLog(plan) {
		v.held.faultyLogs = append(v.held.faultyLogs, plan)
	}
	if v.Terminal() {
		v.held.details = append(v.held.details, v.Collect(func() { v.printFilesOf(plan) })...)
	} else {
		v.printFilesOf(plan)
	}
}

// printHeld prints what has waited, and then calls conclude.
func (v *rebuildView) printHeld(conclude func(*rebuildView)) {
	h := &v.held
	h.rowsForLogs = math.MaxInt
	inFull := func(v *rebuildView) {
		v.Lines(h.details...)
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
	below := func(v *rebuildView) {
		if len(v.held.files) > 0 {
			v.Line("")
		}
		conclude(v)
	}
	v.held.rowsForLogs = room - v.Rows(v.fileRows(0)) - (v.rehearse(below) - v.rehearse((*rebuildView).printEntriesOfLogs))
	v.Lines(v.fileRows(room - v.rehearse(below))...)
	below(v)
}

// fileRows lists the most harmful files, and counts those for which there is no room.
func (v *rebuildView) fileRows(room int) (lines []string) {
	const fewestFiles = 2
	files := v.held.files
	if len(files) == 0 {
		return nil
	}
	slices.SortStableFunc(files, func(a, b neededFile) int {
		if a.fault == nil || b.fault == nil {
			return order.TrueFirst(a.fault == nil, b.fault == nil)
		}
		return faults.MostHarmfulFirst(a.fault, b.fault)
	})
	lines = []string{filesHeading(files)}
	for i, file := range files {
		rows := text.Wrap("  ", "    ", file.row(), v.Width())
		if left := len(files) - i; i >= fewestFiles && left > 1 && v.Rows(lines)+v.Rows(rows) >= room {
			return append(lines, "  and "+text.Count(left, "more file")+"; --format table lists all")
		}
		lines = append(lines, rows...)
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
