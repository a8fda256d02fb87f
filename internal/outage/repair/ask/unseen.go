package ask

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// UnseenReplica returns the decision about the lost offsets of r, which a broker whose files weren't given may have.
func (q Partition) UnseenReplica(l *rewrite.Log, lost offsets.Spans, elections *refetch.Elections) *decision.Decision {
	who := "another broker"
	if q.Seen.Assigned != nil {
		who = survey.Brokers(q.Seen.UnreadReplicas().Brokers)
	}
	d := &decision.Decision{
		Kind: decision.Unseen, Path: l.Replica.Path, RecordsAtStake: countOf(lost), Copies: decision.CopyStates(q.Seen), ShortAdvice: "look for the records on " + who,
	}
	d.MissingFrom = q.Seen
	d.DescribeMissing(lost, func(offsets string) string {
		if d.RecordsAtStake == decision.UnknownCount {
			return fmt.Sprintf("the paths that you gave lack %s, but %s may have them", offsets, who)
		}
		return fmt.Sprintf("the paths that you gave have no intact records at %s, but %s may have them", offsets, who)
	})
	if outdated := q.Seen.WithOutdatedDigest(); outdated != nil {
		remark := "the digest that you gave for " + survey.Brokers(outdated) + " seems outdated"
		d.AddToSituation("; " + remark)
		d.ShortAdvice += " (" + remark + ")"
	}
	d.StartupLosesNoMore = q.Seen.Assigned == nil && q.startupLosesNoMore(l)
	if restored := l.Target.Restored; restored != nil {
		d.AddToSituation(fmt.Sprintf("; the copies here restore %s, even if you accept the loss of the rest", text.Count(restored.Count(), "offset")))
	}
	q.offerOtherReplicas(d, l, elections)
	return d
}

// offerOtherReplicas adds the choices that bring in the replicas on other brokers, and the loss as a last resort.
func (q Partition) offerOtherReplicas(d *decision.Decision, l *rewrite.Log, elections *refetch.Elections) {
	switch {
	case !q.Seen.InCurrentLeadersFile:
		q.offerWithoutLeaders(d, l)
	case q.Seen.RunningLeader >= 0:
		q.offerWhileLed(d, l.Replica, elections)
	default:
		q.offerWhileOffline(d)
	}
}

// UnseenDisk returns the decision about lost offsets of a broker whose log dirs weren't all given. For example, an
// interrupted mv between disks leaves a part of the directory here, and a complete copy there.
func (q Partition) UnseenDisk(l *rewrite.Log, lost offsets.Spans) *decision.Decision {
	d := &decision.Decision{
		Kind: decision.Unseen, Path: l.Replica.Path, RecordsAtStake: countOf(lost), Copies: decision.CopyStates(q.Seen),
		Choices: []advice.Step{q.fromBackup()},
	}
	d.MissingFrom = q.Seen
	d.DescribeMissing(lost, func(offsets string) string {
		return "it lacks " + offsets + ", but a disk that kafsck hasn't read may have a copy"
	})
	q.offerOtherLogDirs(d, l.Replica)
	return d
}

const checkAllLogDirs = "check all log dirs of the broker"

// offerOtherLogDirs recommends checking all disks of the broker.
func (q Partition) offerOtherLogDirs(d *decision.Decision, r *survey.Replica) {
	if empty := q.Seen.UnreadCopies().EmptyDir; empty != "" {
		q.offerLossIfGone(d, "only if that disk is gone for good, and no other log dir or backup has the records, accept their loss")
		d.Recommend(advice.ToRestore, advice.Do("if "+empty+" is only empty because its disk isn't mounted, mount it, and check again"))
		d.ShortAdvice = "mount the disk of " + empty
		return
	}
	// A repair refuses to create a directory again that a known disk may have, because the broker doesn't start with two.
	if !r.DirectoryMissing() || r.MayBeOnUnknownDisk() {
		q.offerLossIfGone(d, "only if no other log dir or backup has the records, accept their loss")
	}
	d.Recommend(advice.ToRestore, q.Commands.WithAllLogDirs())
	d.ShortAdvice = checkAllLogDirs
}

// MayLeadEmpty returns the decision about a replica whose directory and checkpoint entries are gone, and whose
// broker may be elected before it has fetched the records.
func (q Partition) MayLeadEmpty(l *rewrite.Log, elections *refetch.Elections) *decision.Decision {
	d := &decision.Decision{Kind: decision.Unseen, Path: l.Replica.Path, RecordsAtStake: decision.UnknownCount, Copies: decision.CopyStates(q.Seen)}
	d.DescribePartition(q.Seen.Name.String(), l.Replica.MayLeadEmptyText)
	d.ShortAdvice = "look for the records on another broker"
	if q.Seen.InCurrentLeadersFile {
		q.offerWhileLed(d, l.Replica, elections)
	} else {
		q.offerWithoutLeaders(d, l)
	}
	return d
}

// offerWhileLed adds the choices for a replica that may be elected if its running leader stops.
func (q Partition) offerWhileLed(d *decision.Decision, r *survey.Replica, elections *refetch.Elections) {
	why, preventElection := elections.WhyElectable(q.Seen, r, q.Commands)
	d.AddToSituation(fmt.Sprintf(". Letting this broker fetch them isn't safe, because it could become the leader without them if broker %d stopped: %s", q.Seen.RunningLeader, why))
	if HasBackup(q.Seen) {
		d.Choices = []advice.Step{preventElection}
		q.offerLoss(d, "only if retention has deleted the records from the leader too, accept their loss")
		d.Advice = "the backups that you gave lack the records too. Keep this broker from being elected, so that it can safely fetch the partition again"
		d.ShortAdvice = "keep this broker from being elected"
		return
	}
	d.Choices = []advice.Step{q.fromRunning(fillFlags(r)...), preventElection}
	d.Advice = "copy the leader's replica first"
	d.ShortAdvice = fmt.Sprintf("copy the partition from its leader, broker %d", q.Seen.RunningLeader)
}

