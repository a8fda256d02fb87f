package ask

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Partition words the decisions about one partition.
type Partition struct {
	Seen     *survey.Partition
	Cluster  *survey.Cluster
	Commands suggest.Commands
}

// PreferFlags returns the flag with which a copy wins where the copies differ.
func PreferFlags(r *survey.Replica) advice.Command {
	if r.Listing == nil { // the replica is on another machine
		return advice.Run("--prefer", r.RemoteName())
	}
	return advice.Run("--prefer").Paths(r.Path)
}

// PreferChoice returns the choice that repeats the repair with --prefer for a copy.
func (q Partition) PreferChoice(r *survey.Replica) advice.Step {
	return q.Commands.Apply("where the copies differ, use the records of "+r.Title(), PreferFlags(r)...)
}

func (q Partition) fromBackup() advice.Step {
	fill := fillFlags(q.Seen.Local()...)
	reason := "if you have a backup, restore the records from it, which loses nothing"
	switch remote := q.remote(); {
	case remote.AtStake() != nil || remote.MayMissMarkers():
		reason = download(remote, q.Seen.Name.String())
		if fill != nil {
			reason += ". With --fill, you confirm that the disk is new"
		}
	case fill != nil:
		reason = "if the disk is new and you have a backup, restore the records from it"
	}
	return q.Commands.Apply(reason, advice.Run("--from").With(advice.Placeholder("BACKUP")).WithFlags(fill)...)
}

// fillFlags returns --fill for each of these replicas whose log dir no broker has stored a topic in, as on a new disk.
// A repair only writes to such a log dir if the operator names it, because the real disk may just not be mounted.
func fillFlags(replicas ...*survey.Replica) (flags advice.Command) {
	for _, r := range replicas {
		if survey.IsEmpty(r.LogDir.Evidence.Listing) {
			flags = flags.Args("--fill").Paths(r.LogDir.Path)
		}
	}
	return flags
}

// fromRunning returns the choice that takes records from the leader, or from the other replicas of
// an offline partition.
func (q Partition) fromRunning(flags ...advice.Word) advice.Step {
	nodes := q.Seen.UnreadReplicas().Brokers
	if q.Seen.RunningLeader >= 0 {
		nodes = []int32{q.Seen.RunningLeader}
	}
	sources := suggest.WantedReplicas{}
	sources.Add(q.Seen.Name.String(), nodes...)
	apply := q.Commands.Apply("", advice.Run("--from").With(advice.Placeholder("FETCHED")).With(flags...)...)
	step := sources.CopyStep("restore the records").Then(apply)
	step.StopBrokerFirst = true
	return step
}

// Salvage returns the kafsck salvage command that copies the intact records of a replica to a new directory, and
// fills its gaps from the other local replicas and the backups (--from).
func (q Partition) Salvage(r *survey.Replica) advice.Step {
	flags := triage.SalvageFlags(r.Findings)
	for _, o := range q.Seen.Local() {
		switch {
		case o.DirectoryMissing() || o == r:
		case r.DirectoryMissing(): // another replica becomes the source
			r = o
		default:
			flags = flags.Args("--from").Paths(o.Path)
		}
	}
	for _, backup := range BackupPaths(q.Seen) {
		flags = flags.Args("--from").Paths(backup)
	}
	// If meta.properties and the topic id are intact, make the result fit to be moved into this log dir (--for),
	// and correct damaged batches where the correction can be proved (--heal).
	if r.LogDir.Evidence.MetaProperties != nil && r.Listing.TopicID().OK() {
		flags = flags.Args("--heal", "--for").Paths(r.LogDir.Path)
	}
	return advice.Salvage([]string{r.Path}, flags...)
}

// Preferable returns the copies with intact batches, except for one that --prefer has already named. The best comes
// first: intact before damaged, then those that have all that is committed, then the least compacted.
func Preferable(p *survey.Partition) []*survey.Replica {
	v := p.Verdict
	copies := p.Where(func(r *survey.Replica) bool { return r.PresentOffsets() != nil && r != p.Preferred })
	slices.SortStableFunc(copies, func(a, b *survey.Replica) int {
		return cmp.Or(
			order.TrueFirst(!v.Damaged(&a.Copy), !v.Damaged(&b.Copy)),
			// Prefer a copy whose log extends as far as any copy may have been compacted (CleanedTo), then one that
			// doesn't end or diverge before the last committed offset, then the one whose own compacted part ends first
			// (CleanedEnd).
			order.TrueFirst(a.IntactEnd() >= p.CleanedTo(), b.IntactEnd() >= p.CleanedTo()),
			order.TrueFirst(v.CommittedPastEnd(&a.Copy) == nil, v.CommittedPastEnd(&b.Copy) == nil),
			cmp.Compare(a.CleanedEnd(), b.CleanedEnd()),
			order.TrueFirst(a.Role == verdict.InSync, b.Role == verdict.InSync),
			cmp.Compare(a.Node, b.Node))
	})
	return copies
}

// BackupPaths returns the paths of the partition's backups. A suggested command that doesn't get them would lose
// the records that only they have.
func BackupPaths(p *survey.Partition) (paths []string) {
	for _, r := range p.Replicas {
		if r.Backup && r.Listing != nil {
			paths = append(paths, r.Paths()...)
		}
	}
	return paths
}

// HasBackup reports whether --from has a copy of the partition, even if it can't be read yet.
func HasBackup(p *survey.Partition) bool {
	return slices.ContainsFunc(p.Replicas, func(r *survey.Replica) bool { return r.Backup }) || p.UnreadInBackups() != nil
}
