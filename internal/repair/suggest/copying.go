package suggest

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/text"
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
	mkdir := advice.Run("mkdir", "-p")
	var copies []advice.Command
	for _, node := range nodes {
		to := "FETCHED"
		if len(nodes) > 1 { // the replicas of a partition have the same name
			to = path.Join(to, text.Int(node))
		}
		scp := advice.Run("scp", "-rp")
		for _, partition := range w[node] {
			scp = scp.With(advice.Remote(hostOf(node), "LOGDIR/"+partition))
		}
		mkdir = mkdir.Args(to)
		copies = append(copies, scp.Args(to))
	}
	reason := fmt.Sprintf("copy the directory of another replica to this machine, and %s. %s is the host of broker %d", purpose, hostOf(nodes[0]), nodes[0])
	if len(nodes) > 1 {
		reason = fmt.Sprintf("copy all surviving replicas to this machine, and %s. BROKERn is the host of broker n", purpose)
	}
	return advice.Do(reason+", which can keep running, and LOGDIR is its log dir", slices.Insert(copies, 0, mkdir)...)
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
	var commands []advice.Command
	made := make(map[string]bool)
	for _, f := range files {
		to := path.Join("FETCHED", text.Int(f.Node), path.Base(path.Dir(f.Path)))
		isFirst := !made[to]
		if isFirst {
			made[to] = true
			commands = append(commands, advice.Run("mkdir", "-p", to))
		}
		switch {
		case !f.WithSiblings:
			commands = append(commands, advice.Run("scp").With(advice.Remote(hostOf(f.Node), f.Path)).Args(to))
		case isFirst: // one command copies the whole directory
			commands = append(commands, advice.Run("scp").With(advice.RemoteFiles(hostOf(f.Node), path.Dir(f.Path))).Args(to))
		}
	}
	apply := c.Apply("", advice.Literal("--from"), advice.Placeholder("FETCHED"))
	return advice.Change(reason, append(commands, apply.Commands...)...)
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
		step.Commands = append(step.Commands,
			advice.Run("ssh", hostOf(node), "kafsck", "scrub", "--digest", file).With(advice.Placeholder("LOGDIR")),
			advice.Run("scp").With(advice.Remote(hostOf(node), file)).Args("."))
		status = status.Args(file)
	}
	step.Commands = append(step.Commands, status)
	return step
}
