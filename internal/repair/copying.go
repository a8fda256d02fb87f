package repair

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/text"
)

// wantedReplicas has, for each broker, the partitions whose directories the operator should copy
// to this machine, so that a repair can compare the replicas or restore records from them.
//
// An offline partition needs all of its other replicas. They may have left the ISR at different
// times, and the output of kafka-topics.sh doesn't show which one has the most records.
type wantedReplicas map[int32][]string

func (w wantedReplicas) add(partition string, nodes ...int32) {
	for _, node := range nodes {
		w[node] = append(w[node], partition)
	}
}

func (w wantedReplicas) nodes() []int32 { return slices.Sorted(maps.Keys(w)) }

// copyStep returns advice for the operator: an instruction, with the mkdir and scp commands that copy the
// directories. FETCHED (a new local directory), LOGDIR and BROKERn are placeholders that the operator replaces.
// purpose continues the instruction's first sentence, as in "restore the records". The brokers needn't stop, because
// a repair only takes complete batches.
func (w wantedReplicas) copyStep(purpose string) advice.Step {
	nodes := w.nodes()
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
