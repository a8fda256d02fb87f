package logs

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// planVanished asks about a partition of which neither a directory nor a checkpoint entry is left. Once the loss is
// accepted, it plans to create the empty directories, as a broker would. If there are uploads, the log continues them.
func (pl *planner) planVanished() {
	remote := pl.terms.Remote
	if !pl.terms.LossAccepted { // --fill isn't enough, because status recommends it for a disk that may only be unmounted
		pl.work.Await(pl.partition, pl.ask.Vanished())
		return
	}
	for _, r := range pl.partition.Local() {
		step := pl.createEmpty(r, remote.Begin, remote.Epochs)
		if remote.Begin > 0 {
			step.Text += ", after its segments in remote storage"
		}
		if remote.Orphans != nil {
			step.Cost = "makes Kafka delete segments of " + pl.seen.Name.String() + " from remote storage"
			step.Text += ", which " + step.Cost
		}
	}
	pl.work.AddLoss(pl.partition, offsets.Span{First: remote.Begin, Last: -1}) // it is unknown where the log ended
}

// emptyCopy returns the backup with the highest log end, if the operator has given one for each unseen replica, and all
// are intact and have no record. Nothing is lost then. Otherwise it returns nil.
func emptyCopy(p *survey.Partition) *survey.Replica {
	backups := p.Where(func(r *survey.Replica) bool { return r.Backup })
	mayHaveHadRecords := func(r *survey.Replica) bool {
		return len(r.Segments) == 0 || r.Damaged() || r.PresentOffsets() != nil
	}
	if len(backups) < max(1, len(p.UnreadReplicas().Brokers)) || slices.ContainsFunc(backups, mayHaveHadRecords) {
		return nil
	}
	return slices.MaxFunc(backups, func(a, b *survey.Replica) int { return cmp.Compare(activeBase(a), activeBase(b)) })
}

// isOnlyInBackups reports whether every replica has lost its directory, and no file of a broker shows where its log ended.
func (pl *planner) isOnlyInBackups() bool {
	cluster := pl.in.Cluster
	leftTrace := func(r *survey.Replica) bool {
		if r.Backup {
			return false
		}
		mayHaveDirectory := r.LogDir == nil || !r.DirectoryMissing()
		return mayHaveDirectory || r.HighestKnownEnd() > 0 || r.LogStart > 0
	}
	dir := pl.seen.Local()[0].LogDir
	fillsOnlyBroker := cluster.MayBeOnlyZooKeeperBroker(dir) && cluster.Fills(dir.Path)
	hasAllReplicas := !pl.seen.UnreadReplicas().Any() || fillsOnlyBroker
	return hasAllReplicas && !slices.ContainsFunc(pl.seen.Replicas, leftTrace)
}

func activeBase(r *survey.Replica) int64 { return r.Segments[len(r.Segments)-1].Base }

// planEmpty creates the missing directories like an empty copy. That copy's log needn't begin at 0, because retention
// may have deleted all its records.
func (pl *planner) planEmpty(like *survey.Replica, reason string) {
	missing := pl.partition.Where(func(r *planned.Replica) bool { return r.Seen.LogDir != nil && r.Seen.DirectoryMissing() })
	for _, r := range missing {
		if pl.mayBeUnmounted(r.Seen) {
			pl.work.Await(pl.partition, pl.ask.EmptyLogDir(r.Log))
			return
		}
	}
	for _, r := range missing {
		step := pl.createEmpty(r, activeBase(like), like.Epochs)
		step.Text += ": " + reason
	}
}

// createEmpty adds the step that creates a replica without records, whose next offset is end.
func (pl *planner) createEmpty(r *planned.Replica, end int64, epochs leaderepoch.History) *planned.Step {
	step := &planned.Step{Kind: planned.WriteTopicID, Text: "create it again, empty", Changes: planned.EmptyReplica(pl.seen, r.Seen, end)}
	if end > 0 {
		step.Text += fmt.Sprintf(", so that it continues at offset %d", end)
		file := filepath.Join(r.Seen.Path, logdir.KindLeaderEpochCheckpoint.String())
		step.Changes = append(step.Changes, journal.Write(file, statefile.AppendLeaderEpochs(nil, epochs)))
	}
	r.DirReplaced = true
	pl.work.AddStep(r, step)
	return step
}
