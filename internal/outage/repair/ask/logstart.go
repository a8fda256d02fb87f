package ask

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// LogStart returns the decision about a checkpointed log start offset that is past the end of every copy, and that the
// leader epochs don't confirm. If they begin lower, it recommends --ignore-log-start, because all records of the replica
// are at stake. If there are none, the records may just as well have been deleted, so it only offers the flag.
func (q Partition) LogStart(r *survey.Replica) *decision.Decision {
	d := &decision.Decision{
		Kind: decision.LogStart, Path: r.Path, Code: finding.CheckpointOffsetOutOfRange, RecordsAtStake: r.PresentOffsets().Count(),
		Situation: fmt.Sprintf("%s has the log start %d, but the log ends at %d: startup would delete all its segments", logdir.KindLogStarts, r.LogStart, r.IntactEnd()),
		Choices:   []advice.Step{advice.Do("if the records were deleted on purpose, start the broker")},
	}
	ignore := advice.Run().Flag("--ignore-log-start", q.Seen.Name.String())
	if r.EpochsInferred {
		d.Choices = append(d.Choices, q.Commands.Apply("if nobody deleted them, correct the log start offset to keep the records", ignore...))
		d.Advice = "first find out whether the records were deleted on purpose, because the replica has no leader epochs that would show it"
		d.ShortAdvice = "find out whether the records were deleted on purpose"
		d.Recommended = advice.Step{
			Instruction: "if DeleteRecords or Kafka Streams has deleted these records on purpose, start the broker. " +
				"If the log is from an older backup, correct the log start offset instead",
			More: []advice.Step{q.Commands.SeePlan()},
		}
	} else {
		const keep = "correct the log start offset to keep the records, unless someone deleted them on purpose"
		d.Recommend(advice.ToRestore, q.Commands.Apply(keep, ignore...))
	}
	d.Recommended.Why = d.Situation // status doesn't show the situation otherwise
	return d
}

// LostLogStarts returns the decision about the log start offsets that a checkpoint has lost, and that only the leader epochs show.
// It recommends neither choice, because epochs that were once lost begin anew, and then look as they do after a deletion.
func LostLogStarts(path string, starts []decision.SuggestedStart, all []*planned.Partition, commands suggest.Commands) *decision.Decision {
	d := &decision.Decision{Kind: decision.LostLogStart, Path: path, LogStarts: starts, Action: advice.ToRestore}
	var names []string
	for _, s := range starts {
		d.RecordsAtStake += s.Records
		names = append(names, s.Partition)
	}
	names = slices.Compact(names) // the replicas of a partition may suggest different offsets
	if slices.ContainsFunc(starts, func(s decision.SuggestedStart) bool { return s.Records == decision.UnknownCount }) {
		d.RecordsAtStake = decision.UnknownCount
	}
	d.Situation = fmt.Sprintf("%s has lost the log start offset of %s, so deleted records may come back", logdir.KindLogStarts, text.FirstFew(names))
	d.ShortAdvice = "decide whether the records stay deleted"
	d.Advice = "none, because the files look the same if leader-epoch-checkpoint was once lost. One command must answer for all " +
		"these partitions, so to hide only the records of some, add --accept-log-start with their names to the first command"

	const (
		ifNotDeleted = "if nobody deleted the records, or if you aren't sure, let consumers read all of them"
		ifDeleted    = "if you know that they were deleted, let the broker remove them for good"
	)
	// Patterns are short, and unlike names they undo no other deletion if the command is repeated.
	keep := commands.Apply(ifNotDeleted, suggest.ForEach("--ignore-log-start", suggest.Patterns(names, startingPastTheirEnds(all)))...)
	hide := commands.Apply(ifDeleted, suggest.ForEach("--accept-log-start", names)...)
	d.Choices = []advice.Step{keep, hide}

	// This is for a screen without the list of the records, so it has no command that hides those of several partitions.
	if len(names) > 1 {
		hide = commands.Apply(ifDeleted, advice.Literal("--accept-log-start"), advice.Placeholder("PARTITION"))
	}
	d.Recommended = advice.Step{
		Instruction: "find out whether the records were deleted on purpose",
		More:        []advice.Step{commands.SeePlan().WithInstruction("to see their offsets and times, run this (it changes nothing)"), keep, hide},
	}
	if slices.ContainsFunc(starts, func(s decision.SuggestedStart) bool { return s.LacksReplicas }) {
		d.Advice += ". Other replicas may settle the question, so add the log dirs of their brokers, or --leaders if those are running"
		d.Recommended.More = append(d.Recommended.More, advice.Do("other replicas may settle the question, so add their log dirs or --leaders"))
	}
	return d
}

// startingPastTheirEnds names the partitions with a checkpoint entry that a pattern in --ignore-log-start would lower.
func startingPastTheirEnds(all []*planned.Partition) (names []string) {
	for _, p := range all {
		if slices.ContainsFunc(p.Seen.Local(), func(r *survey.Replica) bool { return r.LogStart > r.IntactEnd() }) {
			names = append(names, p.Seen.Name.String())
		}
	}
	return names
}
