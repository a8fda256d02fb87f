package ask

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// Transactions returns the decisions about the transactions of a new log whose markers may be lost, and can't be
// written yet. A wrong guess would expose aborted records or hide committed ones, so the operator answers with --commit
// or --abort. There is at least one decision.
func (q Partition) Transactions(ctx context.Context, l *rewrite.Log, coordinators *survey.Coordinators) (decisions []*decision.Decision) {
	// A new marker must take one of the lost offsets. A transaction that is answered and still undecided has
	// found none free. Ask about the unanswered ones first, because their outcomes may free an offset.
	unanswered := slices.DeleteFunc(slices.Clone(l.Undecided), func(u salvage.Undecided) bool { return u.Chosen != "" })
	if len(unanswered) == 0 {
		return []*decision.Decision{q.noRoom(l.Replica, l.Undecided[0])}
	}
	t := transactions{log: l, commands: q.Commands, copies: decision.CopyStates(q.Seen), newest: coordinators.States(ctx, q.Seen.ClusterID)}
	t.now = clock.Now(ctx)
	t.lost = rewrite.Losses(l)
	t.areAbandoned = l.Replica.Abandoned() != nil
	t.atLostEnd = t.areAbandoned || t.lost != nil && q.Seen.LostInCrash(t.lost[0].First)
	// Whatever has taken the end of the log, the other logs may show how its last transactions ended.
	intactEnd := q.Seen.IntactEnd()
	isPastEnd := func(lost offsets.Span) bool { return max(lost.First, lost.Last) >= intactEnd } // Last is −1 if it is unknown
	if t.atLostEnd || slices.ContainsFunc(t.lost, isPastEnd) {
		t.unfinished = q.unfinished(ctx)
	}
	for _, o := range q.Seen.Replicas {
		t.held = append(t.held, o.PresentOffsets())
	}
	var unread survey.UnreadCopies
	for _, u := range unanswered {
		d := t.about(u)
		d.Transaction.EndsCrashedLog = isPastEnd(u.Hole) && wasUnflushedInCrash(l.Replica, u.Hole.First)
		if !d.Transaction.IsProven() {
			unread = unread.With(coordinators.UnreadCopies(ctx, l.Replica.LogDir.Evidence.Listing, u.ProducerID))
		}
		decisions = append(decisions, d)
	}
	for _, d := range decisions {
		d.Transaction.Unread = unread
		switch {
		case !unread.Any():
			d.Transaction.IsRecommended = t.atLostEnd
		case !d.Transaction.IsProven():
			askForUnread(d, unread)
		}
	}
	return decisions
}

// wasUnflushedInCrash reports whether a crash can have taken an offset from a replica. It can't take what is below the recovery point.
func wasUnflushedInCrash(r *survey.Replica, offset int64) bool {
	return situation.HasCrashed(r.Listing) && offset >= situation.RecoveryPointOf(r.Listing).Value
}

// askForUnread replaces the advice about a transaction while some logs may still show its outcome.
func askForUnread(d *decision.Decision, unread survey.UnreadCopies) {
	switch {
	case unread.LogDirs:
		d.ShortAdvice = checkAllLogDirs
		d.Advice = "first " + d.ShortAdvice + ", because another one may show how the transaction ended"
	case unread.AreCopied:
		d.ShortAdvice = "check that your copies of " + unread.Log + " are current"
		d.Advice = "first " + suggest.ConfirmCopies(unread)
	default:
		d.ShortAdvice = "get " + unread.Log + " from " + unread.Holders()
		d.Advice = "first " + d.ShortAdvice + ", and give it with --from, because it may show how the transaction ended"
	}
}

