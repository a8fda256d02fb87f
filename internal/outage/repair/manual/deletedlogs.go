package manual

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Rescues has the step for each broker that may have the last copy of a deleted log. It chooses each once, because every
// damaged replica asks, and the answer depends on all of them.
type Rescues struct {
	Cluster *survey.Cluster

	byNode map[int32]advice.Step
}

// For is [triage.ForDeletedLog] for all log dirs of the broker that has one of them, because stopping that broker closes
// the deleted logs of all.
func (r *Rescues) For(dir *facts.LogDir) advice.Step {
	node := dir.Evidence.NodeID()
	if step, isKnown := r.byNode[node]; isKnown {
		return step
	}
	var disks []*logdir.Dir
	var findings []*finding.Finding
	for _, disk := range r.Cluster.Report.Dirs {
		if disk.Evidence.NodeID() != node {
			continue
		}
		disks = append(disks, disk.Evidence.Listing)
		findings = append(findings, disk.Findings...)
		for _, replica := range disk.Replicas {
			findings = append(findings, replica.Findings...)
		}
	}
	if r.byNode == nil {
		r.byNode = make(map[int32]advice.Step)
	}
	r.byNode[node] = triage.ForDeletedLog(r.Cluster.Store, disks, findings)
	return r.byNode[node]
}
