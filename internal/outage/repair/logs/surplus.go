package logs

import (
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// unacceptedSurplus returns the decision about intact records that a restart would keep, but for which the new logs have
// no offsets. It is nil if there are none, or if the operator has accepted their loss or preferred another copy.
func (pl *planner) unacceptedSurplus(changed []*rewrite.Log) *decision.Decision {
	if pl.in.Answers.AcceptLoss {
		return nil
	}
	for _, l := range changed {
		overruled := pl.seen.Preferred != nil && pl.seen.Preferred != l.Replica
		if l.Replica.Surplus.OutlastsStartup && !overruled {
			return pl.ask.RepeatedOffsets(l, rewrite.Losses(changed...), pl.in.Elections)
		}
	}
	return nil
}
