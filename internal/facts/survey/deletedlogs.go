package survey

import (
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/triage"
)

// deletedLogSteps remembers the results of ForDeletedLog by broker. Each damaged replica asks, and each answer looks at
// all of them.
type deletedLogSteps struct {
	sync.Mutex
	byNode map[int32]advice.Step
}

// ForDeletedLog is [triage.ForDeletedLog] for all log dirs of the broker that has one of them, because stopping that
// broker closes the deleted logs of all.
func (c *Cluster) ForDeletedLog(dir *facts.LogDir) advice.Step {
	steps := &c.deletedLogSteps
	steps.Lock()
	defer steps.Unlock()
	node := dir.Evidence.NodeID()
	if step, isKnown := steps.byNode[node]; isKnown {
		return step
	}
	var disks []*logdir.Dir
	var findings []*finding.Finding
	isOfOtherBroker := func(other *facts.LogDir) bool { return other.Evidence.NodeID() != node }
	for _, disk := range slices.DeleteFunc(slices.Clone(c.Report.Dirs), isOfOtherBroker) {
		disks = append(disks, disk.Evidence.Listing)
		findings = append(findings, disk.Findings...)
		for _, r := range disk.Replicas {
			findings = append(findings, r.Findings...)
		}
	}
	if steps.byNode == nil {
		steps.byNode = make(map[int32]advice.Step)
	}
	steps.byNode[node] = triage.ForDeletedLog(c.Store, disks, findings)
	return steps.byNode[node]
}
