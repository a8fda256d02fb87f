package usageview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/inspect/usage"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file lists the other ways to get space, if the script of kafsck usage --free frees too little. The list is a
// comment in that script.

// usageWaysOut writes the ways to get space as a numbered list, the easiest first. If even deleting all of Kafka's
// files wouldn't be enough, growing the volume comes first.
func usageWaysOut(p *ui.Printer, u Usage) {
	var steps []advice.Step
	// With retention settings that it lacks now, kafsck might find more expired data. missing says how to give them.
	if missing := missingSettings(u); missing != "" {
		steps = append(steps, advice.Do(missing))
	}
	growing := growingSteps(u)
	foreign, foreignBytes := u.foreign()
	if foreign != nil && u.lossless() == 0 { // otherwise the script has named them before its commands
		growing = slices.Insert(growing, 0, moveForeign(foreign, foreignBytes))
	}
	deletingMaySuffice := u.Bytes >= u.Need
	if deletingMaySuffice {
		steps = append(steps, growing...)
	} else {
		steps = slices.Concat(growing, steps)
	}
	if u.MayHaveOtherLeaders() {
		steps = append(steps, u.ListMovable.WithInstruction("if the broker can't start for lack of space, move the directories of some follower replicas to another disk, outside of every log dir. "+
			"This helps only for a short time, because the broker fetches them again. To list the replicas that are safe to move"))
	}
	if !u.All && u.risky() > 0 {
		steps = append(steps, advice.Do("to free up to "+text.Size(u.risky())+", delete the oldest segments, with rm if the broker is stopped. That loses records. "+
			"To see the commands, beginning with the records that every group has read", u.WithAll))
	}
	obstacles := u.Obstacles()
	truncated := 0 // these come first, and can't wait
	for truncated < len(obstacles) && obstacles[truncated].Reason == usage.Truncated {
		truncated++
	}
	// Most remedies need a running broker, so they only fill the screen if giving up old records is enough.
	givingUpSuffices := u.lossless()+u.risky() >= u.Need
	shown := min(len(obstacles), truncated+2) // more wouldn't fit one screen
	switch {
	case givingUpSuffices:
		obstacles = slices.DeleteFunc(obstacles, func(o *usage.Obstacle) bool { return !o.Reason.Unintended() })
		shown = len(obstacles)
	case u.All:
		shown = len(obstacles)
	}
	steps = slices.Concat(obstacleSteps(obstacles[:truncated]), steps, obstacleSteps(obstacles[truncated:shown]))

	p.Line("#")
	comment(p, "To get more space, try these steps in order until you have enough:")
	for i, step := range steps {
		if i == truncated+len(growing) && !deletingMaySuffice {
			comment(p, "The remaining steps free at most "+text.Size(u.Bytes-foreignBytes)+" in total:")
		}
		commentStep(p, fmt.Sprintf("%d. ", i+1), step)
	}
	if more := len(obstacles) - shown; more > 0 {
		comment(p, fmt.Sprintf("To see %s, run kafsck usage with --all.", text.Count(more, "more suggestion")))
	}
}

// foreignBeforeCommands returns the sentence that names the files which aren't Kafka's before a script deletes anything.
// It is "" if there are no such files, or no commands.
func foreignBeforeCommands(u Usage) string {
	files, bytes := u.foreign()
	if files == nil || u.lossless() == 0 {
		return ""
	}
	return "There is a way that deletes nothing: " + moveForeign(files, bytes).Instruction + "."
}

// moveForeign returns the step that names the largest files which aren't Kafka's. bytes is the size of all of them.
func moveForeign(files []usage.ForeignFile, bytes int64) advice.Step {
	if len(files) == 1 {
		return advice.Do("to free " + text.Size(bytes) + ", move " + files[0].Path + " to another disk. It is in the log dir, but the broker doesn't use it for records")
	}
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = f.Path + " (" + text.Size(f.Bytes) + ")"
	}
	return advice.Do("to free " + text.Size(bytes) + ", move these files to another disk. They are in the log dir, but the broker doesn't use them for records: " +
		text.FirstFew(names))
}

