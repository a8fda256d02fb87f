package manual

// A broker that has two directories for one partition doesn't start. This file chooses the one to move away.

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/logdir"
)

// moveDuplicate returns the step that moves the shorter copy away, or the damaged one if both end at the same offset.
func (a Adviser) moveDuplicate(r *survey.Replica) advice.Step {
	copies := duplicatesOf(a.Cluster.Partitions, r)
	shortest := copies[0]
	longest := copies[len(copies)-1]
	isEquallyLong := shortest.State.EndOffset == longest.State.EndOffset
	step := advice.MoveAway(shortest.Path).WithInstruction("move the shorter of the two copies out of its log dir")
	foundOnlyOne := len(copies) == 1
	switch {
	case foundOnlyOne && r.Listing.ParsedName.Marker != logdir.NoMarker:
		// This is a -future directory in the same log dir as the partition itself. duplicatesOf doesn't list the
		// partition, because its name has no suffix.
		step.Instruction = "move this -future copy out of the log dir"
	case foundOnlyOne:
		// The other directory isn't among the selected paths, so the two log ends can't be compared.
	case isEquallyLong && hasDamagedLog(longest) != hasDamagedLog(shortest):
		damaged := shortest
		if hasDamagedLog(longest) {
			damaged = longest
		}
		step = advice.MoveAway(damaged.Path).WithInstruction("move the damaged copy, " + damaged.Path + ", out of its log dir")
		step.Why = fmt.Sprintf("both copies of %s end at offset %d, but only one is intact", r.Listing.ParsedName, shortest.State.EndOffset)
		return step
	case isEquallyLong:
		step.Why = fmt.Sprintf("both copies of %s end at offset %d", r.Listing.ParsedName, shortest.State.EndOffset)
		step.Instruction = "move one of the two copies out of its log dir"
	default:
		step.Why = fmt.Sprintf("%s ends at offset %d, and %s at offset %d", shortest.Path, shortest.State.EndOffset, longest.Path, longest.State.EndOffset)
		if shortest != r { // the table of status shows this advice beside r's path
			step.Instruction = "move the shorter copy, " + shortest.Path + ", out of its log dir"
		}
	}
	// After the move, no command sees that copy any more, so a plain repair would give up records that it still has.
	if !foundOnlyOne && hasDamagedLog(longest) {
		restore := advice.Do("the copy that stays is damaged, so then plan its repair with the records of the other one",
			a.Commands.SeePlan().Commands[0].With(advice.Literal("--from"), advice.Placeholder("OUT")))
		step.More = append(step.More, restore)
	}
	return step
}

func hasDamagedLog(r *survey.Replica) bool { return r.Found(harmsLog) || r.Missing != nil }

// duplicatesOf returns r and its broker's other directories for the same partition that have the same suffix, the
// shortest log first. Of two equally long ones, the path that sorts later counts as the shorter.
func duplicatesOf(partitions []*survey.Partition, r *survey.Replica) []*survey.Replica {
	copies := []*survey.Replica{r}
	for _, p := range partitions {
		if p.Name.String() != r.Listing.ParsedName.String() {
			continue
		}
		for _, o := range slices.Concat(p.InGivenLogDirs, p.Local()) { // its copies in the given log dirs; the lists overlap
			duplicate := o.Node == r.Node && o.Listing.ParsedName.Marker == r.Listing.ParsedName.Marker
			if duplicate && !slices.Contains(copies, o) {
				copies = append(copies, o)
			}
		}
	}
	slices.SortFunc(copies, func(a, b *survey.Replica) int {
		return cmp.Or(cmp.Compare(a.State.EndOffset, b.State.EndOffset), cmp.Compare(b.Path, a.Path))
	})
	return copies
}
