package journal

import "github.com/kafsck/kafsck/internal/finding/advice"

// UndoCommand returns the command that undoes the repair whose journal is in dir.
func UndoCommand(dir string) advice.Command { return advice.Kafsck("repair", "--undo").Paths(dir) }

// AfterUndo returns the step for the log dirs in which a repair was undone.
func AfterUndo(logDirs []string) advice.Step {
	step := advice.Do("check again before you start the broker", advice.Kafsck("status").Paths(logDirs...))
	step.Why = "the problems that the repair had fixed are back"
	return step
}
