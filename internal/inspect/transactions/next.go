package transactions

import "github.com/kafsck/kafsck/internal/advice"

// NextStep returns what to do about the partition, or the zero Step. archived means that its files
// are in an archive, where they can't be repaired.
func (r *Report) NextStep(archived bool) advice.Step {
	switch {
	case r.Ghosts > 0 && !archived:
		return r.RemoveGhosts()
	case r.Open > 0:
		return r.End(r.OpenList[0])
	}
	return advice.Step{}
}
