package survey

import "slices"

// markUnexpiredBeginnings adds to a replica's Missing what it lacks before its first segment, if only a guess about retention
// explains that, and another copy has it or may have it. A wrong guess would cost those records once the replica leads, whereas
// copying expired ones does no harm.
func (p *Partition) markUnexpiredBeginnings() {
	for _, r := range p.Replicas {
		if r.Backup || r.State == nil || r.State.PresumedExpired == nil {
			continue
		}
		presumed := r.State.PresumedExpired
		hasSome := func(other *Replica) bool { return other.PresentOffsets().Intersect(presumed) != nil }
		if p.UnreadReplicas().Any() || slices.ContainsFunc(p.Replicas, hasSome) {
			r.Missing = r.Missing.Plus(presumed)
		}
	}
}
