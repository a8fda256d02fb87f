package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// AfterDamagedReplay returns the step for the damage among the findings of a replayed internal topic, or the zero Step. effect says
// what the damage means for the output. archives are the user's paths if the input is packed, because a command can't name a
// directory inside an archive.
//
// The step isn't that of Next, because only kafsck status says whether a coordinator or a controller still loads such a log.
func AfterDamagedReplay(found []*finding.Finding, archives []string, effect string) advice.Step {
	var partitions []string
	for _, f := range found {
		isDamage := !f.Code.Unchecked() && finding.OutcomeOf(f) != outcome.Fine
		if dir := f.Dir(); isDamage && !slices.Contains(partitions, dir) {
			partitions = append(partitions, dir)
		}
	}
	if len(partitions) == 0 {
		return advice.Step{}
	}
	if len(archives) > 0 {
		partitions = archives
	}
	step := advice.Do("find out how to repair it", advice.Kafsck("status", "--full").Paths(partitions...))
	step.Why = "because of the damage above, " + effect
	return step
}
