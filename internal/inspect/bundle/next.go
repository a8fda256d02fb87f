package bundle

import (
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file has the steps that follow the making and the reading of a bundle.

// ListFindings returns the command that shows the findings which the bundle at path has recorded.
func ListFindings(path string) advice.Command { return advice.Kafsck("sanity-check").Paths(path) }

// BeforeSharing returns the step that shows what the bundle at path contains.
func BeforeSharing(path string) advice.Step {
	step := advice.Do("before you share it, review the list of its contents", advice.Run("tar", "-xzOf").Paths(path).Args(ManifestPath))
	step.Why = "the bundle contains no keys, values or headers of records"
	return step
}

// AfterRecovery returns the step after a stored forecast with this outcome. A bundle can't say that a broker may start.
func AfterRecovery(result outcome.Outcome) advice.Step {
	step := advice.CheckBeforeStart(advice.Placeholder("LOGDIR")).WithInstruction("before you start the broker, get advice by running this on its machine")
	step.Why = "kafsck needs the logs themselves to plan a repair"
	if result == outcome.Fine {
		step.Why = "the files may have changed since the bundle was made"
	}
	return step
}