// transactions has the data that all decisions about the transactions of one log share. It is computed once, because
// there may be thousands of decisions, and each field takes a walk through all holes or all producers.
type transactions struct {
	log          *rewrite.Log
	commands     suggest.Commands
	copies       []decision.CopyState
	held         []offsets.Spans // the offsets of the intact batches, for each replica of the partition
	newest       txnstate.Producers
	unfinished   map[int64][]*facts.Unfinished // by producer; nil unless atLostEnd, or the log lacks its end
	lost         offsets.Spans                 // the offsets that the new log gives up
	atLostEnd    bool                          // a crash has taken them, or areAbandoned
	areAbandoned bool                          // this log isn't known to have lost any offset
	now          time.Time
}

// about returns the question whether a transaction was committed or aborted. Its Look is a command that shows
// the operator the records.
func (t transactions) about(u salvage.Undecided) *decision.Decision {
	id := decision.TransactionID{Partition: t.log.Partition.Name.String(), FirstOffset: u.FirstOffset}
	records := advice.Kafsck("dump", "--print-data-log").Flag("--producer-id", text.Int(u.ProducerID)).
		Flag("--from-offset", text.Int(u.FirstOffset)).Flag("--to-offset", text.Int(u.LastOffset))
	d := &decision.Decision{
		Kind: decision.Transaction, Path: t.log.Replica.Path, RecordsAtStake: u.Records, Copies: t.copies, ShortAdvice: "decide how a transaction ended",
		Situation: fmt.Sprintf("the marker of producer %d's transaction (epoch %d, %s at %s) may have been at the lost %s, and the partition's files don't show its outcome",
			u.ProducerID, u.ProducerEpoch, text.Count(u.Records, "record"), offsets.Spans{{First: u.FirstOffset, Last: u.LastOffset}},
			offsets.Spans{u.Hole}),
		Advice: "none: the application knows whether it committed these records. One command takes the answers for all transactions",
		Choices: []advice.Step{
			t.commands.Apply("if the transaction was aborted, hide its records from read_committed consumers", id.Abort()...),
			t.commands.Apply("if it was committed, make its records visible to read_committed consumers", id.Commit()...),
		},
		Look:        advice.Do("its records", records.Paths(t.holderOf(u.FirstOffset).Path)),
		Transaction: &decision.OpenTransaction{TransactionID: id, Producer: text.Int(u.ProducerID), AtLostEnd: t.atLostEnd, Lost: t.lost},
		Missing:     t.lost,
		MissingFrom: t.log.Partition,
	}
	if t.areAbandoned {
		d.Situation = fmt.Sprintf("producer %d's transaction (epoch %d, %s at %s) is open, but its coordinator won't end it correctly",
			u.ProducerID, u.ProducerEpoch, text.Count(u.Records, "record"), offsets.Spans{{First: u.FirstOffset, Last: u.LastOffset}})
	}
	if state := t.newest[u.ProducerID]; state != nil {
		d.Transaction.Producer = state.ID
	}
	if open := t.unfinishedLike(u); open != nil {
		recommend(d, open)
		return d
	}
	d.AddToSituation(". " + lastState(t.newest[u.ProducerID]))
	if t.atLostEnd {
		d.Transaction.MayStillCommit = mayStillCommit(t.newest[u.ProducerID], u.ProducerEpoch, t.now)
		d.Advice = "abort it, unless the application knows that it has committed these records"
	}
	return d
}

// unfinishedLike returns the same transaction at the lost end of a replica if other logs show its outcome, or else nil.
func (t transactions) unfinishedLike(u salvage.Undecided) *facts.Unfinished {
	for _, open := range t.unfinished[u.ProducerID] {
		switch {
		case open.LastRunOffset < u.FirstOffset || open.LastRunOffset > u.LastOffset: // a shorter replica ends in another transaction
		case !t.atLostEnd && u.Hole.Last < t.log.Partition.IntactEnd(): // later transactions of the producer look like a part of it
		case open.Outcome() != nil:
			return open
		}
	}
	return nil
}

