package logs

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// obstacle returns the first obstacle to writing the changed logs that the summaries of the copies show, or nil.
func (pl *planner) obstacle(ctx context.Context, changed []*rewrite.Log) (*decision.Decision, error) {
	p := pl.seen
	if c := p.Conflict; c != nil {
		return pl.ask.Conflict(c.Replica, c.Reason), nil
	}
	if disputed := p.Where(p.Disputed); disputed != nil && !pl.terms.LossAccepted {
		return pl.ask.Disputed(disputed[0]), nil
	}
	for _, r := range pl.partition.Local() {
		// A replica whose directory is gone could be elected with an empty log. That needs a decision, unless the plan
		// already has the broker fetch the records, or restores them itself.
		if p.MayLeadEmpty(r.Seen) && !r.LeftToStartup && !r.LogMustChange() {
			return pl.ask.MayLeadEmpty(r.Log, pl.in.Elections), nil
		}
	}
	for _, l := range changed {
		// Once the new log reaches a doubtful log start offset, nothing would show any more that it may belong to other files.
		hidesDoubt := p.Verdict.LogStart < l.Replica.LogStart && l.Replica.LogStart <= l.Target.End
		switch {
		case hidesDoubt && !pl.in.Answers.IgnoreLogStart:
			return pl.ask.LogStart(l.Replica), nil
		case l.Target.Unconfirmed != nil:
			return pl.ask.Unconfirmed(l, changed, pl.unacceptedLoss(changed)), nil
		case l.Target.OnlyInOtherCompactedParts != nil:
			return pl.onlyInOtherCompactedParts(ctx, l)
		case len(l.Replica.Listing.Swapped()) > 0:
			const reason = "the log cleaner was interrupted, and its .swap files would replace the repaired segments"
			return pl.ask.Refused(l.Replica, &rewrite.Refusal{Kind: decision.CheckFailed, Reason: reason}), nil
		case pl.mayBeUnmounted(l.Replica):
			return pl.ask.EmptyLogDir(l), nil
		}
	}
	if d := pl.unacceptedLoss(changed); d != nil {
		return d, nil
	}
	if d := pl.uncomparedTornEnd(changed); d != nil {
		return d, nil
	}
	if changed != nil && pl.terms.Remote.Orphans != nil && !pl.terms.LossAccepted {
		return pl.ask.RemoteStorage(changed[0].Replica, nil), nil
	}
	return cmp.Or(pl.unacceptedSurplus(changed), ask.Fetch(changed...)), nil
}

// onlyInOtherCompactedParts returns the decision about offsets that only the compacted part of another copy has. They
// aren't simply copied, because a mix of compacted logs can bring back deleted keys.
func (pl *planner) onlyInOtherCompactedParts(ctx context.Context, l *rewrite.Log) (*decision.Decision, error) {
	if pl.goal.onlyUnproved(l.Replica) {
		return pl.ask.ProbablyLost(l.Replica), nil
	}
	// Accepting a loss would also give up the offsets that no copy has, which may only be in a renamed file.
	if lost := l.Target.Lost; lost != nil {
		if d := pl.ask.MisnamedLogs([]*rewrite.Log{l}, lost); d != nil && !pl.terms.LossAccepted {
			return d, nil
		}
	}
	// A replica that wasn't read may be complete, which would avoid the mix.
	if len(pl.seen.UnreadReplicas().Brokers) > 0 {
		return pl.ask.UnseenReplica(l, l.Target.OnlyInOtherCompactedParts, pl.in.Elections), nil
	}
	best, refused, err := firstToPass(ctx, pl.seen, pl.ask.RankedBases(), pl.in)
	if err != nil {
		return nil, err
	}
	return pl.ask.Base(l, best, refused), nil
}

