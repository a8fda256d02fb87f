package deletedlogs

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Log describes the rescue of one deleted log.
type Log struct {
	// Place is where the log belongs, below the path that the user gave for its log dir if there is one.
	Place string
	// Copy is the path of the copy. In a plan, it is "" unless the copy goes into the place.
	Copy string
	// Reason says why the copy isn't in the place. Cause is the error that led to it, or nil.
	Reason Reason
	Cause  error
	// Size is that of the copy. Present is how much of it was there already.
	Size, Present int64
	// Supersedes means that the file in the place has other records than the copy, which are out of date.
	Supersedes bool
	// LacksTopicID means that the log's partition has no partition.metadata, and that the rescue couldn't create it.
	LacksTopicID bool
	// IsDamaged means that the copy is in the place, but has damage from the source, at which startup may truncate it.
	IsDamaged bool
}

// Result describes a plan, or a rescue so far.
type Result struct {
	// PID is the broker's process id.
	PID  int
	Logs []Log
	// Unreadable are further logs, which the rescue can't save.
	Unreadable []UnreadableLog
	// KeptIndexes is the directory with the .index files that were removed from beside the copies, or "".
	KeptIndexes string
	// Applied is false for a plan.
	Applied bool
	// Next is the command that carries out a plan, or else what to do once the broker has exited.
	Next advice.Step
}

// Elsewhere counts the logs whose copies aren't in their places.
func (r *Result) Elsewhere() (count int) {
	for _, log := range r.Logs {
		if log.Reason != InPlace {
			count++
		}
	}
	return count
}

// ErrOfUnreadable returns an error that says how to save the Unreadable logs, or nil if there are none.
func (r *Result) ErrOfUnreadable() error { return errOfUnreadable(r.Unreadable) }

// Outcome returns what the rescue means for the exit code.
func (r *Result) Outcome() outcome.Outcome { return outcome.Damage.If(r.LeavesDamage()) }

// LeavesDamage reports whether the log dirs still need a repair afterwards.
func (r *Result) LeavesDamage() bool {
	if len(r.Unreadable) > 0 {
		return true
	}
	if !r.Applied {
		return len(r.Logs) > 0
	}
	return r.Elsewhere() > 0 || slices.ContainsFunc(r.Logs, func(log Log) bool { return log.LacksTopicID || log.IsDamaged })
}

// withoutDeletedLogs returns the result for a broker that has none open.
func (r *rescue) withoutDeletedLogs(applied bool) *Result {
	step := advice.Do("if a log is missing, it may only have been moved. Keep the broker running, and check its files",
		advice.Kafsck("status").Paths(r.reachableLogDirs()...))
	return &Result{PID: r.broker.PID, Applied: applied, Next: step}
}

// plannedStep returns the step that carries out a plan.
func (r *rescue) plannedStep() advice.Step {
	arguments := advice.Command{}
	if r.options.PID != 0 {
		arguments = arguments.Args("--pid", text.Int(r.options.PID))
	}
	step := advice.Do("keep the broker running, and start the rescue now, which tells you when to stop the broker",
		advice.RescueDeletedLogs(arguments.Paths(r.given...)...))
	step.Why = advice.RescueIsUrgent
	return step
}

// stepAfterExit returns what to do once the broker has exited. kafsck status doesn't know the output directory, and would
// offer to give its records up, so the step names the commands that use them.
func (r *rescue) stepAfterExit(logs []Log) advice.Step {
	var replacing advice.Step
	var toRepair []Log
	for _, log := range logs {
		switch {
		case log.Supersedes: // a repair would take a valid file in the place for the right one, or join the two
			replacing = replacing.Then(advice.ReplaceFile(log.Place, log.Copy, log.Copy+".replaced"))
		case log.Reason != InPlace:
			toRepair = append(toRepair, log)
		}
	}
	step := r.checkOrRepair(toRepair)
	if len(replacing.Commands) > 0 {
		step.Instruction = "replace each file that contradicts the broker's log with the copy, which keeps the old file. Then " + step.Instruction
		step.Commands = slices.Concat(replacing.Commands, step.Commands)
	}
	return step
}

// checkOrRepair returns the repair that takes the records of some copies, or the check if there are none.
func (r *rescue) checkOrRepair(logs []Log) advice.Step {
	if len(logs) == 0 {
		return advice.Do("check whether it is safe to start the broker", advice.Kafsck("status").Paths(r.reachableLogDirs()...))
	}
	var from []string
	hasUnknownPartition := false
	for _, log := range logs {
		partitionDir := filepath.Dir(log.Copy)
		from = append(from, filepath.Dir(partitionDir))
		hasUnknownPartition = hasUnknownPartition || filepath.Base(partitionDir) == UnknownPartition
	}
	slices.Sort(from)
	command := advice.Kafsck("repair")
	for _, dir := range slices.Compact(from) {
		command = command.Args("--from").Paths(dir)
	}
	step := advice.Do("plan a repair from the copies that couldn't be put back, and give it a new directory as --keep-in",
		command.Paths(r.reachableLogDirs()...))
	if hasUnknownPartition {
		step.Why = "kafsck can't tell to which partition the logs in " + UnknownPartition + " belong, so first move each into a directory " +
			"beside that one, which is named like its partition"
	}
	return step
}

// StopBroker returns the step that precedes Next, once a rescue keeps up with the broker.
func (r *Result) StopBroker() advice.Step {
	stop := "Leave this running, and now stop the broker (process " + text.Int(r.PID) + ") as you usually do."
	if r.LeavesDamage() {
		stop += " Make sure that nothing restarts it, because its log dirs still need a repair."
	} else {
		stop += " If you can, keep it from restarting until you have done step 2."
	}
	return advice.Do(stop)
}
