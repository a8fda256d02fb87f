package repair

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/journal"
)

// planSuperseded moves the damaged replicas of a deleted topic away. Startup would set them
// aside too, but only after it has loaded them.
func (p *partition) planSuperseded() {
	for _, r := range p.local() {
		r.handle(func(*finding.Finding) bool { return true })
		problem := r.Seen.Problem()
		if r.Absent() || problem == nil || problem.Harmless {
			continue
		}
		r.replaced = true
		p.addStep(r, &Step{Kind: MoveAway, Text: "move it away: the topic was deleted and created again",
			changes: []journal.Change{journal.MoveAway(r.Path)}})
	}
}
