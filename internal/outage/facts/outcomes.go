package facts

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// This file has the one answer that all commands give about a transaction which a crash has left open. Unlike a loss, an
// outcome can be shown without seeing all replicas.

// Unfinished is a transaction without a marker at the end of a replica, with what other logs show of its outcome.
type Unfinished struct {
	ProducerID  int64
	FirstOffset int64
	// LastRunOffset is where the batches begin that the Completion and the Witness are about.
	LastRunOffset int64
	// Completion is the coordinator's record of its end, or nil.
	Completion *txnstate.Completion
	// Witness is only looked for unless the transaction IsDecided, and may be nil.
	Witness *Witness

	part   *transactionPart
	tail   *logTail
	lookup txnstate.Open
	// hasFinalWitness means that the search for a Witness is over, whether or not it has found one.
	hasFinalWitness bool
}

// IsDecided reports whether the Completion shows an outcome, which may be a suggestion.
func (t *Unfinished) IsDecided() bool { return t.Completion != nil && !t.Completion.MayBeLater }

// Outcome is how other logs show that a transaction has ended.
type Outcome struct {
	Committed bool
	// IsProven is false for a suggestion, which rests on the times of records, on two clocks, or on the most likely of several
	// transactions.
	IsProven bool
	// IsCompleted means that its coordinator won't send the marker again.
	IsCompleted bool
}

// Outcome returns what the Completion or a Witness shows, or nil.
func (t *Unfinished) Outcome() *Outcome {
	switch {
	case t.Witness != nil:
		return &Outcome{Committed: true, IsProven: t.Witness.ByEpoch, IsCompleted: t.isCompleted()}
	case t.IsDecided():
		return &Outcome{Committed: t.Completion.Committed, IsProven: !t.Completion.MayBeEarlier, IsCompleted: t.isCompleted()}
	}
	return nil
}

func (t *Unfinished) hasProvenOutcome() bool {
	outcome := t.Outcome()
	return outcome != nil && outcome.IsProven
}

// OutcomeOf returns the outcome of a transaction that is open in a chosen replica, or nil. epoch and lastOffset are those of
// its last batch.
func (s *Report) OutcomeOf(ctx context.Context, r *Replica, producerID int64, epoch int16, lastOffset int64) *Outcome {
	all := s.unfinishedWithoutWitnesses(ctx, r)
	i, found := slices.BinarySearchFunc(all, producerID, func(t *Unfinished, id int64) int { return cmp.Compare(t.ProducerID, id) })
	if found && all[i].LastRunOffset <= lastOffset {
		t := all[i]
		if t.needsWitness() && !t.getsMarkerFrom(s.coordinatorsOf(r).states(ctx)[producerID].State) {
			s.findAllWitnesses(ctx, r.LogDir.clusterID())
		}
		if outcome := t.Outcome(); outcome != nil {
			outcome.IsProven = outcome.IsProven && !t.assumesOnlyBroker()
			return outcome
		}
	}
	// The epoch may still identify a transaction that is before damage, or that a running broker has ended meanwhile.
	if committed, known := s.store.Endings(r.LogDir.clusterID()).Of(producerID, epoch); known {
		return &Outcome{Committed: committed, IsProven: true, IsCompleted: true}
	}
	return nil
}

// assumesOnlyBroker reports whether the outcome compares the clocks of a marker and a coordinator, although no metadata log shows
// that one broker has both. A repair has the operator confirm that, but a report can't.
func (t *Unfinished) assumesOnlyBroker() bool {
	comparesClocks := t.Witness == nil && !t.Completion.ByEpoch && t.lookup.PreviousMarker != 0
	return comparesClocks && t.tail.replica.LogDir.Evidence.Cluster == nil
}

// isCompleted reports whether the coordinator has had its marker confirmed by every partition.
func (t *Unfinished) isCompleted() bool { return t.Completion != nil && !t.Completion.OnlyPrepared }

// wentOnAfterRestart reports whether the log has batches of a later leader epoch than the transaction's first batch.
func (t *Unfinished) wentOnAfterRestart() bool {
	return t.part.spansRestart || t.part.leaderEpoch < t.tail.lastEpoch
}

// hasOutlastedRestart also counts a leader epoch that has no batches.
func (t *Unfinished) hasOutlastedRestart() bool {
	isLater := func(e statefile.EpochEntry) bool { return e.Epoch > t.part.leaderEpoch }
	return t.wentOnAfterRestart() || slices.ContainsFunc(t.tail.replica.State.Epochs, isLater)
}

func (t *Unfinished) needsWitness() bool { return !t.IsDecided() && !t.hasFinalWitness }

