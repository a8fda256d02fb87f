package transactions

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// LimitToFirst makes a step say that it only covers the first of several partitions. That comes before the
// command, because an abort may be wrong for the others.
func LimitToFirst(step advice.Step, partitions []string) advice.Step {
	why := "this advice is only for " + partitions[0]
	if step.Why != "" {
		why += ". " + text.Capitalized(step.Why)
	}
	step.Why = why
	others := partitions[1]
	if len(partitions) > 2 {
		others = "each of the " + text.Number(len(partitions)-1) + " other partitions that need attention"
	}
	step.Later = append(step.Later, advice.Do("to get the advice for "+others+", run kafsck transactions on that partition's directory alone"))
	return step
}