// unacceptedLoss returns the decision about a loss that may still be avoided, or nil.
func (pl *planner) unacceptedLoss(changed []*rewrite.Log) *decision.Decision {
	lost := rewrite.Losses(changed...)
	// Some copy has each offset, so the loss only comes from basing the log on the copy that the operator prefers.
	onlyByPreference := pl.seen.Preferred != nil && pl.seen.Verdict.Lost == nil
	if lost == nil || pl.terms.LossAccepted || onlyByPreference {
		return nil
	}
	first := changed[0]
	unread := pl.seen.UnreadCopies()
	leftNoBytes := outsideDamage(lost, pl.seen.Verdict.Copies) != nil
	// Apart from giving up the lost offsets, the rewrite may restore records, or remove diverged or damaged ones.
	fixesMore := slices.ContainsFunc(changed, func(l *rewrite.Log) bool { return l.NeedsRecords() || l.Replica.Damaged() })
	// The records may still be in a compressed or renamed segment, in a spare directory on another machine, in a
	// replica or a log dir that wasn't given, or in remote storage.
	switch d := cmp.Or(pl.ask.MisnamedLogs(changed, lost), pl.ask.SpareElsewhere(lost)); {
	case d != nil:
		return d
	case unread.OnOtherBrokers():
		return pl.ask.UnseenReplica(first, lost, pl.in.Elections)
	case unread.LogDirs:
		return pl.ask.UnseenDisk(first, lost)
	case pl.terms.Remote.AtStake() != nil:
		return pl.ask.RemoteStorage(first.Replica, lost)
	// A plain restart gives up the end that a crash has taken too, and no backup has those last seconds. Without leader epochs,
	// there is no placeholder, and the repair would only erase the evidence.
	case pl.seen.LostInCrash(lost[0].First) && len(pl.terms.Epochs) > 0 && !pl.terms.Remote.NeedsConsent():
		return nil
	// Damaged bytes stop consumers, so they are removed without asking. A loss needs a decision if the rewrite
	// fixes nothing else, if records are gone without such bytes, as in a deleted segment, or if it may cost remote records.
	case !fixesMore, leftNoBytes, lacksDays(first.Replica, lost), pl.terms.Remote.NeedsConsent():
		return pl.ask.LostRecords(first, lost)
	}
	return nil
}

// uncomparedTornEnd returns the decision about the records that other replicas may have after a torn end, or nil. No rewrite may
// come before it, because that would remove the only sign of the loss.
func (pl *planner) uncomparedTornEnd(changed []*rewrite.Log) *decision.Decision {
	for _, l := range changed {
		if pl.seen.HasUncomparedTornEnd(l.Replica) && !pl.terms.LossAccepted {
			return pl.ask.UnseenReplica(l, offsets.Spans{{First: l.Replica.IntactEnd(), Last: -1}}, pl.in.Elections)
		}
	}
	return nil
}

// lacksDays reports whether a crashed replica lacks more than a day of records after its last intact batch. A backup
// probably has some of them, so the operator is asked even if the log happens to end in a torn batch or in zeros.
func lacksDays(r *survey.Replica, lost offsets.Spans) bool {
	isLongEnd := func(span offsets.Span) bool {
		return span.First >= r.IntactEnd() && crash.LostPeriod(r.Listing, span) > 24*time.Hour
	}
	return situation.HasCrashed(r.Listing) && slices.ContainsFunc(lost, isLongEnd)
}

// outsideDamage returns the lost offsets that are in no damaged segment of any copy.
//
// The difference decides whether the operator is asked. Damaged bytes stop consumers, so a repair removes them without
// asking, and reports the loss. Records that are gone without such bytes, as in a deleted segment, stop nobody. Giving
// them up therefore needs a decision, even if the replica is repaired for other reasons. Offsets that an earlier
// repair has given up in any copy count as damaged, so that the repair of the next broker doesn't ask about them again.
func outsideDamage(lost offsets.Spans, copies []*verdict.Copy) offsets.Spans {
	var damaged []offsets.Span
	for _, c := range copies {
		damaged = append(damaged, c.AcceptedAsLost...)
		for i, s := range c.Segments {
			next := int64(math.MaxInt64)
			if i+1 < len(c.Segments) {
				next = c.Segments[i+1].Base
			}
			if s.Damaged {
				damaged = append(damaged, offsets.Span{First: s.Base, Last: next - 1})
			}
		}
	}
	return offsets.Union(lost...).Minus(offsets.Union(damaged...))
}
