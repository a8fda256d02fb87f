// Package groupsteps has the commands that change the committed offsets of a group.
package groupsteps

import (
	"time"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/groups"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/typed"
)

// SetBack returns the step that gives a group the offsets of an earlier moment.
func SetBack(g *groups.Group, at typed.Moment, paths []string) advice.Step {
	moment := text.Int(at.Offset)
	if at.Time != typed.Newest.Time {
		moment = time.UnixMilli(at.Time).UTC().Format(time.RFC3339Nano)
	}
	export := advice.Kafsck("groups").Flag("--group", g.Name).Flag("--at", moment).Flag("--format", "csv").Paths(paths...)
	return advice.Do("while the group's consumers are stopped, reset the group to these offsets",
		export.With(advice.Into).Args("offsets.csv"), advice.Tools{}.ResetOffsets(g.Name).Args("--from-file", "offsets.csv", "--execute"))
}

// IntoRange returns the step for the offsets that are out of range, or the zero step.
// Kafka's tool moves an offset to the nearer end of the leader's log, and a shift by 0
// changes nothing else. So the step is harmless if a replica here was only lagging.
func IntoRange(g *groups.Group) advice.Step {
	reset, last := advice.Tools{}.ResetOffsets(g.Name), ""
	var chosen []string // as in orders:0,3
	for i := range g.Offsets {
		switch o := &g.Offsets[i]; {
		case o.Pending || !o.OutOfRange():
		case o.Topic == last:
			chosen[len(chosen)-1] += "," + text.Int(o.Partition)
		default:
			chosen, last = append(chosen, o.Topic+":"+text.Int(o.Partition)), o.Topic
		}
	}
	if chosen == nil {
		return advice.Step{}
	}
	for _, topic := range chosen {
		reset = reset.Flag("--topic", topic)
	}
	step := advice.Do("while its consumers are stopped, move these offsets to the nearest end of the log",
		reset.Args("--shift-by", "0", "--execute"))
	step.Why = "some offsets of " + g.Name + " are out of range, so auto.offset.reset would decide where it continues"
	return step
}
