package statusview

// This file chooses the problems that the table shows.

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
)

// addTable adds the table of problems.
func (v statusView) addTable(l *layout) {
	problems := v.Problems
	switch {
	case v.isBrief():
		problems = v.problemsInBrief()
	case !v.All && v.isOneLossWithAdvice():
		problems = nil
	}
	table := newProblemTable(problems, v.p.Width(), v.Options)
	if v.All {
		l.table = required(table.lines(len(table.rows)))
		return
	}
	const rowsInPipe = 15
	mostRows := cmp.Or(v.p.Room(), rowsInPipe)
	l.table = table.part(mostRows)
	l.namedRows = table.namedRows()
	l.omitsProblems = len(table.rows) > mostRows || len(v.Problems) > max(1, len(problems))
}

// isOneLossWithAdvice reports whether the table would only repeat the "missing" line and the choices below it.
func (v statusView) isOneLossWithAdvice() bool {
	isOneLoss := len(v.Problems) == 1 && v.Problems[0].Code == finding.RecordsMissing && len(v.missing) == 1
	return isOneLoss && v.next.Question == nil && v.next.Step.Repairs()
}

// problemsInBrief returns the worst problem of each partition, so that the table counts partitions, as the lines above
// it do. It returns none if the "lost" and "missing" lines already describe them all, but never only leaves out those,
// because a table without the losses would mislead. Advice that the next step repeats at length is shortened.
func (v statusView) problemsInBrief() (problems []status.ProblemObject) {
	const fewWords = 32
	isSummedUp := slices.Concat(v.lost, v.missing).Partitions()
	needsRow := func(x status.ProblemObject) bool {
		onlyLacksRecords := x.Partition != nil && (x.LostEnd || x.Code == finding.RecordsMissing)
		return !onlyLacksRecords || !isSummedUp[*x.Partition]
	}
	listed := v.problemsBesideCutEnds()
	if !slices.ContainsFunc(listed, needsRow) {
		return nil
	}
	rowOf := make(map[string]int)
	sourcesDiffer := false
	for _, x := range listed {
		if x.Partition != nil {
			needsOwnRow := x.IsNamed || x.CausesLoss
			if row, hasRow := rowOf[*x.Partition]; hasRow && !needsOwnRow {
				bothAreRestored := isRestored(&x) && isRestored(&problems[row])
				if bothAreRestored && problems[row].Why != x.Why {
					sourcesDiffer = true
				}
				continue
			}
			rowOf[*x.Partition] = len(problems)
		}
		if x.ToDo == v.next.Step.Instruction && text.Width(x.ToDo) > fewWords {
			x.ToDo = "see the next step"
		}
		problems = append(problems, x)
	}
	// A row stands for all replicas of its partition, so it mustn't name a source that is only right for one of them.
	for i := range problems {
		if sourcesDiffer && isRestored(&problems[i]) {
			problems[i].ToDo = "repair each replica from the others"
		}
	}
	return problems
}

// problemsBesideCutEnds returns the problems. A brief screen with a "lost" line names all ends that startup cuts off below
// that line, so it leaves those out.
func (v statusView) problemsBesideCutEnds() []status.ProblemObject {
	if !v.isBrief() || len(v.lost) == 0 {
		return v.Problems
	}
	isCut := make(map[string]bool)
	for _, partition := range v.cutAtStartup {
		isCut[partition] = true
	}
	isCutEnd := func(x status.ProblemObject) bool {
		isLeftToStartup := x.Partition != nil && x.Action == advice.ToStart && x.Code.Class().HarmsLog()
		return isLeftToStartup && isCut[*x.Partition]
	}
	return slices.DeleteFunc(slices.Clone(v.Problems), isCutEnd)
}

// isRestored reports whether the advice is to restore all affected records from such a copy.
func isRestored(x *status.ProblemObject) bool {
	return x.Action == advice.ToRestore && x.HasIntactCopy()
}
