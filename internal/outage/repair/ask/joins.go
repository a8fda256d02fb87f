package ask

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// Base asks the operator to choose the base of a join, because the new log would still lack offsets that only the
// compacted part of another copy has. best is the best base whose result passes the check, or nil, and refused are those
// that have failed it.
func (q Partition) Base(l *rewrite.Log, best *survey.Replica, refused []*survey.Replica) *decision.Decision {
	d := &decision.Decision{
		Kind: decision.Compaction, Path: l.Replica.Path, RecordsAtStake: l.Target.OnlyInOtherCompactedParts.Count(), Copies: decision.CopyStates(q.Seen), ShortAdvice: "merge the damaged copies, or leave records out",
		Situation: fmt.Sprintf("it lacks %s. Other copies have them, but no copy is complete, and a mix of compacted logs can bring back deleted keys", l.Target.OnlyInOtherCompactedParts),
	}
	bases := slices.DeleteFunc(Preferable(q.Seen), func(o *survey.Replica) bool { return slices.Contains(refused, o) })
	switch {
	case best == nil:
		d.Advice = "none: the merged log fails kafsck's check, whichever copy it is based on"
	case q.copyable(best):
		d.ShortAdvice = "choose the copy to take, or leave records out"
		d.Situation = fmt.Sprintf("it lacks %s. Another copy has them, but also keys that may have been deleted", l.Target.OnlyInOtherCompactedParts)
		d.Advice = "take the copy of " + best.Title() + ": it is intact, and no majority of the copies shows that it has missed deletions"
	default:
		d.Advice = "unless you have a backup, take the copy of " + best.Title() + ": " + q.whyJoinOn(best)
		if slices.ContainsFunc(bases, q.copyable) {
			d.Situation = fmt.Sprintf("it lacks %s. The only complete copy has keys that the others have deleted, and a mix of compacted logs can bring back such keys too", l.Target.OnlyInOtherCompactedParts)
		}
	}
	for _, o := range q.Seen.Where(func(o *survey.Replica) bool { return o.KeepsDeleted }) {
		d.AddToSituation(". The copy of " + o.Title() + " seems to have missed deletions")
	}
	for _, o := range bases {
		choice := q.Commands.Apply(q.joinText(o, best), PreferFlags(o)...)
		d.Choices = append(d.Choices, choice)
		if o == best {
			d.Recommended = choice
			d.AnswerFlags = PreferFlags(o)
		}
	}
	d.Choices = append(d.Choices, q.fromBackup())
	q.offerLoss(d, "leave these records out; their keys get older values, or none")
	q.recommendRenamingFirst(d)
	return d
}

// RankedBases returns the copies in the order in which they are Recommended: first the complete ones,
// then those that cover the whole compacted range and bring back the fewest deleted keys.
func (q Partition) RankedBases() []*survey.Replica {
	bases := Preferable(q.Seen)
	// A base's risk is the number of offsets that a join takes from copies that are compacted differently.
	risks := make(map[*survey.Replica]int64)
	for _, r := range bases {
		risks[r] = merge.Risk(q.Seen.Verdict, &r.Copy)
	}
	isFit := func(r *survey.Replica) bool { return q.copyable(r) && !q.outvoted(r) }
	// lag is how much of the compacted range a copy doesn't cover. If some copy may be compacted up to offset 900
	// (CleanedTo), one that ends or diverges at 700 has a lag of 200.
	lag := func(r *survey.Replica) int64 { return max(0, q.Seen.CleanedTo()-min(r.IntactEnd(), r.DivergesAt)) }
	slices.SortStableFunc(bases, func(a, b *survey.Replica) int {
		if isFit(a) || isFit(b) {
			return order.TrueFirst(isFit(a), isFit(b))
		}
		return cmp.Or(
			order.TrueFirst(!a.Distrusted(), !b.Distrusted()),
			order.TrueFirst(!a.MayNotLoad(), !b.MayNotLoad()),
			cmp.Compare(lag(a), lag(b)),
			cmp.Compare(risks[a], risks[b]))
	})
	return bases
}

