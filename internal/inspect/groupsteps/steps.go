// Package groupsteps has the commands that change the committed offsets of a group.
package groupsteps

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// SetBack returns the step that gives a group the offsets of an earlier moment. at is either an offset in
// __consumer_offsets or a time, and its other field has the value of typed.Newest.
func SetBack(g *groups.Group, at typed.Moment, paths []string) advice.Step {
	moment := text.Int(at.Offset)
	if givenAsTime := at.Time != typed.Newest.Time; givenAsTime {
		moment = time.UnixMilli(at.Time).UTC().Format(time.RFC3339Nano)
	}
	export := advice.Kafsck("groups").Flag("--group", g.Name).Flag("--at", moment).Flag("--format", "csv").Paths(paths...)
	const file = "offsets.csv"
	reset := advice.Tools{}.ResetOffsets(g.Name).Args("--from-file").With(advice.InOut(file)).Args("--execute")
	return advice.Do("if you want to reset the group to these committed offsets, stop its consumers, and then run",
		append(advice.SaveOutput(export, file), reset)...)
}

// mostGroups is how many groups one step resets.
const mostGroups = 3

// Continue returns the step that lets the groups continue without skipping a record, or the zero step if all can.
func Continue(all []groups.Group, paths []string) advice.Step {
	if i := slices.IndexFunc(all, func(g groups.Group) bool { return g.LoadFailure != nil }); i >= 0 {
		step := advice.Do("find out whether another replica can replace it", advice.Kafsck("repair").Paths(paths...))
		step.Why = "the coordinator can't load " + all[i].LoadFailure.Path + ", so the groups in it don't work while that replica leads"
		if reset := resetAll(all); !reset.IsZero() {
			step.Later = []advice.Step{reset}
		}
		return step
	}
	return resetAll(all)
}

// resetAll begins with the offsets that are out of range, because those groups may skip records.
func resetAll(all []groups.Group) advice.Step {
	step, shares := intoRange(all), restartShares(all)
	if step.IsZero() {
		return shares
	}
	if !shares.IsZero() {
		step.Later = append(step.Later, shares)
	}
	return step
}

// restartShares returns the step that gives share groups a new state where theirs is missing. It asks the cluster first,
// because these files may be those of a lagging follower.
func restartShares(all []groups.Group) advice.Step {
	reset := advice.Do("only if they have none, stop the consumers, and reset these partitions, which delivers all their records again")
	var names []string
	for i := range all {
		var list stuck
		for _, o := range all[i].MissingShares() {
			list = append(list, groups.Continuation{Group: all[i].Name, Share: true, Topic: o.Topic, Partition: o.Partition})
		}
		if list != nil && len(names) < mostGroups {
			names = append(names, all[i].Name)
			reset.Commands = append(reset.Commands, resets(list)...) // At is the log start
		}
	}
	if names == nil {
		return advice.Step{}
	}
	step := advice.Do("when the cluster runs, check whether those partitions have a start offset", advice.Tools{}.DescribeShareOffsets())
	step.Why = "the partitions whose state is missing deliver no records to share " + text.Plural(len(names), "group") + " " + text.List(names, "and")
	step.Later = []advice.Step{reset}
	return step
}

// stuck are the offsets of one group that need a reset.
type stuck []groups.Continuation

func (s stuck) urgency() int {
	urgency := s[0].Obstacle.Urgency()
	for i := range s {
		urgency = min(urgency, s[i].Obstacle.Urgency())
	}
	return urgency
}

func (s stuck) mayAllBeValid() bool {
	return !slices.ContainsFunc(s, func(c groups.Continuation) bool { return !c.MayBeValid() })
}

func stuckOffsets(g *groups.Group) (list stuck) {
	for _, p := range g.Progress() {
		if c := p.Now(); c.Obstacle != groups.NoObstacle && c.Obstacle != groups.Unloadable {
			list = append(list, c)
		}
	}
	return list
}

