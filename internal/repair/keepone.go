package repair

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/offsets"
)

// Before kafsck installs a repaired log, it checks it against all other copies of the partition, and refuses it if
// one of them contradicts it. This file has the last resort for that case: the operator keeps one replica, moves
// the others out of the log dirs, and repairs the partition from that replica alone. The check still runs, and no
// file is deleted.
//
// A Decision is a question for the operator, and each of its Choices is an instruction with commands. A replica's
// PresentOffsets are the ones in its intact batches, whereas PresentOrCompacted ends where the replica diverges from
// the partition's leader epoch history. Its LogDir is nil unless it is in a given log dir.

// offerToKeepOne adds that choice to a decision, if there is another copy to leave out and the log dirs are
// writable.
func (p *partition) offerToKeepOne(d *Decision) {
	// A running leader or the quorum decides which copy counts.
	decidedByCluster := p.RunningLeader >= 0 || p.Name.IsMetadata()
	kept := p.replicaToKeep()
	if decidedByCluster || kept == nil || p.plan.unwritable {
		return
	}
	others := p.where(func(r *replica) bool { return r != kept && len(r.Segments) > 0 })
	if others == nil {
		return
	}
	var elsewhere offsets.Spans
	moved := slices.Clone(p.Spares) // directories such as orders-0.bak
	for _, r := range others {
		elsewhere = elsewhere.Plus(r.PresentOffsets())
		if r.LogDir != nil && !slices.Contains(moved, r.Path) {
			moved = append(moved, r.Path)
		}
	}
	reason := "as a last resort, keep only the copy of " + kept.Title() + ", and rebuild the other replicas from it"
	if lost := elsewhere.Minus(kept.PresentOrCompacted()); lost != nil {
		reason += fmt.Sprintf(". This loses %s, which only other copies have", lost)
	}
	if p.Compacted() {
		reason += ". Keys may lose their latest values, and deleted keys may come back"
	}
	d.Choices = append(d.Choices, advice.Change(reason, moveApart(moved)...).Then(p.repairFromOnly(kept)))
}

// replicaToKeep returns the local replica that the operator prefers, or else the one that covers the
// most offsets of the partition's history. It returns nil if no replica can be kept.
func (p *partition) replicaToKeep() *replica {
	// Pending .swap files would block the next repair too.
	unfit := func(r *replica) bool { return r.PresentOffsets() == nil || len(r.Listing.Swapped()) > 0 }
	candidates := slices.DeleteFunc(p.local(), unfit)
	if len(candidates) == 0 {
		return nil
	}
	for _, r := range candidates {
		if r.Replica == p.Preferred {
			return r
		}
	}
	covered := func(r *replica) int64 { return r.PresentOrCompacted().Count() }
	return slices.MaxFunc(candidates, func(a, b *replica) int { return cmp.Compare(covered(a), covered(b)) })
}

// moveApart returns the commands that move directories into SAVED, a placeholder for a directory of the operator's
// choice. They may have the same name, so each gets a subdirectory of its own.
func moveApart(dirs []string) []advice.Command {
	if len(dirs) == 0 {
		return nil
	}
	mkdir := advice.Run("mkdir").With(advice.Placeholder("SAVED"))
	var moves []advice.Command
	for i, dir := range dirs {
		to := fmt.Sprintf("SAVED/copy%d", i+1)
		mkdir = mkdir.Args(to)
		moves = append(moves, advice.Run("mv").Paths(dir).Args(to))
	}
	return slices.Insert(moves, 0, mkdir)
}

// repairFromOnly returns the repair command that prefers the kept replica and accepts the loss. It repeats the
// user's other flags, but omits the backups and the digests (summaries of brokers on other machines), so that they
// can't contradict the result. It is limited to this partition, because the other partitions may need them.
func (p *partition) repairFromOnly(kept *replica) advice.Step {
	plan := p.plan
	only := advice.Run().Flag("--partition", p.Name.String())
	flags := slices.Concat(advice.Command(plan.store.SettingFlags()), only, plan.options.ReadingFlags, p.acceptFlags(), preferFlags(kept.Replica))
	return advice.Repair(plan.stoppedLogDirs(), flags...)
}
