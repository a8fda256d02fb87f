package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/salvage"
)

// EndsTransaction reports whether the plan writes the marker of a producer's transaction into the replica at a path, or
// will once the operator has chosen its outcome. The transaction's last batch ends at lastOffset.
func (plan *Plan) EndsTransaction(path string, producer, lastOffset int64) bool {
	isIt := func(t salvage.Transaction) bool { return t.ProducerID == producer && t.LastOffset >= lastOffset }
	hasMarker := func(m salvage.Marker) bool { return isIt(m.Transaction) }
	awaitsChoice := func(u salvage.Undecided) bool { return isIt(u.Transaction) }
	for _, p := range plan.partitions {
		for _, r := range p.Replicas {
			if r.Seen.Path == path && r.Log != nil {
				return slices.ContainsFunc(r.Log.Markers, hasMarker) || slices.ContainsFunc(r.Log.Undecided, awaitsChoice)
			}
		}
	}
	return false
}
