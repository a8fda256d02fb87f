package status

// This file has the advice with which status ends. Text and JSON both print it as it is.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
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
	// MetadataIsAnswer means that the reason not to start is a metadata log that is only rebuilt after the advised repair.
	MetadataIsAnswer bool
	// KeepRunning warns against a shutdown while Step is about a deleted log. Otherwise it is "".
	KeepRunning string
}

// awaitsNewMetadata reports whether a problem, which may be nil, is a metadata log that only rebuild-metadata can replace.
func awaitsNewMetadata(p *repair.Remedy) bool {
	return p != nil && p.WaitsFor != nil && p.WaitsFor.Kind == decision.Metadata && p.WaitsFor.RebuildsMetadata()
}

// withMisnamedLog adds a second step to a plain repair, if missing records may be in a compressed, renamed or misplaced file.
// The next check has the step for any further such file.
func (s *Report) withMisnamedLog(plainRepair advice.Step) advice.Step {
	i := slices.IndexFunc(s.Problems, mayBeInOtherFile)
	if i < 0 {
		return plainRepair
	}
	restore := s.Problems[i].WaitsFor.Recommended
	restore.Why = "that repair leaves the missing records of " + s.Problems[i].Partition
	plainRepair.Later = append(slices.Clip(plainRepair.Later), restore)
	return plainRepair.WithRecheck()
}

// withMetadataLast makes the rebuild of the metadata log the step after a repair. That step has no command, because the rebuild
// reads the other logs, and only the next check knows whether they are ready for it. It replaces any other follow-up for that reason.
func (s *Report) withMetadataLast(step advice.Step) advice.Step {
	if !step.Repairs() || !slices.ContainsFunc(s.Problems, awaitsNewMetadata) {
		return step
	}
	step.More = slices.DeleteFunc(slices.Clone(step.More), func(other advice.Step) bool { return other.IsReminder })
	step.Later = []advice.Step{advice.Do("don't start the broker yet, because the repair doesn't fix " + evidence.MetadataDir +
		". Run kafsck status for the steps that rebuild it")}
	return step
}

// keepRunning returns the warning for the top of a screen whose next step is about a deleted log, or "".
func (s *Report) keepRunning() string {
	switch {
	case !s.savesDeletedLog:
		return ""
	case s.urgent == nil: // the system doesn't show what the broker has open
		return "don't stop the broker, because it may have the last copy of a deleted log"
	}
	return "don't stop the broker, because it has the last copy of a deleted log"
}

// Advice returns what the operator should do next.
func (s *Report) Advice(commands Commands) Advice {
	switch {
	case commands == ForArchive && s.savesDeletedLog:
		return Advice{Step: s.Next, KeepRunning: s.keepRunning()}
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
		KeepRunning: s.keepRunning(),
	}
	if a.isPlainRepair() {
		a.LeavesMissing = missing
		a.Step = s.withMisnamedLog(a.Step)
	}
	if a.Question == nil && a.Step.Repairs() {
		a.Step = s.withMetadataLast(a.Step)
		a.MetadataIsAnswer = s.mainObjection != nil && awaitsNewMetadata(s.mainObjection.problem)
	}
	if d := s.lostLogStarts; d != nil && a.Question == nil {
		a.LogStarts, a.WithoutList = d.LogStarts, a.Step
		a.Step = withChoicesOf(d, a.Step)
	}
	affectsApplications := len(s.LockedOut) > 0 || s.Incomplete != nil
	if s.Start == facts.Yes && a.Step.IsZero() && affectsApplications {
		a.Step = advice.Do("start the broker, but deal with each risk above before you restart the applications")
	}
	return a
}

// withChoicesOf returns the step for lost log starts on a screen that lists them, so that its commands can name the partitions.
func withChoicesOf(lostLogStarts *decision.Decision, step advice.Step) advice.Step {
	isReplaced := func(other advice.Step) bool { return other.StopBrokerFirst || len(other.Commands) > 0 }
	step.More = slices.Concat(lostLogStarts.Choices, slices.DeleteFunc(slices.Clone(step.More), isReplaced))
	return step
}

// isPlainRepair reports whether the next step is a repair that neither restores missing records nor gives them up.
func (a Advice) isPlainRepair() bool {
	answers := a.Step.GivesUpAny(advice.OfMissingRecords) || a.Step.HasFlag("--from")
	return a.Question == nil && a.Step.Repairs() && !answers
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
