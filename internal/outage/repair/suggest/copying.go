package suggest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// WantedReplicas has, for each broker, the partitions whose directories the operator should copy
// to this machine, so that a repair can compare the replicas or restore records from them.
//
// An offline partition needs all of its other replicas. They may have left the ISR at different
// times, and the output of kafka-topics.sh doesn't show which one has the most records.
type WantedReplicas map[int32][]string

// Add notes that the replicas of a partition on these brokers are wanted.
func (w WantedReplicas) Add(partition string, nodes ...int32) {
	for _, node := range nodes {
		w[node] = append(w[node], partition)
	}
}

// Nodes returns the brokers in ascending order.
func (w WantedReplicas) Nodes() []int32 { return slices.Sorted(maps.Keys(w)) }

// CopyStep returns the step that copies the directories to FETCHED. purpose continues the instruction's first sentence,
// as in "restore the records". The brokers needn't stop, because a repair only takes complete batches.
func (w WantedReplicas) CopyStep(purpose string) advice.Step {
	nodes := w.Nodes()
	reason := fmt.Sprintf("copy the directory of another replica to this machine, and %s. %s is the host of broker %d", purpose, hostOf(nodes[0]), nodes[0])
	if len(nodes) > 1 {
		reason = fmt.Sprintf("copy all surviving replicas to this machine, and %s. BROKERn is the host of broker n", purpose)
	}
	return advice.Do(reason+", which can keep running, and LOGDIR is its log dir", w.copyCommands()...)
}

func (w WantedReplicas) copyCommands() []advice.Command {
	var all []advice.RemoteDirs
	for _, node := range w.Nodes() {
		dirs := advice.RemoteDirs{Host: hostOf(node)}
		if len(w) > 1 { // the replicas of a partition have the same name
			dirs.Into = text.Int(node)
		}
		for _, partition := range w[node] {
			dirs.Paths = append(dirs.Paths, "LOGDIR/"+partition)
		}
		all = append(all, dirs)
	}
	return advice.FetchDirs(all...)
}

func hostOf(node int32) string { return "BROKER" + text.Int(node) }

// Fetch returns the step that copies files to FETCHED/<node id>/<partition> on this machine, and repairs with them.
func (c Commands) Fetch(files []decision.RemoteSegment) advice.Step {
	var bytes int64
	for _, f := range files {
		bytes += f.Bytes
	}
	node := files[0].Node
	host := fmt.Sprintf("%s is the host of broker %d", hostOf(node), node)
	if slices.ContainsFunc(files, func(f decision.RemoteSegment) bool { return f.Node != node }) {
		host = "BROKERn is the host of broker n"
	}
	return c.fetching(fmt.Sprintf("copy %s (%s) to this machine, and repair with the copies (%s)", text.Count(len(files), "file"), text.Size(bytes), host), files)
}

// fetching returns the commands of Fetch, with reason as their instruction.
func (c Commands) fetching(reason string, files []decision.RemoteSegment) advice.Step {
	var wanted []advice.RemoteFile
	for _, f := range files {
		wanted = append(wanted, advice.RemoteFile{Host: hostOf(f.Node), Path: f.Path, WithSiblings: f.WithSiblings, Into: text.Int(f.Node)})
	}
	apply := c.Apply("", advice.Literal("--from"), advice.Placeholder("FETCHED"))
	return advice.Change(reason, advice.FetchFiles(wanted...)...).Then(apply)
}

// CompareByCopy returns the step that copies the other replicas into a directory, shown as FETCHED, and runs
// status with it.
func (c Commands) CompareByCopy(sources WantedReplicas) advice.Step {
	compare := c.Status(advice.Literal("--from"), advice.Placeholder("FETCHED"))
	return sources.CopyStep("compare the copies").Then(compare)
}

// CompareByDigest returns the step that makes a digest on each of these brokers, copies it here, and runs status
// with all digests.
func (c Commands) CompareByDigest(nodes []int32) advice.Step {
	step := advice.Do("compare it with a digest of each broker that has another replica. BROKERn is the host of broker n, which must be stopped while its digest is made")
	status := c.Status().Commands[0]
	for _, node := range nodes {
		file := fmt.Sprintf("broker%d.kfd", node)
		step.Commands = append(step.Commands, advice.FetchDigest(hostOf(node), file)...)
		status = status.Args(file)
	}
	step.Commands = append(step.Commands, status)
	return step
}
