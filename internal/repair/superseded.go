package repair

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/journal"
)

// planSuperseded moves away the damaged replicas of a topic that was deleted and created again. Startup
// would rename them to -stray too, but only after it has loaded them, and that may fail.
func (p *partition) planSuperseded() {
	for _, r := range p.local() { // the replicas in the given log dirs
		// These records belong to the deleted topic, so the plan asks the operator about none of the findings.
		r.markHandledIf(func(*finding.Finding) bool { return true })
		problem := r.CheckResult.Problem()
		// Nothing needs to move if the directory is gone or undamaged, or if startup copes with its damage
		// (Harmless).
		if r.DirectoryMissing() || problem == nil || problem.Harmless {
			continue
		}
		r.dirReplaced = true // so the repair writes no files into it
		p.addStep(r, &Step{Kind: MoveAway, Text: "move it away: the topic was deleted and created again",
			changes: []journal.Change{journal.MoveAway(r.Path)}})
	}
}
