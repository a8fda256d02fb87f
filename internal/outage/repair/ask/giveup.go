package ask

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// This file adds the choices that give up records to a decision.

// lastResort is the text of the choice that gives up records of an offline partition.
const lastResort = "only if no other replica or backup has the records, accept their loss"

// offerLoss adds the choice that repeats this repair with --accept-loss. reason says when to take it.
func (q Partition) offerLoss(d *decision.Decision, reason string) {
	d.Choices = append(d.Choices, q.Commands.Apply(reason+q.surplusCaution()+q.remoteCaution()+q.diskCaution(), q.acceptFlags()...))
}

// offerLossIfGone is offerLoss for an operator who can't get the unread copies. reason must name them.
func (q Partition) offerLossIfGone(d *decision.Decision, reason string) {
	q.offerLoss(d, reason)
	d.Unread = q.Seen.UnreadCopies()
}

// recommendLoss is like offerLoss, for a partition of which all copies were read. It also recommends the choice, unless that may
// cost remote records.
func (q Partition) recommendLoss(d *decision.Decision, reason string) {
	q.offerLoss(d, reason)
	// Without a recommendation, the partition is also left out of the command that answers for many partitions.
	if d.Advice = q.adviceForRemote(); d.Advice != "" {
		return
	}
	d.Recommended, d.AnswerFlags = d.Choices[len(d.Choices)-1], q.acceptFlags()
	d.Advice = reason
	d.AdviceIsLastChoice = true
	d.SurplusCaution = q.surplusCaution()
}

// adviceForRemote says what comes before a loss that may cost remote records. For other losses, it returns "".
func (q Partition) adviceForRemote() string {
	switch remote := q.remote(); {
	case !remote.NeedsConsent():
		return ""
	case remote.ListsUploads:
		return "look for a backup first"
	case remote.Tiered():
		return remoteFirst
	}
	return "first find out whether the topic is tiered"
}

// offerLossUnlessLed adds the choice for a partition whose leader is unknown. If no file shows that there are other brokers, it
// becomes a case of the question who leads.
func (q Partition) offerLossUnlessLed(d *decision.Decision) {
	q.offerLoss(d, "only if no other broker leads, and no replica or backup has the records, accept their loss")
	// A loss that may cost remote records keeps its own command, which has the caution.
	if mayBeOnlyBroker := q.Seen.Assigned == nil; mayBeOnlyBroker && !q.remote().NeedsConsent() {
		d.Choices[len(d.Choices)-1].InQuestion = true
		d.IfOnlyBroker = q.acceptFlags()
		d.SurplusCaution = q.surplusCaution()
		d.Unread = q.Seen.UnreadCopies()
	}
}

// offerLossOfOthers adds the choice that moves some directories away, and repairs the partition from the kept replica alone.
func (q Partition) offerLossOfOthers(d *decision.Decision, reason string, kept *survey.Replica, moved []string) {
	repair := q.Commands.ApplyAlone(q.Seen.Name.String(), slices.Concat(q.acceptFlags(), PreferFlags(kept)))
	d.Choices = append(d.Choices, advice.Change(reason+q.remoteCaution(), advice.MoveApart(moved...)...).Then(repair))
}

// AfterAcceptedLoss returns a Partition whose choices also accept the loss of the missing records.
func (q Partition) AfterAcceptedLoss() Partition {
	q.Commands.Typed.DecisionFlags = q.Commands.Typed.DecisionFlags.WithFlags(q.acceptFlags())
	return q
}

func (q Partition) acceptFlags() advice.Command {
	return advice.AcceptLoss(q.Seen.Name.String())
}

// diskCaution returns a sentence, with the full stop before it, if a missing directory may be on a disk that no file
// mentions. Otherwise it returns "".
func (q Partition) diskCaution() string {
	if !slices.ContainsFunc(q.Seen.Local(), (*survey.Replica).MayBeOnUnknownDisk) {
		return ""
	}
	return ". If the broker has more log dirs, first check again with all of them"
}
