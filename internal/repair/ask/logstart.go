package ask

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/decision"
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
