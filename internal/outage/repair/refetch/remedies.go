package refetch

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// LeaveToStartup marks the damage of a replica's log as handled, because startup removes it.
func LeaveToStartup(r *planned.Replica) {
	r.LeftToStartup = true
	r.Handle(func(f *finding.Finding) bool {
		return f.Code.Class().HarmsLog() || f.Code == finding.CheckpointOffsetOutOfRange
	})
}

// FetchAgain notes that the broker will fetch records of a replica again. Call it only if StaysFollower is true.
func FetchAgain(r *planned.Replica) {
	r.Refetched = true
	r.LeavesELR = r.Seen.MayLead() // an electable replica only stays a follower if its marker is emptied
}

// MoveAway returns the step that takes a replica out of its log dir, and notes the consequences in the replica.
func MoveAway(r *planned.Replica) *planned.Step {
	p := r.Partition
	r.DirReplaced = true
	why := "the partition was reassigned to other brokers"
	if !p.Seen.Reassigned(r.Seen) {
		why = fmt.Sprintf("the broker fetches it again from broker %d", Supplier(p))
		FetchAgain(r)
	}
	// The replica's faults go away with it, except for wrong owners, which are fixed for the log dir as a whole.
	r.Handle(func(f *finding.Finding) bool { return f.Code != finding.OwnerMismatch })
	does := "move it away"
	if planned.IsLinkOrMount(r.Seen) {
		does = "move its files away, and keep the link or mount point"
	}
	return &planned.Step{Kind: planned.MoveAway, Text: does + ": " + why, Changes: planned.Removal(p.Seen, r.Seen)}
}

// LeavingELR is a log dir whose marker is emptied.
type LeavingELR struct {
	Dir *facts.LogDir
	// For is the first partition that needs this.
	For logdir.PartitionDir
}

// LeaveELR returns the log dirs whose markers must be emptied. One marker can serve several partitions, and must still
// be emptied for the others if the steps of one are withdrawn after a failed check.
func LeaveELR(dirs []*facts.LogDir, partitions []*planned.Partition) (leaving []LeavingELR) {
	for _, d := range dirs {
		replicas := planned.ReplicasIn(partitions, d)
		if i := slices.IndexFunc(replicas, func(r *planned.Replica) bool { return r.LeavesELR }); i >= 0 {
			leaving = append(leaving, LeavingELR{Dir: d, For: replicas[i].Partition.Seen.Name})
		}
	}
	return leaving
}

// Step describes the change for the plan.
func (l LeavingELR) Step() *planned.Step {
	does := fmt.Sprintf("empty it, so that broker %d leaves the eligible leaders, and can't lead %s before it has caught up", l.Dir.Evidence.NodeID(), l.For)
	return &planned.Step{Kind: planned.LeaveELR, Path: l.marker(), Text: does}
}

// Change empties the marker.
func (l LeavingELR) Change() journal.Change { return journal.Write(l.marker(), []byte{}) }

func (l LeavingELR) marker() string {
	return filepath.Join(l.Dir.Path, logdir.KindCleanShutdown.String())
}
