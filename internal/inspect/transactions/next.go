package transactions

import "github.com/kafsck/kafsck/internal/advice"

// NextStep returns the advice that kafsck transactions prints for a partition, or the zero Step. Ghosts
// come first: they are transactions that a producer snapshot wrongly lists as open. archived means that
// the files are in an archive, where they can't be repaired.
func (r *Report) NextStep(archived bool) advice.Step {
	switch {
	case r.Ghosts > 0 && !archived:
		return r.stepToRemoveGhosts()
	// OpenList[0] is the oldest open transaction. Decided is its outcome according to the coordinator's log, or
	// nil if that is unknown. Without it, damage in the log may hide the marker.
	case r.Open > 0 && r.Damaged && r.OpenList[0].Decided == nil:
		return r.stepToCheckDamage()
	case r.Open > 0:
		return r.stepToEnd(r.OpenList[0])
	}
	return advice.Step{}
}

// stepToCheckDamage returns the advice to run kafsck status. It replaces the advice to abort the transaction,
// because the damage may hide a commit marker.
func (r *Report) stepToCheckDamage() advice.Step {
	step := advice.Do("find out how to repair the log first", advice.Kafsck("status").Paths(r.scan.partition.Path))
	step.Why = "don't abort the transaction yet, because the damaged part of the log may hold its commit marker"
	return step
}
