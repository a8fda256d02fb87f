// Package groupsteps has the commands that change the committed offsets of a group.
package groupsteps

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/groups"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/typed"
)

// SetBack returns the step that gives a group the offsets of an earlier moment. at is either an offset in
// __consumer_offsets or a time, and its other field has the value of typed.Newest.
func SetBack(g *groups.Group, at typed.Moment, paths []string) advice.Step {
	moment := text.Int(at.Offset)
	if givenAsTime := at.Time != typed.Newest.Time; givenAsTime {
		moment = time.UnixMilli(at.Time).UTC().Format(time.RFC3339Nano)
	}
	export := advice.Kafsck("groups").Flag("--group", g.Name).Flag("--at", moment).Flag("--format", "csv").Paths(paths...)
	export = export.With(advice.RedirectTo).Args("offsets.csv")
	reset := advice.Tools{}.ResetOffsets(g.Name).Args("--from-file", "offsets.csv", "--execute")
	return advice.Do("if you want to reset the group to these committed offsets, stop its consumers, and then run",
		export, reset)
}

// mostGroups is how many groups one step resets.
const mostGroups = 3

// IntoRange returns the step that moves out-of-range offsets to the first record that their group hasn't read, or the
// zero step if there are none. Groups that are past the end of a log come first, because the others may just be unused.
func IntoRange(all []groups.Group) advice.Step {
	var pastEnd, beforeStart []*groups.Group
	for i := range all {
		g := &all[i]
		switch stuck := outOfRange(g); {
		case slices.ContainsFunc(stuck, (*groups.Offset).PastEnd):
			pastEnd = append(pastEnd, g)
		case len(stuck) > 0:
			beforeStart = append(beforeStart, g)
		}
	}
	affected := slices.Concat(pastEnd, beforeStart)
	if len(affected) == 0 {
		return advice.Step{}
	}
	step := advice.Do("to avoid that, stop the consumers, and move each of those offsets to the first record that its group hasn't read")
	var names []string
	for _, g := range affected[:min(len(affected), mostGroups)] {
		names = append(names, g.Name)
		step.Commands = append(step.Commands, resets(g)...)
	}
	step.Why = "committed offsets of " + text.Plural(len(names), "group") + " " + text.List(names, "and") +
		" are outside of the log, so auto.offset.reset would decide where the consumers continue"
	if more := len(affected) - len(names); more > 0 {
		step.More = []advice.Step{advice.Do("then run kafsck groups again, for " + text.Count(more, "more group"))}
	}
	return step
}

// outOfRange returns the offsets of a group that are outside of their logs. A pending offset hasn't taken effect.
func outOfRange(g *groups.Group) (list []*groups.Offset) {
	for i := range g.Offsets {
		if o := &g.Offsets[i]; o.OutOfRange() && !o.Pending {
			list = append(list, o)
		}
	}
	return list
}

// target is where a reset moves an offset, as a flag of kafka-consumer-groups.sh and its value, if it takes one.
type target struct{ flag, value string }

// targetOf chooses the reset by what has happened to the log.
func targetOf(o *groups.Offset) target {
	switch cut := o.Truncation; {
	case cut == nil || !cut.Certain:
		// This moves an offset to the nearer end of the leader's log, and leaves a valid one alone. So it is harmless
		// if the offset only looked out of range because kafsck didn't read the leader's replica.
		return target{"--shift-by", "0"}
	case cut.At == o.Log.Start: // the log began again
		return target{flag: "--to-earliest"}
	default: // unlike the nearest valid offset, this skips nothing if records arrive before the reset
		return target{"--to-offset", text.Int(cut.At)}
	}
}

// resets returns one command for each target of a group's out-of-range offsets.
func resets(g *groups.Group) (commands []advice.Command) {
	var targets []target
	offsets := map[target][]*groups.Offset{}
	for _, o := range outOfRange(g) {
		to := targetOf(o)
		if offsets[to] == nil {
			targets = append(targets, to)
		}
		offsets[to] = append(offsets[to], o)
	}
	for _, to := range targets {
		reset := advice.Tools{}.ResetOffsets(g.Name)
		for _, topic := range byTopic(offsets[to]) {
			reset = reset.Flag("--topic", topic)
		}
		reset = reset.Args(to.flag)
		if to.value != "" {
			reset = reset.Args(to.value)
		}
		commands = append(commands, reset.Args("--execute"))
	}
	return commands
}

// byTopic lists the partitions of sorted offsets with one entry per topic, as in orders:0,3.
func byTopic(offsets []*groups.Offset) (entries []string) {
	for i, o := range offsets {
		if i > 0 && o.Topic == offsets[i-1].Topic {
			entries[len(entries)-1] += "," + text.Int(o.Partition)
		} else {
			entries = append(entries, o.Topic+":"+text.Int(o.Partition))
		}
	}
	return entries
}