// intoRange returns the step that resets the most urgent groups.
func intoRange(all []groups.Group) advice.Step {
	var affected []stuck
	for i := range all {
		if list := stuckOffsets(&all[i]); list != nil {
			affected = append(affected, list)
		}
	}
	if len(affected) == 0 {
		return advice.Step{}
	}
	slices.SortStableFunc(affected, func(a, b stuck) int { return a.urgency() - b.urgency() })
	shown := affected[:min(len(affected), mostGroups)]
	step := advice.Do("stop the consumers, and move each of those offsets to the first record that its group may not have read")
	var names []string
	for _, list := range shown {
		names = append(names, list[0].Group)
		step.Commands = append(step.Commands, resets(list)...)
	}
	step.Why = "offsets of " + text.Plural(len(names), "group") + " " + text.List(names, "and") +
		" don't match the log, so the consumers may skip records" + doubts(slices.Concat(shown...))
	if more := len(affected) - len(names); more > 0 {
		step.More = []advice.Step{advice.Do("then run kafsck groups again, for " + text.Count(more, "more group"))}
	}
	if slices.Concat(shown...).mayAllBeValid() {
		return ruleOutLag(step)
	}
	return step
}

// ruleOutLag puts a question before a reset whose offsets may only look too high.
func ruleOutLag(reset advice.Step) advice.Step {
	step := advice.Do("if other brokers have these partitions, run this command again with their log dirs, or on the leader")
	step.Why = "the offsets are past the end of these replicas, but a follower that only lags needs no reset"
	reset.Instruction = "only if no other replica has more records, " + reset.Instruction
	step.Later = []advice.Step{reset}
	return step
}

// doubts returns the sentences that say why the resets may repeat records, and how to avoid that.
func doubts(list stuck) (sentences string) {
	if slices.ContainsFunc(list, func(c groups.Continuation) bool { return c.Crashed && c.Obstacle == groups.PastEnd }) {
		sentences += ". The broker has crashed, so run kafsck status first, because a repair may make the reset unnecessary"
	}
	if slices.ContainsFunc(list, func(c groups.Continuation) bool { return c.MayBeValid() }) && !list.mayAllBeValid() {
		sentences += ". If there are other brokers, add their log dirs first, because this replica may only be lagging, and the reset would then repeat records"
	}
	if slices.ContainsFunc(list, func(c groups.Continuation) bool { return c.MayRepeat() }) {
		sentences += ". The files don't show which records arrived after the log was cut, so the reset may repeat old ones. " +
			"If you know where the new records begin, reset the group to that offset or time instead"
	}
	return sentences
}

// target is where a reset moves an offset, as a flag of Kafka's tool and its value, if it takes one.
type target struct{ flag, value string }

// targetOf chooses a reset that skips nothing even if records arrive before it is carried out.
func targetOf(c *groups.Continuation) target {
	switch {
	case c.Obstacle == groups.BeforeStart:
		// This moves an offset up to the start of the leader's log, and leaves it alone if the leader still has it.
		return target{"--shift-by", "0"}
	case c.At == c.Log.Start:
		return target{flag: "--to-earliest"}
	}
	return target{"--to-offset", text.Int(c.At)}
}

// resets returns one command for each target of a group's offsets.
func resets(list stuck) (commands []advice.Command) {
	var targets []target
	offsets := map[target]stuck{}
	for i := range list {
		to := targetOf(&list[i])
		if offsets[to] == nil {
			targets = append(targets, to)
		}
		offsets[to] = append(offsets[to], list[i])
	}
	tool := advice.Tools{}.ResetOffsets(list[0].Group)
	if list[0].Share {
		tool = advice.Tools{}.ResetShareOffsets(list[0].Group)
	}
	for _, to := range targets {
		reset := tool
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
func byTopic(offsets stuck) (entries []string) {
	for i, o := range offsets {
		if i > 0 && o.Topic == offsets[i-1].Topic {
			entries[len(entries)-1] += "," + text.Int(o.Partition)
		} else {
			entries = append(entries, o.Topic+":"+text.Int(o.Partition))
		}
	}
	return entries
}
