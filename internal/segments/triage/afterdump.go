package triage

import (
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// DumpEnd is how a run of kafsck dump has ended.
type DumpEnd struct {
	Findings                []*finding.Finding
	HasFailed, PrintedError bool
	// IfUndamaged is the step for a run that has nothing else to advise. It may be the zero Step.
	IfUndamaged advice.Step
}

// Next returns the step after a dump. A dump is no check, so it only suggests how to check the files that were left out if
// they are the reason why the run fails. That is so if it fails although no error was printed.
func (e DumpEnd) Next(s *store.Store) advice.Step {
	if e.HasFailed && !e.PrintedError {
		return AfterCheck(s, e.Findings, s.Coverage())
	}
	step := Next(s, e.Findings)
	if step.IsZero() && !e.HasFailed {
		return e.IfUndamaged
	}
	return step
}
