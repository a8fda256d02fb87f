package ask

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// Conflict returns the decision about intact batches that differ at one offset.
func (q Partition) Conflict(r *survey.Replica, reason string) *decision.Decision {
	d := &decision.Decision{
		Kind: decision.Conflict, Path: r.Path, RecordsAtStake: decision.UnknownCount, Situation: reason, Copies: decision.CopyStates(q.Seen), ShortAdvice: "choose between the copies",
		Advice: "none: both batches have a valid checksum. Look at them with kafsck compare, because the version that you don't choose is lost",
	}
	for _, o := range Preferable(q.Seen) {
		d.Choices = append(d.Choices, q.PreferChoice(o))
	}
	return d
}

// Disputed returns the decision about committed records that r has and the last leader lacks. By the leader epochs they
// have diverged, so the next startup would truncate them.
func (q Partition) Disputed(r *survey.Replica) *decision.Decision {
	keep := q.PreferChoice(r)
	keep.Instruction = "keep them: " + keep.Instruction
	d := &decision.Decision{
		Kind: decision.Conflict, Path: r.Path, RecordsAtStake: r.Diverged().Count(), Situation: q.Seen.DisputedText(r), Copies: decision.CopyStates(q.Seen),
		ShortAdvice: "decide about records that the last leader lacks", Advice: "keep them, because they were committed and no other records have their offsets",
		Choices: []advice.Step{keep}, Recommended: keep, AnswerFlags: PreferFlags(r),
	}
	q.offerLoss(d, "accept their loss")
	return d
}

// Unconfirmed returns the decision about the unconfirmed records of a new log. changed are all logs that the repair
// changes, and loss is the decision about the records that they give up, or nil.
func (q Partition) Unconfirmed(l *rewrite.Log, changed []*rewrite.Log, loss *decision.Decision) *decision.Decision {
	source, unconfirmed := q.Seen.ReplicaOf(l.Target.UnconfirmedCopy), l.Target.Unconfirmed
	take := q.PreferChoice(source)
	take.Instruction = "keep these records, although they may be outdated: " + take.Instruction
	// If the repair also loses other records, it needs both --prefer and --accept-loss before it changes any
	// file. So offer one command with both.
	if loss != nil && loss.AnswerFlags != nil {
		reason := fmt.Sprintf("%s. This loses %s, so first make sure that no other replica or backup has those records", take.Instruction, rewrite.Losses(changed...))
		take = q.Commands.Apply(reason+loss.SurplusCaution, PreferFlags(source).With(loss.AnswerFlags...)...)
	}
	d := &decision.Decision{
		Kind: decision.Conflict, Path: l.Replica.Path, RecordsAtStake: unconfirmed.Count(), Copies: decision.CopyStates(q.Seen), ShortAdvice: "decide what to keep: a later leader's records are gone",
		Situation: fmt.Sprintf("only %s has %s, and it wasn't in sync. A later leader may have written other records at these offsets, and no copy has those records",
			source.Title(), unconfirmed),
		Advice:  "first look up in the brokers' server.log at which offset the later leader began, because no file here shows that. From that offset on, these records may be outdated",
		Choices: []advice.Step{take, q.fromBackup()},
	}
	q.offerLoss(d, leaveEmptyText(source, unconfirmed))
	return d
}

// leaveEmptyText says what becomes of a copy whose unconfirmed records the operator doesn't take.
func leaveEmptyText(source *survey.Replica, unconfirmed offsets.Spans) string {
	const choice = "leave these offsets empty"
	switch {
	case source.Backup:
		return choice
	case source.LogDir == nil: // it is on another machine
		const remedy = "To prevent that, give its log dir in place of its digest"
		return fmt.Sprintf("%s here; %s keeps them, so a later repair or election brings them back. %s", choice, source.Title(), remedy)
	}
	dropped := source.PresentOffsets().Intersect(verdict.Onward(unconfirmed[0].First))
	return fmt.Sprintf("%s; %s then drops %s", choice, source.Title(), dropped)
}

// ProbablyLost returns the decision about a compacted replica that lacks the latest values of some keys, which
// another copy has. It has probably lost them, but the keys may also have been deleted while the other copy was
// offline.
func (q Partition) ProbablyLost(r *survey.Replica) *decision.Decision {
	d := &decision.Decision{
		Kind: decision.Compaction, Path: r.Path, RecordsAtStake: r.ProbablyLost().Count(), Copies: decision.CopyStates(q.Seen), ShortAdvice: "decide about keys that probably lost their values",
		Situation: fmt.Sprintf("another copy has the latest values of keys at %s, and this one has none. Either it has lost them, "+
			"or the other replica was offline for longer than delete.retention.ms and missed their tombstones", r.ProbablyLost()),
	}
	for _, o := range Preferable(q.Seen) {
		if o == r {
			continue
		}
		take := q.Commands.Apply("if "+o.Title()+" was never offline for that long, copy its compacted part", PreferFlags(o)...)
		d.Choices = append(d.Choices, take)
		if d.Recommended.IsZero() { // recommend the best copy
			d.Recommended = take
			d.AnswerFlags = PreferFlags(o)
			d.Advice = take.Instruction
		}
	}
	q.offerLoss(d, "leave these keys out, as this replica does now")
	q.recommendRenamingFirst(d)
	return d
}

