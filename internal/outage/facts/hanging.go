package facts

import (
	"context"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// An open transaction blocks read_committed consumers until its coordinator writes a commit or abort
// marker. This file finds transactions whose marker will never come, by comparing the open transactions of
// each partition with the coordinators' state in __transaction_state.

// Hanging is a transaction that no coordinator will end. It is no reason to delay the broker's startup, because
// only a running broker can abort it. The exceptions are a power cut and an Abandoned transaction, which a repair ends.
type Hanging struct {
	Replica     *Replica
	ProducerID  int64
	FirstOffset int64
	// TakenOver means that the coordinator has gone on to the producer's next transaction in this partition. That one's
	// marker will end both, whatever the outcome of the first was.
	TakenOver bool
}

// longestTransaction is the default of transaction.max.timeout.ms. A replica whose log went
// on for longer after a transaction had ended isn't merely waiting for the marker.
const longestTransaction = 15 * time.Minute

// openTransaction is the oldest one of a partition, at which its consumers stop.
type openTransaction struct {
	Hanging
	epoch int16
	// began and logWentOn are the timestamps of its first batch and of the log's last one.
	began, logWentOn int64
	// With allReplicasGiven, the marker can't be on another replica.
	allReplicasGiven bool
}

func (t *openTransaction) wentOnLongAfter(timestamp int64) bool {
	return t.logWentOn-timestamp > longestTransaction.Milliseconds()
}

// isTakenOver reports whether a state, which may be nil, is of a later transaction in the same partition.
func (t *openTransaction) isTakenOver(state *txnstate.State) bool {
	isLater := state != nil && state.IsAfter(txnstate.Seen{ProducerID: t.ProducerID, Epoch: t.epoch})
	return isLater && state.SendsMarkerTo(t.Replica.Name.Topic, t.Replica.Name.Partition)
}

// findHangingTransactions looks up the open transactions in __transaction_state, and sets Replica.Hanging for those
// that will never end. One that is merely open at a crash or a shutdown is still pending there, and its coordinator
// ends it after startup.
func (s *Report) findHangingTransactions(ctx context.Context) {
	if s.BrokerRunning {
		return
	}
	for _, replicas := range s.Partitions() {
		if markReopened(ctx, replicas) {
			continue
		}
		ahead, allReplicasGiven := furthest(replicas)
		for _, r := range ahead {
			t := r.oldestOpen(ctx, allReplicasGiven)
			if t == nil {
				continue
			}
			c := s.coordinatorsOf(r)
			// Nearly every crash leaves young transactions, and looking one up means replaying the coordinators'
			// logs. So that is only done for an old transaction, or if all replicas were given.
			worthAsking := t.wentOnLongAfter(t.began) || allReplicasGiven && s.mayReplay(c.size, SkippedHanging, s.mayHaveLostPower())
			if worthAsking && c.neverEnd(ctx, t) {
				t.TakenOver = t.isTakenOver(c.states(ctx)[t.ProducerID].State)
				r.Hanging = &t.Hanging
				break
			}
		}
	}
}

// markReopened sets Hanging on the first replica whose broker would consider a finished transaction open again, and
// reports whether there is one. The replica's own log proves this (see reopened), so neither the coordinator's log
// nor the other replicas are needed.
func markReopened(ctx context.Context, replicas []*Replica) bool {
	for _, r := range replicas {
		if !r.loadedAsPartition() {
			continue
		}
		if reopened := r.reopened(ctx); reopened != nil {
			r.Hanging = reopened
			return true
		}
	}
	return false
}

// oldestOpen returns the transaction that holds back the replica's consumers, or nil.
func (r *Replica) oldestOpen(ctx context.Context, allReplicasGiven bool) *openTransaction {
	open := r.openAfterStartup()
	if open == nil {
		return nil
	}
	t := &openTransaction{
		Replica: r, ProducerID: open.ProducerID, FirstOffset: open.CurrentTxnFirstOffset,
		epoch: open.ProducerEpoch, began: open.LastTimestamp, allReplicasGiven: allReplicasGiven,
	}
	// The producer's entry has its latest epoch and time. Prefer the values in the transaction's first batch.
	r.eachBatch(ctx, t.FirstOffset, t.FirstOffset+1, func(b *recordbatch.Batch) {
		if b.ProducerID == t.ProducerID {
			t.epoch, t.began = b.ProducerEpoch, b.MaxTimestamp
		}
	})
	r.eachBatch(ctx, r.State.EndOffset-1, r.State.EndOffset, func(b *recordbatch.Batch) { t.logWentOn = b.MaxTimestamp })
	return t
}

// reopened returns the oldest open transaction if the log cleaner has left only empty batches of it, or else nil.
// It looks at the transaction's first and last batch. The cleaner only empties them after the transaction has ended,
// so no coordinator will end it again.
func (r *Replica) reopened(ctx context.Context) *Hanging {
	open := r.openAfterStartup()
	if open == nil || !open.HasBatch() {
		return nil
	}
	emptied, hasRecords := false, false
	for _, offset := range []int64{open.CurrentTxnFirstOffset, open.LastOffset} {
		r.eachBatch(ctx, offset, offset+1, func(b *recordbatch.Batch) {
			emptied = emptied || b.Count == 0
			hasRecords = hasRecords || b.Count > 0
		})
	}
	if !emptied || hasRecords {
		return nil
	}
	return &Hanging{Replica: r, ProducerID: open.ProducerID, FirstOffset: open.CurrentTxnFirstOffset}
}

// furthest returns the replicas of a partition that are furthest ahead, and whether all replicas were given. It ignores
// directories that the broker won't load as the partition, such as -delete and -future ones. It returns none if any log
// has a problem, because its repair may bring markers back.
func furthest(replicas []*Replica) (ahead []*Replica, allReplicasGiven bool) {
	replicas = slices.DeleteFunc(slices.Clone(replicas), func(r *Replica) bool { return !r.loadedAsPartition() })
	if len(replicas) == 0 || slices.ContainsFunc(replicas, (*Replica).logNeedsRepair) {
		return nil, false
	}
	r, allReplicasGiven := furthestLoaded(replicas)
	return slices.DeleteFunc(replicas, func(o *Replica) bool { return compareEpochThenEnd(o, r) < 0 }), allReplicasGiven
}

// furthestLoaded is like furthest, but returns one replica or nil, and also considers those with a problem.
func furthestLoaded(replicas []*Replica) (r *Replica, allReplicasGiven bool) {
	replicas = slices.DeleteFunc(slices.Clone(replicas), func(r *Replica) bool { return !r.loadedAsPartition() })
	if len(replicas) == 0 {
		return nil, false
	}
	r = slices.MaxFunc(replicas, compareEpochThenEnd)
	unseen := func(node int32) bool {
		return !slices.ContainsFunc(replicas, func(o *Replica) bool { return o.LogDir.Evidence.NodeID() == node })
	}
	return r, r.Copies.Known && !slices.ContainsFunc(r.Copies.Others, unseen)
}

// logNeedsRepair is false for a problem that startup repairs (Harmless), or that is in an index.
func (r *Replica) logNeedsRepair() bool {
	if r.worstProblem == nil { // as for every unchosen replica
		return r.HasProvedLostEnd()
	}
	return !r.worstProblem.Harmless && r.worstProblem.Code.Area() != finding.AreaIndex
}

// openAfterStartup returns the producer whose transaction stops read_committed consumers after startup, or nil. Without
// a Prediction, the entry only has the producer's id and the first offset, and a LastOffset of −1 makes HasBatch false.
func (r *Replica) openAfterStartup() (oldest *statefile.ProducerEntry) {
	if r.Prediction != nil {
		// Open has the oldest transaction first, which blocks nobody if the last stable offset is at the log end.
		if !r.Prediction.Loads || len(r.Prediction.Open) == 0 || r.Prediction.LastStable == r.Prediction.LogEnd {
			return nil
		}
		return &r.Prediction.Open[0]
	}
	for _, f := range r.Findings {
		if f.Code == finding.TransactionOpen && (oldest == nil || f.Offset < oldest.CurrentTxnFirstOffset) {
			oldest = &statefile.ProducerEntry{ProducerID: *f.Detail.ProducerID, CurrentTxnFirstOffset: f.Offset, LastOffset: -1}
		}
	}
	return oldest
}

// neverEnd reports whether the logs prove that no marker for a transaction will come.
func (c *coordinators) neverEnd(ctx context.Context, t *openTransaction) bool {
	state, known := c.states(ctx)[t.ProducerID]
	complete := c.all(func(log *coordinatorLog) bool { return log.allReplicasGiven && !log.mayBeRestored })
	switch {
	case !known: // no coordinator knows the producer, unless it is in a log that wasn't read
		return complete
	case state.log.mayBeRestored:
		return false
	case state.SendsMarkerTo(t.Replica.Name.Topic, t.Replica.Name.Partition) && !t.isTakenOver(state.State):
		// If the partition refuses that marker, findLockedOutProducers reports the transaction.
		return false
	case !complete && state.ProducerEpoch <= t.epoch:
		// This replica of the coordinator's log may lag, and not have the start of the transaction yet.
		return false
	}
	// The coordinator has no transaction pending on this partition. But a replica that wasn't given may have the
	// marker, unless this log went on for so long that it would have fetched it.
	return t.allReplicasGiven || t.wentOnLongAfter(state.LastUpdate)
}

// Hanging returns the transactions that will never end.
func (s *Report) Hanging() (all []*Hanging) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Hanging != nil {
				all = append(all, r.Hanging)
			}
		}
	}
	return all
}
