package replay

import (
	"context"
	"slices"
)

// This file checks that the repaired log (the result) has every batch of every input, unless
// compaction has removed it. The inputs are the replica before the repair, the other replicas and
// any backups. The logs are read side by side, and a row has each log's batch at one offset.
//
// s.heads has the next batch of each log, which may end after the row, whereas s.batch(l) only returns one that
// ends with the row. A failed check returns a Refusal, whose Witness is the input that proves the result wrong.

// checkBatches compares each batch of the inputs with the result, and follows the transactions of
// all logs.
func (t *checker) checkBatches(ctx context.Context, open map[int64]transaction) error {
	logs := t.logs()
	var afterPreviousRow int64
	transactions := newTransactions(ctx, t, open)
	err := walk(ctx, logs, func(s *row) error {
		for _, input := range t.inputs {
			if err := t.checkConflict(s, input); err != nil {
				return err
			}
		}
		t.noteRecordsAndGaps(s, logs, afterPreviousRow)
		afterPreviousRow = s.last + 1
		for _, input := range t.inputs {
			if err := t.checkKept(s, input); err != nil {
				return err
			}
		}
		return transactions.add(s)
	})
	if err != nil {
		return err
	}
	if part := t.result.part; part.endsEarly() {
		return t.checkStillOpenAt(part.Last + 1)
	}
	return transactions.finish(ctx)
}

// noteRecordsAndGaps updates two figures for later checks: t.recordCount, and t.lastGap, which is the highest offset
// at which possibly no log has a record. A tombstone or a marker that every cleaner has removed can't have had a
// higher offset.
func (t *checker) noteRecordsAndGaps(s *row, logs []*log, afterPreviousRow int64) {
	var mostRecords int64
	for _, l := range logs {
		if b := s.batch(l); b != nil && !b.overruled { // overruled means that the operator prefers another copy here
			mostRecords = max(mostRecords, b.records)
		}
	}
	t.recordCount += mostRecords
	fewerRecordsThanOffsets := mostRecords <= s.last-s.first
	if fewerRecordsThanOffsets {
		t.lastGap = s.last // the gap may be anywhere in the batch
	} else if s.first > afterPreviousRow {
		t.lastGap = s.first - 1
	}
}

// checkConflict refuses a result that has a different batch than an input at the same offsets. If the replica already
// had the result's batch, the repair isn't the cause. The input then counts as diverged, and the rest of it is
// ignored.
func (t *checker) checkConflict(s *row, input *log) error {
	inResult := s.heads[t.result.index]
	inInput := s.heads[input.index]
	if inResult == nil || inInput == nil {
		return nil
	}
	overlap := inResult.first <= inInput.last && inInput.first <= inResult.last
	// No checksum covers a base offset, so a batch only proves a conflict if its offsets continue where the
	// previous batch of its log ends.
	isWitness := inInput.adjoinsPrevious && t.isRequired(inInput)
	if !overlap || !isWitness || t.agree(inResult, inInput) {
		return nil
	}
	old := s.heads[t.beforeRepair.index]
	hadBatchBefore := old != nil && old.first == inResult.first && old.CRC == inResult.CRC
	if hadBatchBefore {
		input.divergedFrom = min(input.divergedFrom, inInput.first)
		s.heads[input.index] = nil
		return nil
	}
	// The plan already tells the operator that these offsets are lost.
	if t.planGivesUpAny(inInput.first, inInput.last) {
		return nil
	}
	return &Refusal{Kind: Conflict, Offset: max(inResult.first, inInput.first), Witness: input.Path}
}

// isRequired reports whether the result must have a batch of an input. It must if a broker wrote the batch (a
// substitute marker comes from an earlier repair), it isn't below the log start, and the operator hasn't
// preferred another copy there.
func (t *checker) isRequired(b *batch) bool {
	return !isSubstituteMarker(b) && !b.overruled && b.last >= t.LogStart
}

// agree reports whether two overlapping batches are the same, apart from compaction.
func (t *checker) agree(a, b *batch) bool {
	if a.IsLegacy() && b.IsLegacy() && t.Compacted {
		return true // compaction rewrites compressed v0 and v1 messages
	}
	if a.first != b.first || a.last != b.last || a.ProducerID != b.ProducerID {
		return false
	}
	if a.CRC == b.CRC {
		return true
	}
	eitherRewritten := wasRewritten(a) || wasRewritten(b)
	return t.Compacted && eitherRewritten
}

// wasRewritten reports whether a batch shows signs of compaction.
func wasRewritten(b *batch) bool {
	return b.records <= b.last-b.first || b.Attributes.HasDeleteHorizon()
}

// checkKept refuses a result that has fewer records of a batch than an input, unless another
// input shows that a cleaner has removed them.
func (t *checker) checkKept(s *row, input *log) error {
	inInput := s.batch(input)
	if inInput == nil || !t.isRequired(inInput) || t.planGivesUpAny(inInput.first, inInput.last) {
		return nil
	}
	// A follower that begins at a log start inside a batch never gets that batch.
	if inInput.first < t.result.start && t.result.start <= t.LogStart {
		return nil
	}
	if inInput.first >= t.fetchesFrom {
		// From here on, the result may lack batches, because the broker will fetch them.
		// Only the replica's own batches matter there: it may lose one only if it can get it back.
		if input == t.beforeRepair && !t.canFetch(inInput) {
			return &Refusal{Kind: Dropped, Offset: inInput.first, Witness: input.Path}
		}
		return nil
	}
	kept := s.records(t.result)
	if kept >= inInput.records || t.mayBeCleaned(s, inInput, kept) {
		return nil
	}
	return &Refusal{Kind: Lost, Offset: inInput.first, Witness: input.Path}
}

// mayBeCleaned reports whether compaction can explain that the result has only resultRecords of b's records. It
// can if some input is undamaged there, and has no more records than the result.
func (t *checker) mayBeCleaned(s *row, b *batch, resultRecords int64) bool {
	if !t.Compacted {
		return false
	}
	// It also can if the replica was compacted past b (CleanedTo is its cleaner offset), but is damaged there, so that
	// it is unknown what its cleaner had left. A later check compares the logs key by key, and decides that case.
	ownCompactionUnknown := b.last < t.beforeRepair.CleanedTo && !t.beforeRepair.isIntactAt(b.first, b.last)
	lacksThemToo := func(l *log) bool { return l.isIntactAt(b.first, b.last) && s.records(l) <= resultRecords }
	return ownCompactionUnknown || slices.ContainsFunc(t.inputs, lacksThemToo)
}

// records returns how many records a log has in this row.
func (s *row) records(l *log) int64 {
	if b := s.batch(l); b != nil {
		return b.records
	}
	return 0
}

// canFetch reports whether the repair may drop the replica's batch b. It may if the replica will be a follower,
// and another input that may lead has those offsets. It also may if the operator has preferred another copy.
//
// A log's Standing is InSync if it may lead at the next startup, Behind if it can't, and Preferred if the operator
// chose it with --prefer. It is Unknown for a backup, or without metadata. The first input is the replica itself.
func (t *checker) canFetch(b *batch) bool {
	return slices.ContainsFunc(t.inputs[1:], func(l *log) bool {
		mayLead := l.Standing != Behind
		replicaWillFollow := t.beforeRepair.Standing == Unknown || t.beforeRepair.Standing == Behind
		supplies := mayLead && replicaWillFollow && l.endOrDivergence() > b.last
		return supplies || l.Standing == Preferred
	})
}