// offerWhileOffline adds the choices for a partition that the running cluster has without a leader.
// Its other replicas are out of sync, but their brokers may well run.
func (q Partition) offerWhileOffline(d *decision.Decision) {
	d.AddToSituation("; no broker leads the partition now")
	d.Choices = []advice.Step{q.fromRunning()}
	if HasBackup(q.Seen) { // it may be a fresh copy of those replicas, or a week old
		d.Choices[0].Instruction = "if the copies that you gave may be old or incomplete, " + d.Choices[0].Instruction
		q.offerLossIfGone(d, "only if you have already given a current copy of each other replica, or those are gone for good, accept the loss")
		d.Unread.AreCopied = true
	} else {
		q.offerLoss(d, lastResort)
	}
	holders := survey.Brokers(q.Seen.UnreadReplicas().Brokers)
	d.Advice = "copy the partition from " + holders + " first"
	d.ShortAdvice = "get the records from " + holders + ", which may have them"
}

// offerWithoutLeaders adds the choices for a partition whose leader is unknown.
func (q Partition) offerWithoutLeaders(d *decision.Decision, l *rewrite.Log) {
	if q.Seen.OmittedFromLeadersFile {
		q.offerWhileOmitted(d)
		return
	}
	giveStopped := q.Commands.WithOtherLogDirs("if the other brokers are stopped,")
	giveStopped.InQuestion = true
	d.Choices = append(d.Choices, q.Commands.AskLeaders(), giveStopped)
	d.Choices = append(d.Choices, q.refetchByHand(l)...)
	q.offerLossUnlessLed(d)
	if why := q.unanswered(); why != "" {
		d.AddToSituation("; " + why)
		d.ShortAdvice = why
	}
	d.AsksLeaders = true
	d.OnlyNeedsLeader = q.onlyNeedsLeader(l)
	d.Advice = "first find out whether another broker leads the partition"
}

// onlyNeedsLeader reports whether a replica lacks nothing but an end that a crash has taken, and can fetch it again.
func (q Partition) onlyNeedsLeader(l *rewrite.Log) bool {
	if l.Replica.LostEnd() {
		return refetch.StartupTruncatesDamage(l)
	}
	if q.Seen.HasUncomparedTornEnd(l.Replica) {
		return refetch.StartupKeepsAll(l)
	}
	// If several brokers have crashed, it may be only another one's high watermark that shows the loss.
	return q.Seen.LostInCrash(q.Seen.Verdict.End)
}

// offerWhileOmitted adds the choices for a partition that the --leaders file lacks. Neither empties
// the replica, so an operator who mistakes a truncated file for a complete one loses only what was
// damaged.
func (q Partition) offerWhileOmitted(d *decision.Decision) {
	d.AddToSituation("; " + q.unanswered())
	d.ShortAdvice = q.unanswered()
	d.Choices = []advice.Step{q.Commands.AskLeaders().WithInstruction(suggest.SaveWhole)}
	q.offerLoss(d, q.Commands.IfDeleted(q.Seen.Name.Topic)+", accept the loss")
	d.Advice = "find out first whether the output is complete"
}

// unanswered says why the --leaders file doesn't show who leads the partition. It returns "" if no such file was
// given.
func (q Partition) unanswered() string {
	switch {
	case q.Cluster.Leaders == nil:
		return ""
	case q.Seen.StillInSync: // the cluster hadn't noticed the shutdown yet
		return "the --leaders file still lists this broker in the ISR, so wait ten seconds and run kafka-topics.sh again"
	case q.Seen.LeadersFileOutdated:
		return "the --leaders file was saved before this broker stopped"
	}
	return "the --leaders file doesn't list this broker as a replica of the partition, so check that the file is complete and from this cluster"
}

// refetchCondition says when a replica can safely be fetched again, for an operator who doesn't use --leaders.
func (q Partition) refetchCondition() string {
	const lists = "kafka-topics.sh --describe shows another leader and doesn't list this broker under Isr, Elr or LastKnownElr"
	if q.Seen.MayElectUncleanly() {
		return "Do this only after you have turned off unclean elections for this topic, and only if " + lists
	}
	return "Do this only if unclean elections are off, and " + lists
}

// refetchByHand returns the choices that let a broker fetch a replica again. Without --leaders, kafsck can't tell
// whether that is safe, so each choice says what the operator must check first.
func (q Partition) refetchByHand(l *rewrite.Log) (choices []advice.Step) {
	// Simply starting the broker is enough if startup would cut off all the damage.
	if refetch.StartupTruncatesDamage(l) {
		choices = append(choices, advice.Do("start the broker, and let it fetch the records again. "+q.refetchCondition()))
		if l.Replica.LostEnd() {
			return choices
		}
	}
	// Moving the directory away is only offered if it still exists, and no other copy of the partition was given.
	if !l.Replica.DirectoryMissing() && len(q.Seen.Replicas) == 1 {
		choices = append(choices, advice.MoveAway(l.Replica.Path).WithInstruction("move the replica away, so that the broker fetches all of it again. "+q.refetchCondition()))
	}
	return choices
}