// OfferBase adds a choice to the decision about a failed check: a base with which the check passes.
func (q Partition) OfferBase(d *decision.Decision, base *survey.Replica) {
	d.Choices = slices.Insert(d.Choices, 0, q.PreferChoice(base))
	d.ShortAdvice = "choose the copy to take, or save the records"
	d.Advice = "none: with the copy of " + base.Title() + " the check passes, but records in its offset range that only other copies have are lost"
}

// copyable reports whether a copy needs nothing from the others, and its broker can use it: it is intact and has all
// committed records (Complete), and the group coordinator doesn't fail to load it.
func (q Partition) copyable(r *survey.Replica) bool {
	// Refused means that a repair based on this copy has failed the check. Unless missed deletions (KeepsDeleted)
	// explain that, the copy is taken to lack records.
	lacksRecords := r.Refused && !r.KeepsDeleted
	return q.Seen.Verdict.Complete(&r.Copy) && !r.Unloadable() && !lacksRecords
}

// outvoted reports whether a copy still has keys that the others have deleted, and fewer than half of the copies are
// like that. It has then probably missed tombstones.
func (q Partition) outvoted(r *survey.Replica) bool {
	keeping := q.Seen.Where(func(o *survey.Replica) bool { return o.KeepsDeleted })
	return r.KeepsDeleted && 2*len(keeping) < len(q.Seen.Replicas)
}

// whyJoinOn returns the reason for recommending best as the base, for a message.
func (q Partition) whyJoinOn(best *survey.Replica) string {
	if !best.MayNotLoad() && slices.ContainsFunc(q.Seen.Replicas, (*survey.Replica).MayNotLoad) {
		return "the group coordinator loads it"
	}
	return "it needs the least merging"
}

// joinText says what it does to take a copy as the base. best is the recommended one.
func (q Partition) joinText(base, best *survey.Replica) string {
	gets := "each damaged replica"
	if q.Seen.Where(func(o *survey.Replica) bool { return o != base && o.Unloadable() }) != nil {
		gets = "each replica that is damaged or doesn't load"
	}
	var does string
	switch {
	case q.Seen.Verdict.Complete(&base.Copy):
		does = "give the copy of " + base.Title() + " to " + gets + ". If that replica was offline for longer than delete.retention.ms, deleted keys come back"
	case base == best:
		does = "fill the holes in the copy of " + base.Title() + " from the others, and give that to " + gets + ". No intact record is lost, but a deleted key may come back"
	default:
		does = "fill the holes in the copy of " + base.Title() + " from the others; more deleted keys may come back"
	}
	if base.MayNotLoad() {
		does += ". The group coordinator may fail to load it"
	}
	return does
}

// GivenUp offers to restore offsets that an earlier repair of r accepted as lost. It returns nil unless another copy is
// intact and has them, and they aren't deleted. The operator may have chosen that loss knowingly, so the decision is only a
// warning.
func (q Partition) GivenUp(r *survey.Replica) *decision.Decision {
	for _, o := range Preferable(q.Seen) {
		has := r.RegainsFrom(o).Intersect(verdict.Onward(q.Seen.Verdict.LogStart))
		if has == nil || !q.copyable(o) || o.Distrusted() {
			continue
		}
		take := q.Commands.Apply("copy its compacted part", PreferFlags(o)...)
		return &decision.Decision{
			Kind: decision.Compaction, Path: r.Path, RecordsAtStake: has.Count(), Copies: decision.CopyStates(q.Seen), Warning: true,
			Situation: fmt.Sprintf("an earlier repair gave up %s, and the copy of %s is intact there", has, o.Title()),
			Choices:   []advice.Step{take}, Advice: take.Instruction, Recommended: take, AnswerFlags: PreferFlags(o),
		}
	}
	return nil
}
