package repair

import "github.com/kafsck/kafsck/internal/repair/planned"

// StartupRepair is a replica that needs no step, because the next startup removes its fault.
type StartupRepair struct {
	Path, Partition string
	// CutsEnd means that startup truncates bytes without an intact batch, and that the broker isn't known to fetch anything in
	// their place. They may once have been records, from the offset LogEnd on.
	CutsEnd bool
	LogEnd  int64
}

// StartupRepairs returns the replicas that LeftToStartup counts.
func (plan *Plan) StartupRepairs() (all []StartupRepair) {
	for _, p := range plan.partitions {
		for _, r := range p.Where((*planned.Replica).IsRepairedByStartup) {
			repair := StartupRepair{Path: r.Seen.Path, Partition: p.Seen.Name.String()}
			prediction := r.Seen.CheckResult.Prediction
			isOnlyCopy := len(p.Seen.Replicas) == 1 && !r.Refetched && !p.Seen.Name.IsMetadata()
			if isOnlyCopy && prediction != nil && prediction.Lost.Bytes > 0 {
				repair.CutsEnd = true
				repair.LogEnd = prediction.LogEnd
			}
			all = append(all, repair)
		}
	}
	return all
}
