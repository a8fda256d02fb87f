package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// IndexRebuilds returns the paths that rebuild-index needs to rebuild the indexes of some replicas as the plan does.
func (plan *Plan) IndexRebuilds(isChosen func(*facts.Replica) bool) (paths []string) {
	isNoIndex := func(name string) bool { return !logdir.ParseName(name).Kind.IsIndex() }
	for _, p := range plan.partitions {
		for _, r := range p.Given {
			names := slices.DeleteFunc(slices.Clone(r.FilesToRebuild), isNoIndex)
			if len(names) > 0 && isChosen(r.Seen.CheckResult) {
				paths = append(paths, triage.PathsToIndex(r.Seen.Listing, r.Seen.Path, names)...)
			}
		}
	}
	return paths
}
