// Package groupsteps has the commands that change the committed offsets of a group.
package groupsteps

import (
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

// IntoRange returns the step that moves a group's out-of-range offsets back into the log, or the zero
// step if there are none. With --shift-by 0, Kafka's tool moves such an offset to the nearer end of the
// leader's log, and leaves valid offsets alone. So the step is harmless if an offset only looked out of
// range because kafsck read a lagging replica.
func IntoRange(g *groups.Group) advice.Step {
	var chosen []string // one entry per topic, as in orders:0,3
	lastTopic := ""
	for i := range g.Offsets {
		switch o := &g.Offsets[i]; {
		case o.Pending || !o.OutOfRange(): // a pending offset belongs to an unfinished transaction
		case o.Topic == lastTopic:
			chosen[len(chosen)-1] += "," + text.Int(o.Partition)
		default:
			chosen = append(chosen, o.Topic+":"+text.Int(o.Partition))
			lastTopic = o.Topic
		}
	}
	if chosen == nil {
		return advice.Step{}
	}
	reset := advice.Tools{}.ResetOffsets(g.Name)
	for _, topic := range chosen {
		reset = reset.Flag("--topic", topic)
	}
	step := advice.Do("to avoid that, stop the consumers, and move those offsets to the nearest valid offset (--shift-by 0 does that)",
		reset.Args("--shift-by", "0", "--execute"))
	step.Why = "group " + g.Name + " has committed offsets that are outside of the log, so auto.offset.reset " +
		"would decide where its consumers continue"
	return step
}
