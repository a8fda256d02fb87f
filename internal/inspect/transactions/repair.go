package transactions

import (
	"context"

	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/store"
)

// repairPlan is what kafsck repair would do with the inputs of a run. It is made on first use, which takes a committed
// transaction whose marker no replica has.
type repairPlan struct {
	plan   *repair.Plan // nil if the inputs allow no plan
	wasRun bool
}

// ends reports whether a repair would write the marker of a transaction that is open in the replica at a path.
func (p *repairPlan) ends(ctx context.Context, s *store.Store, path string, t *Transaction) bool {
	if !p.wasRun {
		p.wasRun = true
		// A marker takes the offset of a lost record, so the plan only shows it once that loss is accepted.
		if plan, err := repair.Read(ctx, s, repair.Options{AcceptLoss: []string{"*"}}); err == nil {
			p.plan = plan
		}
	}
	return p.plan != nil && p.plan.EndsTransaction(path, t.ProducerID, t.LastOffset)
}