// growingSteps returns the ways to get space without touching Kafka's files.
func growingSteps(u Usage) []advice.Step {
	grow := advice.Do("grow the volume")
	if len(u.Disks) != 1 {
		return []advice.Step{grow}
	}
	disk := &u.Disks[0]
	if other := disk.Used() - u.Bytes; other > 0 {
		grow.Instruction += ", or check what else is on it: other files use " + text.Size(other)
	}
	if disk.Reserved <= 0 {
		return []advice.Step{grow}
	}
	return []advice.Step{grow, advice.Do("try to release the " + text.Size(disk.Reserved) + " that the file system reserves (on ext4, with tune2fs -m)")}
}

// obstacleSteps returns the steps that free the data. Neighbours with the same explanation share a step, which
// has the command for each of them.
func obstacleSteps(obstacles []*usage.Obstacle) (steps []advice.Step) {
	for len(obstacles) > 0 {
		first := obstacles[0]
		var step advice.Step
		var topics []string
		var bytes int64
		for len(obstacles) > 0 && obstacles[0].Reason == first.Reason && obstacles[0].Why == first.Why {
			o := obstacles[0]
			obstacles = obstacles[1:]
			bytes += o.Bytes
			topics = append(topics, ui.InQuotes(o.Topic))
			step.More = append(step.More, o.Step)
		}
		noun := "topic "
		if len(topics) > 1 {
			noun = "topics "
		}
		step.Instruction = obstacleInstruction(first, noun+text.List(topics, "and"))
		if first.Reason != usage.Truncated { // its purpose is to save records
			step.Instruction = "to free up to " + text.Size(bytes) + ", " + step.Instruction
		}
		steps = append(steps, step)
	}
	return steps
}

// obstacleInstruction says what to do about the topics that have an obstacle like o. It begins with the action, as
// the other steps of the list do.
func obstacleInstruction(o *usage.Obstacle, topics string) string {
	goal := "look at " + topics
	switch o.Reason {
	case usage.Retention:
		return "lower the retention of " + topics + " once the broker is running. Kafka then deletes the older records on all replicas"
	case usage.Forever:
		return "limit the retention of " + topics + " once the broker is running"
	case usage.RetentionUnknown:
		return "check on the running broker whether you can lower the retention of " + topics
	case usage.ActiveSegment:
		return "lower segment.ms of " + topics + " once the broker is running, for example to 3600000 (1 hour). " +
			"The active segment then rolls sooner, so that it can expire or be compacted"
	case usage.Truncated:
		goal = "save records of " + topics
	case usage.FutureTimestamp:
		goal = "unblock retention in " + topics
	case usage.OpenTransaction, usage.CleanerBehind, usage.NotCleanedYet:
		goal = "let Kafka compact " + topics
	}
	return goal + ". " + ui.AsSentence(o.Why, ". ") + ui.AsSentence(o.Step.Instruction, "")
}

// commentStep writes an item of a list as lines that a shell ignores. The commands of the step and of step.More
// follow its text.
func commentStep(p *ui.Printer, label string, step advice.Step) {
	indent := "# " + strings.Repeat(" ", len(label))
	var commands, placeholders []string
	for _, s := range append([]advice.Step{step}, step.More...) {
		if len(s.Commands) > 0 {
			commands = append(commands, indent+"  "+text.Quote(s.Line(p.Paths...)))
			placeholders = append(placeholders, p.PlaceholderLines("", s)...)
		}
	}
	punctuation := "."
	if len(commands) > 0 {
		punctuation = ":"
	}
	p.Lines(text.Wrap("# "+label, indent, text.Quote(ui.AsSentence(ui.StepPhrase(step), punctuation)), commentWidth)...)
	p.Lines(commands...)
	for _, line := range placeholders {
		p.Lines(indent + line)
	}
}
