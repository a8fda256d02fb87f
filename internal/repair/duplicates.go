package repair

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
)

// This file has the advice for a broker that has two directories for one partition, and therefore doesn't start.
// A Marker is the suffix of a directory's name, such as -future.

// moveDuplicate returns the step that moves the shorter directory of r's partition away.
func (plan *Plan) moveDuplicate(r *replica) advice.Step {
	copies := plan.duplicatesOf(r)
	shortest := copies[0]
	longest := copies[len(copies)-1]
	step := advice.MoveAway(shortest.Path).WithInstruction("move the shorter of the two copies out of its log dir")
	foundOnlyOne := len(copies) == 1
	switch {
	case foundOnlyOne && r.Listing.ParsedName.Marker != logdir.NoMarker:
		// This is a -future directory in the same log dir as the partition itself. duplicatesOf doesn't list the
		// partition, because its name has no suffix.
		step.Instruction = "move this -future copy out of the log dir"
	case foundOnlyOne:
		// The other directory isn't among the selected paths, so the two log ends can't be compared.
	case shortest.State.EndOffset == longest.State.EndOffset:
		step.Why = fmt.Sprintf("both copies of %s end at offset %d", r.Listing.ParsedName, shortest.State.EndOffset)
		step.Instruction = "move one of the two copies out of its log dir"
	default:
		step.Why = fmt.Sprintf("%s ends at offset %d, and %s at offset %d", shortest.Path, shortest.State.EndOffset, longest.Path, longest.State.EndOffset)
		if shortest != r { // the table of status shows this advice beside r's path
			step.Instruction = "move the shorter copy, " + shortest.Path + ", out of its log dir"
		}
	}
	return step
}

// duplicatesOf returns r and its broker's other directories for the same partition that have the same suffix, the
// shortest log first. Of two equally long ones, the path that sorts later counts as the shorter.
func (plan *Plan) duplicatesOf(r *replica) []*replica {
	copies := []*replica{r}
	for _, p := range plan.partitions {
		if p.Name.String() != r.Listing.ParsedName.String() {
			continue
		}
		for _, o := range slices.Concat(p.givenReplicas, p.local()) { // its copies in the given log dirs; the lists overlap
			duplicate := o.Node == r.Node && o.Listing.ParsedName.Marker == r.Listing.ParsedName.Marker
			if duplicate && !slices.Contains(copies, o) {
				copies = append(copies, o)
			}
		}
	}
	slices.SortFunc(copies, func(a, b *replica) int {
		return cmp.Or(cmp.Compare(a.State.EndOffset, b.State.EndOffset), cmp.Compare(b.Path, a.Path))
	})
	return copies
}
