package facts

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"
)

// A power cut takes different seconds from each log, and so does a copy of a running broker. A committed transaction can then keep
// some of its records and lose others, or lose its offsets. No repair can undo that, but the application's owner must know.
//
//	accounts-0   a a C b b C c c C
//	accounts-1   a a C b ? ? ? ? ?     b and c are committed, and may be incomplete

// Incomplete says which committed transactions may have lost a part.
type Incomplete struct {
	// Since is a timestamp at which all committed transactions were still complete.
	Since int64
	// Producers have committed transactions that may be incomplete, and are ordered by their ids.
	Producers []Producer
	// IfOnlyBroker means that no file shows whether other replicas have the lost records.
	IfOnlyBroker bool
	// Repaired means that a repair has already given up all those records.
	Repaired bool
}

// Producer identifies a transactional producer. TransactionalID is "" if no available coordinator knows it.
type Producer struct {
	ID              int64
	TransactionalID string
}

// markerSpread is how far apart the markers of one transaction may be written, in milliseconds.
const markerSpread = int64(time.Second / time.Millisecond)

// findIncompleteTransactions sets Incomplete if a commit is newer than the end of a transactional log that was cut.
func (s *Report) findIncompleteTransactions(ctx context.Context) {
	i := slices.IndexFunc(s.Dirs, func(d *LogDir) bool {
		return d.PowerCut == LostPower || slices.ContainsFunc(d.Replicas, func(r *Replica) bool { return r.endsBeforeMarker })
	})
	if i < 0 {
		return
	}
	partitions := s.knownPartitions(s.Dirs[i].clusterID())
	cut := s.cutTransactionalTails(ctx, partitions)
	if len(cut) == 0 {
		return
	}
	crashedAt := map[*LogDir]int64{}
	for _, d := range s.Dirs {
		crashedAt[d] = d.lastBrokerTimestamp()
	}
	found := &Incomplete{Since: math.MaxInt64, Repaired: true}
	mayLackCommitsAfter := int64(math.MaxInt64)
	for _, tail := range cut {
		since := max(0, cmp.Or(tail.lastMarker, tail.firstTime)-markerSpread)
		found.Since = min(found.Since, since)
		mayLackCommitsAfter = min(mayLackCommitsAfter, tail.endTime(crashedAt[tail.replica.LogDir])+markerSpread)
		if tail.replica.endsBeforeMarker { // it differs from the other logs, however close their ends are
			mayLackCommitsAfter = min(mayLackCommitsAfter, since)
		}
		found.IfOnlyBroker = found.IfOnlyBroker || tail.replica.LostEnd && !tail.replica.Copies.Known
		found.Repaired = found.Repaired && !tail.replica.HasProvedLostEnd() && !tail.replica.endsBeforeMarker
	}
	found.Repaired = found.Repaired && slices.ContainsFunc(cut, func(tail *logTail) bool { return !tail.replica.LostEnd })
	found.Producers = s.committedAfter(ctx, slices.Concat(partitions...), mayLackCommitsAfter)
	if found.Producers != nil {
		s.Incomplete = found
	}
}

// endTime returns a time at which the log was still complete. The last record's time only counts if it is plausible,
// because a producer can choose any. A quiet log was complete until its torn batch, unless the broker had acknowledged that.
func (tail *logTail) endTime(crashedAt int64) int64 {
	end := max(tail.lastMarker, tail.lastTime)
	if tail.lastMarker > 0 && tail.lastTime-tail.lastMarker > checkpointPeriod.Milliseconds() {
		end = tail.lastMarker
	}
	if r := tail.replica; !r.HasProvedLostEnd() {
		end = max(end, r.tornAt(crashedAt))
	}
	return end
}

// cutTransactionalTails reads the logs with transactions whose lost ends no replica has.
func (s *Report) cutTransactionalTails(ctx context.Context, partitions [][]*Replica) (cut []*logTail) {
	hasMarker := func(tail *logTail) bool { return tail.lastMarker > 0 }
	search := tailSearch{logs: len(partitions), suffices: hasMarker}
	for _, replicas := range partitions {
		r, allReplicasGiven := furthestLoaded(replicas)
		mayBeAll := allReplicasGiven || !r.Copies.Known && !s.options.HasPeers
		mayHaveTransactions := len(s.coordinatorsOf(r).logs) > 0 || r.newestBatches().Transactional
		if !mayBeAll || !mayHaveTransactions {
			continue
		}
		if isCut := r.HasProvedLostEnd() || r.endsBeforeMarker || r.remnant != noRemnant || r.endWasGivenUp(ctx); !isCut {
			continue
		}
		if tail := search.read(ctx, r); tail.isTransactional {
			cut = append(cut, tail)
		}
	}
	return cut
}

// committedAfter returns the producers for which a marker or a coordinator shows a commit after a time.
func (s *Report) committedAfter(ctx context.Context, logs []*Replica, timestamp int64) (producers []Producer) {
	committed := map[int64]bool{}
	search := tailSearch{logs: len(logs), suffices: reachesBack(timestamp)}
	for _, r := range logs {
		tail := search.read(ctx, r)
		if tail.isTooShort {
			s.skip(SkippedOutcomes)
		}
		for producer, written := range tail.commits {
			if written > timestamp {
				committed[producer] = true
			}
		}
	}
	states := s.coordinatorsOf(logs[0]).states(ctx)
	for _, state := range states {
		if state.LastCommit > timestamp {
			committed[state.ProducerID] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(committed)) {
		producer := Producer{ID: id}
		if state, known := states[id]; known {
			producer.TransactionalID = state.ID
		}
		producers = append(producers, producer)
	}
	return producers
}