// Refused returns the decision for a replica whose repaired log has failed a check, and so must not replace it.
func (q Partition) Refused(r *survey.Replica, why *rewrite.Refusal) *decision.Decision {
	if why.Kind == decision.Conflict {
		return q.Conflict(r, why.Reason)
	}
	d := &decision.Decision{
		Kind: why.Kind, Path: r.Path, RecordsAtStake: decision.UnknownCount, Situation: why.Reason, Copies: decision.CopyStates(q.Seen), ShortAdvice: "save the intact records in a new directory",
		Advice:  "save the intact records, and look at them before you replace anything",
		Choices: []advice.Step{q.Salvage(r).WithInstruction("save the intact records; salvage then shows how to replace the replicas by the result")},
	}
	if q.Seen.Preferred != nil {
		d.Advice = "leave out --prefer, and choose another copy; otherwise " + d.Advice
	}
	RecommendWithoutSwaps(d, r)
	if why.Kind == decision.CheckFailed && d.Recommended.IsZero() {
		q.offerToKeepOne(d)
	}
	return d
}

// RecommendWithoutSwaps recommends moving the .swap files of an interrupted compaction away, if the segments
// that they replace are all still there. A broker deletes those in order, and the first has the base offset of
// the .swap file. Those segments may be damaged, though.
func RecommendWithoutSwaps(d *decision.Decision, r *survey.Replica) {
	if r.NeedsSwaps {
		return
	}
	swaps := r.Listing.Swapped()
	logs := r.Listing.Logs()
	for _, swap := range swaps {
		if !slices.ContainsFunc(logs, func(log logdir.Entry) bool { return log.ParsedName.BaseOffset == swap.ParsedName.BaseOffset }) {
			return
		}
	}
	var paths []string // all .swap files, including the indexes
	for _, e := range r.Listing.Leftovers {
		if e.ParsedName.Suffix == logdir.Swap && len(swaps) > 0 {
			paths = append(paths, e.Path)
		}
	}
	if paths != nil {
		d.Recommend(advice.ToRestore, advice.MoveFilesAway(paths...).WithInstruction("move the .swap files away: the old segments are still there"))
		d.Advice = "" // the first choice replaces it
	}
}

// offerToKeepOne adds the last resort for a new log that fails the check: the operator keeps one replica, moves the
// others out of the log dirs, and repairs the partition from that replica alone. The check still runs, and no file is
// deleted. It needs another copy to leave out, and writable log dirs.
func (q Partition) offerToKeepOne(d *decision.Decision) {
	// A running leader or the quorum decides which copy counts.
	decidedByCluster := q.Seen.RunningLeader >= 0 || q.Seen.Name.IsMetadata()
	kept := q.replicaToKeep()
	if decidedByCluster || kept == nil || q.Commands.Unwritable {
		return
	}
	others := q.Seen.Where(func(r *survey.Replica) bool { return r != kept && len(r.Segments) > 0 })
	if others == nil {
		return
	}
	var elsewhere offsets.Spans
	moved := slices.Clone(q.Seen.Spares)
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
	if q.Seen.Compacted() {
		reason += ". Keys may lose their latest values, and deleted keys may come back"
	}
	q.offerLossOfOthers(d, reason, kept, moved)
}

// replicaToKeep returns the local replica that the operator prefers, or else the one that covers the
// most offsets of the partition's history. It returns nil if no replica can be kept.
func (q Partition) replicaToKeep() *survey.Replica {
	// Pending .swap files would block the next repair too.
	unfit := func(r *survey.Replica) bool { return r.PresentOffsets() == nil || len(r.Listing.Swapped()) > 0 }
	candidates := slices.DeleteFunc(q.Seen.Local(), unfit)
	if len(candidates) == 0 {
		return nil
	}
	for _, r := range candidates {
		if r == q.Seen.Preferred {
			return r
		}
	}
	covered := func(r *survey.Replica) int64 { return r.PresentOrCompacted().Count() }
	return slices.MaxFunc(candidates, func(a, b *survey.Replica) int { return cmp.Compare(covered(a), covered(b)) })
}
