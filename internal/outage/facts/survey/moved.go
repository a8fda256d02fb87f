package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
)

// excuseMovedFollowers lets a follower stay on the disk to which somebody has moved it, although its log start offset is
// still on the old disk. Every response to a fetch has the leader's log start offset, and the follower adopts it
// (ReplicaFetcherThread.processPartitionData).
func (p *Partition) excuseMovedFollowers() {
	isLeftBehind := func(f *finding.Finding) bool { return f.Code == finding.LogStartLeftBehind }
	for _, r := range p.Local() {
		i := slices.IndexFunc(r.Findings, isLeftBehind)
		if i < 0 || r.MayLead() || !p.leaderHasDeleted(r.Findings[i].LastOffset) {
			continue
		}
		r.withdraw(r.Findings[i])
	}
}

// leaderHasDeleted reports whether the log of the next leader starts after an offset. A running leader is assumed to be intact.
func (p *Partition) leaderHasDeleted(offset int64) bool {
	if p.RunningLeader >= 0 {
		return true
	}
	electable := p.Where(func(r *Replica) bool { return r.MayLead() })
	stillServes := func(r *Replica) bool { return max(r.LogStart, r.Start()) <= offset }
	return p.hasCopyOfEach() && electable != nil && !slices.ContainsFunc(electable, stillServes)
}