// Unfinished returns the open transactions of a chosen replica. If it needs a Witness, it reads the ends of all logs of the
// cluster once, which a follower or a killed broker never needs.
func (s *Report) Unfinished(ctx context.Context, r *Replica) []*Unfinished {
	if slices.ContainsFunc(s.unfinishedWithoutWitnesses(ctx, r), (*Unfinished).needsWitness) {
		s.findAllWitnesses(ctx, r.LogDir.clusterID())
	}
	return r.unfinished
}

// unfinishedWithoutWitnesses only reads the logs of the coordinators, and those that have open transactions.
func (s *Report) unfinishedWithoutWitnesses(ctx context.Context, r *Replica) []*Unfinished {
	if r.loadedAsPartition() && r.mayEndInTransaction() && r.unfinished == nil {
		s.findUnfinished(ctx, r.LogDir.clusterID())
	}
	return r.unfinished
}

// mayEndInTransaction is also true if startup fails at a damaged end, because no prediction then has the open transactions.
func (r *Replica) mayEndInTransaction() bool {
	failsAtEnd := r.Prediction != nil && !r.Prediction.Loads && r.trailingDamage() != nil
	return failsAtEnd || r.HasOpenTransaction()
}

func (s *Report) findUnfinished(ctx context.Context, cluster string) {
	replicas := slices.DeleteFunc(slices.Concat(s.knownPartitions(cluster)...), func(r *Replica) bool { return !r.mayEndInTransaction() })
	search := tailSearch{logs: len(replicas), suffices: (*logTail).hasPreviousMarkers, needsAllOpen: s.options.NeedsOutcomes, endsBeforeDamage: true}
	var all []*Unfinished
	for _, r := range replicas {
		tail := search.read(ctx, r)
		if tail.isTooShort && !tail.hasAllOpen() {
			s.skip(SkippedOutcomes)
		}
		r.unfinished = tail.unfinished(s.isOnOnlyBroker(r))
		all = append(all, r.unfinished...)
	}
	s.findCompletions(ctx, cluster, all)
}

func (s *Report) findAllWitnesses(ctx context.Context, cluster string) {
	var undecided []*Unfinished
	for _, r := range slices.Concat(s.knownPartitions(cluster)...) {
		undecided = append(undecided, r.unfinished...)
	}
	undecided = slices.DeleteFunc(undecided, (*Unfinished).IsDecided)
	searchedAll := s.findWitnesses(ctx, cluster, undecided)
	for _, t := range undecided {
		t.hasFinalWitness = true
		if t.Witness == nil && (t.tail.isTooShort || !searchedAll) {
			s.skip(SkippedOutcomes)
		}
	}
}

func (s *Report) findCompletions(ctx context.Context, cluster string, all []*Unfinished) {
	var lookups []txnstate.Open
	for _, t := range all {
		lookups = append(lookups, t.lookup)
	}
	completions := txnstate.ReadCompletions(ctx, s.store.CoordinatorLogs(cluster), lookups)
	for _, t := range all {
		if completion, found := completions[t.lookup]; found {
			t.Completion = &completion
		}
	}
}

func (tail *logTail) hasAllOpen() bool {
	return int64(len(tail.open)) >= tail.replica.countOpenTransactions()
}

// hasPreviousMarkers reports whether the tail has each open transaction, and the end of the one before it. Before Kafka 4,
// only that marker's time identifies the transaction in the coordinator's log.
func (tail *logTail) hasPreviousMarkers() bool {
	for producer := range tail.open {
		if _, found := tail.markers[producer]; !found {
			return false
		}
	}
	return tail.hasAllOpen()
}

// unfinished lists the open transactions by producer. The result isn't nil.
func (tail *logTail) unfinished(onCoordinatorClock bool) []*Unfinished {
	all := make([]*Unfinished, 0, len(tail.open))
	for _, producer := range slices.Sorted(maps.Keys(tail.open)) {
		part := tail.open[producer]
		lookup := txnstate.Open{
			Topic:              tail.replica.Name.Topic,
			Partition:          tail.replica.Name.Partition,
			ProducerID:         producer,
			Epoch:              part.epoch,
			SpansRestart:       part.spansRestart,
			PreviousMarker:     tail.previousMarker(part),
			MarkerMayBeGone:    tail.markerMayBeGone(producer),
			OnCoordinatorClock: onCoordinatorClock,
		}
		all = append(all, &Unfinished{ProducerID: producer, FirstOffset: part.firstOffset, LastRunOffset: part.runOffset, part: part, tail: tail, lookup: lookup})
	}
	return all
}
