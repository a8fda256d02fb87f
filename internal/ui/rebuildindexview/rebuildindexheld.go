package rebuildindexview

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/order"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/triage/faults"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// This file orders the text of a run: first the files that were rebuilt, and then together the segments that were refused
// or have a faulty log. On a terminal, both lists are shortened if they would scroll.

// heldOutput is the part of the text that waits for the end of the run.
type heldOutput struct {
	details   []string // the lines about the rebuilt files; a pipe has got them at once
	files     []neededFile
	segments  []*rebuild.Plan // those with a problem
	failures  []error         // the errors that came without a plan
	shortened bool            // files was printed in place of details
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
	if v.Terminal() {
		v.held.details = append(v.held.details, v.Collect(func() { v.printFilesOf(plan) })...)
	} else {
		v.printFilesOf(plan)
	}
}

func (v *rebuildView) printHeld() {
	const rowsOfSummaryAndAdvice, rowsOfProblem = 12, 4
	h := &v.held
	room := v.Room() - rowsOfSummaryAndAdvice
	wouldScroll := v.Room() > 0 && v.NotesOnTerminal() && v.Rows(h.details)+rowsOfProblem*len(h.segments) > room
	if wouldScroll && len(h.files)+len(h.segments) > 1 {
		v.printInShort(room)
	} else {
		v.Lines(h.details...)
		for _, plan := range h.segments {
			v.printNotes(plan)
			v.printProblems(plan)
		}
	}
	for _, err := range h.failures {
		v.ReportIfError(err)
	}
}

// printInShort gives the files one row each, and the faulty logs an entry. The logs may take two thirds of the room.
func (v *rebuildView) printInShort(room int) {
	const rowsOfEntry = 2
	h := &v.held
	h.shortened = true
	v.settingsPrinted = false
	forLogs := min(rowsOfEntry*len(h.segments)+1, room*2/3)
	files := v.fileRows(room - forLogs)
	v.Lines(files...)
	var refused, others []finding.Finding
	fails := false
	for _, plan := range h.segments {
		if v.isOnlyDamaged(plan) {
			refused = append(refused, *plan.DamagedBytes)
			fails = fails || plan.Err != nil
			continue
		}
		v.printNotes(plan)
		v.printLogProblem(plan)
		others = append(others, v.logFindings(plan)...)
	}
	if len(refused)+len(others) == 0 {
		return
	}
	if len(files) > 0 {
		files = append(files, "")
		v.Line("")
	}
	heading := "can't rebuild the indexes of " + text.Count(len(refused), "damaged log") + ":"
	switch {
	case fails:
		v.ReportIfError(errors.New(heading))
	case len(refused) > 0:
		v.Warn("%s", heading)
	}
	// The two lists share the remaining rows by their lengths.
	rowsEach := func(list []finding.Finding) int {
		return (room - v.Rows(files) - 1) * len(list) / (len(refused) + len(others))
	}
	v.ShowEntries(refused, rowsEach(refused))
	if len(others) > 0 {
		v.Warn("a rebuild doesn't fix these faults of the logs:")
		v.ShowEntries(others, rowsEach(others))
	}
}

// isOnlyDamaged reports whether damaged bytes are all that there is to say about a segment whose indexes stay as they are. A
// spared segment has one note about those bytes.
func (v *rebuildView) isOnlyDamaged(plan *rebuild.Plan) bool {
	isRefused := errors.Is(plan.Err, rebuild.ErrDamaged) && plan.Damage != nil && !plan.Damage.TooNew && len(plan.Notes) == 0
	isSpared := plan.Spared && len(plan.Notes) == 1
	return (isRefused || isSpared) && plan.DamagedBytes != nil && len(v.logFindings(plan)) == 0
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
