package repair

import (
	"cmp"
	"context"
	"slices"
)

// This file finds what the operator must decide before a repair may rewrite the logs of a partition. A Decision is a
// question in the repair plan, usually answered by running repair again with a flag such as --accept-loss or --prefer.
// Until then, no log of the partition changes. A copy is a replica or a backup, and p.Verdict is the result of
// comparing all copies.

// obstacle returns the decision that must be made before the logs of the changed replicas are rewritten, or nil. It
// goes by the summaries of the copies. Obstacles that only show in the batches are left to a later trial run.
func (p *partition) obstacle(ctx context.Context, changed []*replica) (*Decision, error) {
	if c := p.Conflict; c != nil { // intact batches differ, and the leader epochs don't decide
		return p.conflict(c.Replica, c.Reason), nil
	}
	// Startup would truncate committed records of a disputed replica, because a later leader didn't have them.
	if disputed := p.Where(p.Disputed); disputed != nil && !p.lossAccepted {
		return p.disputed(disputed[0]), nil
	}
	for _, r := range p.local() {
		// A replica whose directory is gone could be elected with an empty log. That needs a decision, unless the plan
		// already has the broker fetch the records (leftToStartup), or restores them itself.
		if p.MayLeadEmpty(r.Replica) && !r.leftToStartup && !r.logMustChange() {
			return p.mayLeadEmpty(r), nil
		}
	}
	for _, r := range changed {
		switch {
		// Only a replica that was out of sync has these records, and a later leader may have overwritten them.
		case r.repairedLog.Unconfirmed != nil:
			return p.unconfirmedRecords(r, changed), nil
		// r may lack offsets that only the compacted part of another copy has. They aren't simply copied, because a mix
		// of compacted logs can bring back deleted keys. In this first case, r shows no damage and may have lost
		// nothing: the other copy may just have missed the tombstones.
		case r.repairedLog.OnlyInOtherCompactedParts != nil && p.onlyUnproved(r):
			return p.unproved(r), nil
		// The metadata names the brokers with a replica (Assigned), and one of them wasn't given. It may be complete,
		// which would avoid mixing compacted logs.
		case r.repairedLog.OnlyInOtherCompactedParts != nil && !p.AllSeen() && p.Assigned != nil:
			return p.unseenReplica(r, r.repairedLog.OnlyInOtherCompactedParts), nil
		case r.repairedLog.OnlyInOtherCompactedParts != nil: // the operator must choose whose compacted part to use
			return p.baseDecision(ctx, r)
		case len(r.Listing.Swapped()) > 0:
			return p.refused(r, &refusal{kind: CheckFailed, reason: "the log cleaner was interrupted, and its .swap files would replace the repaired segments"}), nil
		// An empty log dir may be a mount point without its disk, unless --fill confirms that the disk is new.
		case p.mayBeUnmounted(r):
			return p.plan.emptyLogDir(r), nil
		}
	}
	// fetchDecision asks the operator to bring the needed segments here from other machines.
	return cmp.Or(p.unacceptedLoss(changed), p.fetchDecision(changed)), nil
}

// unacceptedLoss returns the decision about a loss that may still be avoided, or nil.
func (p *partition) unacceptedLoss(changed []*replica) *Decision {
	lost := p.losses(changed) // the offset ranges that the rewrite would give up
	// Some copy has each offset, so the loss only comes from basing the log on the copy that the operator prefers.
	onlyByPreference := p.Preferred != nil && p.Verdict.Lost == nil
	if lost == nil || p.lossAccepted || onlyByPreference {
		return nil
	}
	// Tiered storage only uploads closed segments, so it can't have records that were lost from the active one.
	first := changed[0]
	beforeActiveSegment := len(first.Segments) > 0 && lost[0].First < first.Segments[len(first.Segments)-1].Base
	// Records that have left no damaged bytes may have been in closed segments that are gone, even at the end of the log.
	leftNoBytes := outsideDamage(lost, p.Verdict.Copies) != nil
	mayBeUploaded := beforeActiveSegment || leftNoBytes
	// Apart from giving up the lost offsets, the rewrite may restore records, or remove diverged or damaged ones.
	fixesMore := slices.ContainsFunc(changed, func(r *replica) bool { return r.needsRecords() || r.Damaged() })
	// The records may still be in a compressed or renamed segment, in a spare directory on another machine, in a
	// replica that wasn't given, or in remote storage.
	switch d := cmp.Or(p.inMisnamedLogs(changed, lost), p.spareElsewhere(lost)); {
	case d != nil:
		return d
	case !p.AllSeen():
		return p.unseenReplica(first, lost)
	case p.Tiered() && mayBeUploaded:
		return p.remoteStorageDecision(first, lost)
	// Damaged bytes stop consumers, so they are removed without asking. A loss needs a decision if the rewrite
	// fixes nothing else, or if records are gone without such bytes, as in a deleted segment.
	case !fixesMore, leftNoBytes:
		return p.lostRecords(first, lost)
	}
	return nil
}