// recommend adds a transaction's outcome to the decision about it.
func recommend(d *decision.Decision, open *facts.Unfinished) {
	const coordinator = "__transaction_state"
	outcome := open.Outcome()
	answer, marker := salvage.Abort, "an abort"
	if outcome.Committed {
		answer, marker = salvage.Commit, "a commit"
	}
	evidence, reason := coordinator, coordinator+" shows "+marker+" as the producer's next marker in this partition"
	switch w := open.Witness; {
	case w != nil:
		evidence = fmt.Sprintf("marker %s:%d", w.Partition, w.Offset)
		reason = fmt.Sprintf("the commit marker at offset %d of %s appears to end the same transaction", w.Offset, w.Partition)
	case !outcome.IsProven:
		reason = coordinator + " has " + marker + " that appears to end this transaction"
	case outcome.Committed && !outcome.IsCompleted:
		reason = coordinator + " shows that the coordinator has accepted its commit"
	}
	d.Transaction.Evidence = evidence
	d.Transaction.CommittedElsewhere = outcome.Committed
	d.Transaction.AbortedByCoordinator = !outcome.Committed
	d.Transaction.IsSuggestion = !outcome.IsProven
	d.AddToSituation(". But " + reason)
	d.Advice = fmt.Sprintf("%s it, because %s", answer, reason)
	if !outcome.IsProven {
		d.Advice += ". Only timestamps connect the two, so check the application if you can"
	}
}

// unfinished returns the open transactions of the local replicas, by producer.
func (q Partition) unfinished(ctx context.Context) map[int64][]*facts.Unfinished {
	all := map[int64][]*facts.Unfinished{}
	for _, r := range q.Seen.Local() {
		for _, t := range q.Cluster.Report.Unfinished(ctx, r.CheckResult) {
			all[t.ProducerID] = append(all[t.ProducerID], t)
		}
	}
	return all
}

// mayStillCommit reports whether a coordinator's state, which may be nil, lets a producer commit its transaction of an epoch.
func mayStillCommit(state *txnstate.State, epoch int16, now time.Time) bool {
	isOngoing := state != nil && state.State == "Ongoing" && state.ProducerEpoch == epoch
	return isOngoing && now.UnixMilli() < state.Start+int64(state.TimeoutMs)
}

// holderOf returns a local copy that has an offset, or else the replica.
func (t transactions) holderOf(offset int64) *survey.Replica {
	for i, r := range t.log.Partition.Replicas {
		if onThisMachine := r.Listing != nil; onThisMachine && t.held[i].Touches(offsets.Span{First: offset, Last: offset}) {
			return r
		}
	}
	return t.log.Replica
}

// noRoom returns the decision for a transaction that the operator has answered, but whose marker can't be
// written, because other markers take all the lost offsets. The last choice is to copy out what is intact with
// kafsck salvage.
func (q Partition) noRoom(r *survey.Replica, u salvage.Undecided) *decision.Decision {
	id := decision.TransactionID{Partition: q.Seen.Name.String(), FirstOffset: u.FirstOffset}
	return &decision.Decision{
		Kind: decision.Transaction, Path: r.Path, RecordsAtStake: u.Records, ShortAdvice: "decide how a transaction ended",
		Situation: fmt.Sprintf("--%s %s needs a marker at the lost %s, but the markers of other transactions need those offsets", u.Chosen, id, offsets.Spans{u.Hole}),
		Advice:    "check your answers first",
		Choices:   []advice.Step{advice.Do("these transactions can't all have ended at the lost offsets, so give one of them the other outcome"), q.Salvage(r)},
	}
}

// lastState says what the transaction coordinator last stored about a producer, which may be nil.
func lastState(last *txnstate.State) string {
	if last == nil {
		return "The given log dirs have no record of this producer in __transaction_state"
	}
	return fmt.Sprintf("The coordinator's last state for %q is %s, for epoch %d, at %s UTC. "+
		"That state may belong to another transaction of this producer, so don't decide by it alone",
		last.ID, last.State, last.ProducerEpoch, time.UnixMilli(last.LastUpdate).UTC().Format(time.DateTime))
}
