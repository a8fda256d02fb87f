package ask

import (
	"cmp"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// countOf returns the number of lost offsets, or −1 if it is unknown. A span without a known end, as in "any records
// from offset 700 on", has a negative Last, so Union drops it and it isn't counted.
func countOf(lost offsets.Spans) int64 { return cmp.Or(offsets.Union(lost...).Count(), -1) }

// LostRecords returns the decision between restoring a backup and giving the records up.
func (q Partition) LostRecords(l *rewrite.Log, lost offsets.Spans) *decision.Decision {
	d := &decision.Decision{
		Kind: decision.Lost, Path: l.Replica.Path, RecordsAtStake: countOf(lost), Copies: decision.CopyStates(q.Seen),
		ShortAdvice: "restore a backup, or accept the loss", Choices: []advice.Step{q.fromBackup()},
	}
	d.DescribeMissing(lost, func(offsets string) string { return "no replica has " + offsets })
	d.MissingFrom = q.Seen
	d.StartupLosesNoMore = q.startupLosesNoMore(l)
	q.recommendLoss(d, "if no backup has the missing records, accept their loss")
	return d
}

// startupLosesNoMore reports whether a plain restart keeps all that is left of a partition. With several copies, it
// depends on which of them leads.
func (q Partition) startupLosesNoMore(l *rewrite.Log) bool {
	return len(q.Seen.Replicas) == 1 && !q.remote().MayHaveUploads() && refetch.StartupKeepsTheRest(l)
}

// UncomparedSpare returns the decision about a spare that has the missing records, but may have diverged unnoticed.
func (q Partition) UncomparedSpare() *decision.Decision {
	spare := q.Seen.NotCompared
	// These are the spare's intact offsets that all replicas have lost, or that are past the highest log end.
	has := spare.PresentOffsets().Intersect(q.Seen.Verdict.Lost.Plus(verdict.Onward(q.Seen.Verdict.End)))
	d := &decision.Decision{
		Kind: decision.Unseen, Path: q.Seen.Local()[0].Path, RecordsAtStake: has.Count(), Copies: decision.CopyStates(q.Seen), ShortAdvice: "look for the records in " + spare.Path,
		Situation: fmt.Sprintf("only %s has %s, and no leader epochs are left to show that they weren't truncated later", spare.Path, has),
		Advice:    "none: only you know where that copy comes from",
		Choices:   []advice.Step{q.PreferChoice(spare)},
	}
	q.offerLoss(d, "accept their loss")
	return d
}

// EmptyLogDir returns the decision about a replica that belongs in an empty log dir. The plan merges the decisions of
// all replicas in that log dir into one.
func (q Partition) EmptyLogDir(l *rewrite.Log) *decision.Decision {
	answer := advice.Run("--fill").Paths(l.Replica.LogDir.Path)
	source := "the other replicas"
	situation := fmt.Sprintf("the log dir is empty, but %s may lead: the other replicas then delete their records", l.Replica.Title())
	if isOnlyReplica := len(q.Seen.Assigned) == 1; isOnlyReplica {
		source = "the backup"
		situation = fmt.Sprintf("the log dir is empty, so %s would start without the records that the backup has", l.Replica.Title())
	}
	fill := q.Commands.Apply("if the disk is new, fill it from "+source, answer...)
	return &decision.Decision{
		Kind: decision.EmptyLogDir, Path: l.Replica.LogDir.Path, RecordsAtStake: l.Target.Restored.Count(), ShortAdvice: "mount the disk, or fill the new one",
		Situation: situation,
		Choices:   []advice.Step{advice.Do("check that the right disk is mounted"), fill},
		Advice:    fill.Instruction, AdviceIsLastChoice: true, Recommended: fill, AnswerFlags: answer,
	}
}

// Vanished returns the decision about a partition of which neither a directory nor a checkpoint entry is left, as after
// a disk was replaced or wasn't mounted.
func (q Partition) Vanished() *decision.Decision {
	d := &decision.Decision{
		Kind: decision.Vanished, Path: q.Seen.Local()[0].Path, RecordsAtStake: decision.UnknownCount,
		ShortAdvice: "mount its disk, or restore a backup",
		Choices:     []advice.Step{advice.Do("if a disk of the broker isn't mounted, mount it, and check again"), q.fromBackup()},
	}
	d.DescribePartition(q.Seen.Name.String(), q.Seen.VanishedText)
	if q.remote().AtStake() != nil {
		d.AddToSituation(". The topic is tiered, so remote storage may have most of its records")
		d.ShortAdvice = "mount its disk, or restore it from remote storage"
	}
	q.offerLossIfGone(d, "only if neither the disk nor a backup is left, accept the loss")
	d.Advice = cmp.Or(q.adviceForRemote(), d.ShortAdvice)
	q.RecommendPossibleCopy(d)
	return d
}

// EmptyLeader returns the decision about an offline partition whose next leader has a new disk. The choices
// are to mount the old disk, to fill the new one from the other replicas, to elect another replica uncleanly, or to
// give up the records (lastResort). The election comes before the copying only if there is just one other replica, and
// remote storage can't have more than that replica.
func (q Partition) EmptyLeader() *decision.Decision {
	r := q.Seen.Local()[0]
	d := &decision.Decision{Kind: decision.Vanished, Path: r.Path, RecordsAtStake: decision.UnknownCount, EmptiesOtherReplicas: true}
	d.DescribePartition(q.Seen.Name.String(), q.Seen.WaitsForEmptyText)
	mount := advice.Do("check that the right disk is mounted, and that you gave all log dirs of the broker")
	copyFromOthers := q.fromRunning(advice.Run("--fill").Paths(r.LogDir.Path)...)
	election, caution := q.Cluster.Store.Tools().ElectUncleanly(q.Seen.Name.Topic, q.Seen.Name.Partition)
	mayHaveUploads := q.remote().MayHaveUploads()
	if mayHaveUploads {
		caution += electionCaution
	}
	elect := func(reason string) advice.Step {
		return advice.Do(reason+caution, election, q.Commands.DescribeTopics())
	}
	others := q.Seen.UnreadReplicas().Brokers
	if len(others) == 1 && !mayHaveUploads {
		reason := "if " + survey.Brokers(others) + " can run, let it lead, and save the output again. Records that only this broker had are lost"
		d.Choices = []advice.Step{mount, elect(reason), copyFromOthers}
		q.offerLoss(d, lastResort)
		d.Advice = "if the disk is gone, let the other replica lead before this broker starts"
		d.ShortAdvice = "mount its disk, or let another broker lead first"
		return d
	}
	const risk = "let another broker lead, and save the output again. Kafka elects the first running replica " +
		"even if it has the fewest records, and the others then delete what it lacks"
	d.Choices = []advice.Step{mount, copyFromOthers, elect(risk)}
	q.offerLoss(d, lastResort)
	d.Advice = "if the disk is gone, copy the other replicas, because an election can lose records that they have"
	if mayHaveUploads {
		d.Advice += ", or that remote storage has"
	}
	d.ShortAdvice = "mount its disk, or copy the other replicas"
	return d
}
