package transactions

import "github.com/kafsck/kafsck/internal/advice"

// NextStep returns the advice that kafsck transactions prints for a partition, or the zero Step. Ghosts
// come first: they are transactions that a producer snapshot wrongly lists as open. archived means that
// the files are in an archive, where they can't be repaired.
func (r *Report) NextStep(archived bool) advice.Step {
	switch {
	case r.Ghosts > 0 && !archived:
		return r.stepToRemoveGhosts()
	case r.Open > 0:
		return r.stepToEnd(r.OpenList[0])
	}
	return advice.Step{}
}
