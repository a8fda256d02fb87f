package salvage

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// A .txnindex shows both how a transaction ended and where its marker was. The coordinator's log and the work of the log
// cleaner only show how it ended. This file asks those two, and finds an offset for the marker.

// outcomeLookup returns the outcome of the transaction to which a stretch belongs, or "".
type outcomeLookup func(*stretch) Outcome

// knownOutcomes returns the lookup for a log with some witnesses. The coordinator comes first, because the cleaner keeps
// aborted records too if their .txnindex was lost before it ran. cluster is as in coordinatorsOf.
func knownOutcomes(ctx context.Context, files *store.Store, cluster string, w *witnesses) outcomeLookup {
	recorded := coordinatorsOf(files, cluster, w.replicas)
	cleaned := cleanedLogsOf(w.replicas)
	return func(s *stretch) Outcome {
		outcome := recorded(s)
		if outcome == "" && cleaned.keptRecordsOf(ctx, s.Transaction) {
			return Commit
		}
		return outcome
	}
}

// lookUpOutcomes looks up the outcome of each stretch of the transactions in found. If that proves a marker to be
// lost, it reserves an unused offset in the stretch's holes, at which e later places the replacement marker. The
// stretches whose holes end first choose first, so that none takes the only offset that another one can use.
func (e *endings) lookUpOutcomes(found []*interrupted, lookup outcomeLookup) {
	var ended []*stretch
	for _, t := range found {
		for i := range t.stretches {
			s := &t.stretches[i]
			// If a .txnindex lists the transaction as aborted, the outcome and the marker's offset are already known.
			if _, indexed := e.indexedAbort(s); indexed {
				continue
			}
			s.knownOutcome = lookup(s)
			// If the producer's next batch continues the same transaction, its marker wasn't in these holes.
			if s.knownOutcome != "" && !s.epochContinues {
				ended = append(ended, s)
			}
		}
	}
	slices.SortStableFunc(ended, func(a, b *stretch) int { return cmp.Compare(a.nextBatchOffset, b.nextBatchOffset) })
	for _, s := range ended {
		if offset, free := e.freeOffset(s, e.taken); free {
			e.taken[offset] = true
			s.reservedOffset = &offset
		}
	}
}
