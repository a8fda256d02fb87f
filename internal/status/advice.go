package status

// This file has the advice with which status ends. Text and JSON both print it as it is.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/decision"
)

// Commands says which commands of the advice a screen has.
type Commands uint8

// The files in a support bundle or in an archive can't be repaired.
const (
	WithoutCommands Commands = iota // for a support bundle, which must not have the operator's paths
	ForArchive                      // only what the operator can do beside the running broker
	WithCommands
)

// Advice is what the operator should do next, and what that means for the records.
type Advice struct {
	Step advice.Step
	// Question replaces the Step, unless it is nil. LastResorts are for when its answer doesn't help.
	Question    *advice.Question
	LastResorts []decision.Group
	// LogStarts are the records that a choice in Step hides. WithoutList replaces Step on a screen that has no room for them.
	LogStarts   []decision.SuggestedStart
	WithoutList advice.Step

	// Reason is what makes the advice necessary. It is "" if the reason not to start or the table already says so.
	Reason string
	// FixesAnswer means that the advice also fixes the problem that is given as the reason not to start.
	FixesAnswer bool

	// Costs are the side effects of the advised repair, and GivesUp are its losses.
	Costs   repair.Costs
	GivesUp Losses
	// LeavesMissing are the missing records that the advised repair doesn't deal with.
	LeavesMissing Losses
	// LeavesMisnamed are the files that may have further missing records, and that the operator must restore after that repair.
	LeavesMisnamed []MisnamedLog
}

// MisnamedLog is a compressed, renamed or misplaced file that may have the missing records of a partition.
type MisnamedLog struct{ Partition, Name string }

// misnamedLogs returns one file for each partition that has any.
func (s *Report) misnamedLogs() (logs []MisnamedLog) {
	isListed := make(map[string]bool)
	for _, p := range s.Problems {
		if mayBeInOtherFile(p) && !isListed[p.Partition] {
			logs = append(logs, MisnamedLog{p.Partition, p.WaitsFor.MisnamedLog})
			isListed[p.Partition] = true
		}
	}
	return logs
}

// Advice returns what the operator should do next.
func (s *Report) Advice(commands Commands) Advice {
	switch {
	case commands == ForArchive && s.savesDeletedLog:
		return Advice{Step: s.Next}
	case commands != WithCommands:
		return Advice{}
	}
	lost, missing := s.Losses()
	a := Advice{
		Step:        s.NextStep(),
		Question:    s.Question,
		LastResorts: s.LastResorts,
		Reason:      s.reasonBesideTable(),
		FixesAnswer: s.AdviceFixesReason(),
		Costs:       s.Costs,
		GivesUp:     lost,
	}
	if a.isPlainRepair() {
		a.LeavesMissing = missing
		a.LeavesMisnamed = s.misnamedLogs()
	}
	if d := s.lostLogStarts; d != nil && a.Question == nil {
		a.LogStarts, a.WithoutList = d.LogStarts, a.Step
		isReplaced := func(step advice.Step) bool { return step.StopBrokerFirst || len(step.Commands) > 0 }
		a.Step.More = slices.Concat(d.Choices, slices.DeleteFunc(slices.Clone(a.Step.More), isReplaced))
	}
	affectsApplications := len(s.LockedOut) > 0 || s.Incomplete != nil
	if s.Start == facts.Yes && a.Step.IsZero() && affectsApplications {
		a.Step = advice.Do("start the broker, but deal with each risk above before you restart the applications")
	}
	return a
}

// isPlainRepair reports whether the next step is a repair that neither restores missing records nor gives them up.
func (a Advice) isPlainRepair() bool {
	answers := func(c advice.Command) bool {
		return slices.Concat(c.ValuesOf("--accept-loss"), c.ValuesOf("--from")) != nil
	}
	return a.Question == nil && a.Step.Repairs() && !slices.ContainsFunc(a.Step.Commands, answers)
}

// toDoAbout says what the advice does about a problem. A problem's own remedy is the smallest one, so it may be to
// rebuild a file although the advised repair does that along with its other steps.
func (s *Report) toDoAbout(p *repair.Remedy) string {
	switch {
	case !s.Applies() || !p.Planned:
		return p.Why
	case p.Action == advice.ToRepair && p.Replica == nil: // "move it away" alone would read like a task for the operator
		return "the repair will " + p.Why
	case p.Action != advice.ToRebuildIndex:
		return p.Why
	case p.Indexes == nil:
		return "repair its snapshots"
	}
	return "repair its indexes"
}
