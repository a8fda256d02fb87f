package txnstate

import (
	"context"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// decision is a record with which a coordinator has prepared or completed the end of a transaction.
type decision struct {
	Completion
	prepared *State // only this state lists the partitions
	// gaplessSince is the timestamp of the first record after the log's latest gap, or 0.
	gaplessSince int64
}

// readDecisions is the one reader of outcomes. It visits the decisions about some producers in order, and returns their latest
// states. It ignores errors, because an unreadable record proves nothing.
func readDecisions(ctx context.Context, targets []*logdir.Target, isWanted func(producerID int64) bool, visit func(decision)) map[int64]*State {
	latest := map[int64]*State{}
	logs, _ := topiclog.Logs(ctx, targets, topics.TransactionState)
	for _, log := range logs {
		var nextOffset, gaplessSince int64
		_, _ = topiclog.Replay(ctx, []topiclog.Log{log}, topiclog.All, topiclog.Visitor{Record: func(r *topiclog.Record) {
			if r.Err != nil {
				return
			}
			if r.Offset != nextOffset {
				gaplessSince = r.Timestamp
			}
			nextOffset = r.Offset + 1
			if r.Value == nil || !isWanted(r.Value.Get("producerId").Int) {
				return
			}
			state := stateOf(r)
			prepared := state.preparedEnd(latest[state.ProducerID])
			latest[state.ProducerID] = &state
			if prepared != nil {
				visit(decision{prepared: prepared, gaplessSince: gaplessSince,
					Path:         log.Source.Path,
					Timestamp:    r.Timestamp,
					Committed:    prepared.State == "PrepareCommit",
					ByEpoch:      prepared.ownsEpoch,
					OnlyPrepared: prepared == &state,
				})
			}
		}})
	}
	return latest
}

// preparedEnd returns the PrepareCommit or PrepareAbort that the state is or completes, or else nil. previous may be nil.
func (s *State) preparedEnd(previous *State) *State {
	outcome, isComplete := strings.CutPrefix(s.State, "Complete")
	switch {
	case s.State == "PrepareCommit":
		s.ownsEpoch = s.ClientVersion >= epochPerTransaction
		return s
	case s.State == "PrepareAbort":
		// A coordinator that fences a producer stores the cluster's version, so only Ongoing shows the client's.
		s.ownsEpoch = previous != nil && s.endsEpochOf(previous)
		return s
	case !isComplete || previous == nil:
		return nil
	case previous.State == "Prepare"+outcome:
		return previous
	case !s.endsEpochOf(previous):
		return nil
	}
	// Damage has taken the prepared state.
	prepared := *previous
	prepared.State = "Prepare" + outcome
	prepared.ProducerEpoch = s.ProducerEpoch
	prepared.ownsEpoch = true
	return &prepared
}

// endsEpochOf reports whether the state ends an ongoing transaction that has an epoch of its own.
func (s *State) endsEpochOf(previous *State) bool {
	return previous.State == "Ongoing" && previous.ClientVersion >= epochPerTransaction && s.ProducerEpoch == previous.ProducerEpoch+1
}
