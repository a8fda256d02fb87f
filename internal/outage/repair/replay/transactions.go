package replay

import (
	"context"
	"maps"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file checks that every transaction has the same outcome in the repaired log (x.result) as in the inputs: the
// replica before the repair, the other replicas and any backups. The logs are read side by side, and a row has each
// log's batch that ends at one offset, row.last. A Refusal is the error that rejects the repair, and its Witness is the
// log or decision that contradicts the result.

// An Outcome is Committed, Aborted or Open. The two constants below equal Open, so the code can't tell them apart. They
// only show the reader why there is no commit or abort.
const (
	noMarker        = Open // the batch isn't a transaction marker
	markerMayBeLost = Open // damage may hide the marker of the transaction
)

// ledger records the outcomes of one log's transactions, according to that log's own markers.
type ledger struct {
	open map[int64]transaction // by producer
	// notCommitted has each producer's finished transactions that weren't committed, in offset
	// order.
	notCommitted map[int64][]transaction
}

type transaction struct {
	first, last int64   // the offsets of its records
	outcome     Outcome // set when it is closed: Committed, Aborted or markerMayBeLost
	// firstLive is the base offset of its first batch that isn't deleted, or 0 if first applies or there is none.
	firstLive int64
	// removedBy is an input in which compaction has removed the first batch, which proves that the
	// transaction has ended.
	removedBy *log
}

// outcome returns how the transaction of a data batch ends. Other batches count as committed.
func (l *ledger) outcome(b *batch) Outcome {
	if !b.IsTransactional() {
		return Committed
	}
	if t, open := l.open[b.ProducerID]; open && t.first <= b.first {
		return Open
	}
	all := l.notCommitted[b.ProducerID]
	if i := sort.Search(len(all), func(i int) bool { return all[i].last >= b.first }); i < len(all) && all[i].first <= b.first {
		return all[i].outcome
	}
	return Committed
}

// transactions fills the ledgers, and compares the result's ledger with the inputs. The embedded checker has the logs,
// the partition's log start offset, whether the topic is compacted, and the repair plan's decisions.
type transactions struct {
	*checker
	all     []*log
	decoder recordbatch.Decoder
}

func newTransactions(ctx context.Context, t *checker, open map[int64]transaction) *transactions {
	x := &transactions{checker: t, all: t.logs()}
	x.decoder.Within(ctx)
	for _, l := range x.all {
		l.ledger = ledger{open: map[int64]transaction{}, notCommitted: map[int64][]transaction{}}
	}
	maps.Copy(t.result.ledger.open, open)
	maps.Copy(t.beforeRepair.ledger.open, open)
	return x
}

// marker returns the outcome that a batch declares, or noMarker. Like a broker, it
// ignores a marker whose record compaction has removed.
func (x *transactions) marker(b *batch) Outcome {
	if b == nil || !b.IsControl() {
		return noMarker
	}
	x.decoder.Reset(b.Batch)
	if !x.decoder.Next() {
		return noMarker
	}
	switch c, err := recordbatch.ParseControl(x.decoder.Record()); {
	case err != nil || !c.IsEndTransaction:
		return noMarker
	case c.Type == recordbatch.ControlCommit:
		return Committed
	}
	return Aborted
}

// add processes the next row. Markers are only checked at the offsets that the result must have. From x.fetchesFrom
// on it may lack batches, because the broker will fetch them from the leader.
func (x *transactions) add(row *row) error {
	if row.last >= x.LogStart && row.last < x.fetchesFrom {
		if err := x.checkMarker(row); err != nil {
			return err
		}
	}
	for _, l := range x.all {
		if b := row.batch(l); b != nil && b.IsTransactional() {
			x.updateLedger(row, l, b)
		}
	}
	return nil
}

// updateLedger adds a transactional batch or a marker to the ledger of its log.
func (x *transactions) updateLedger(row *row, l *log, b *batch) {
	t, open := l.ledger.open[b.ProducerID]
	// Damage in an input may hide a marker between the transaction's last batch and b.
	// The result is taken as it is, because consumers will read it that way.
	if open && l != x.result && touches(l.mayHideBatches, t.last, b.first) {
		l.ledger.close(b.ProducerID, markerMayBeLost)
		open = false
	}
	if outcome := x.marker(b); outcome != noMarker && open {
		l.ledger.close(b.ProducerID, outcome)
	}
	if b.IsControl() || b.records == 0 {
		return
	}
	if !open {
		t = transaction{first: b.first}
		// In a compacted topic, an input that is intact here and lacks the records has compacted them away. The
		// cleaner only does that once the transaction has ended.
		lacksBatch := func(o *log) bool { return row.records(o) == 0 && o.isIntactAt(b.first, b.last) }
		if i := slices.IndexFunc(x.inputs, lacksBatch); i >= 0 && x.Compacted {
			t.removedBy = x.inputs[i]
		}
	}
	if open && t.last < x.DeletedBelow && b.last >= x.DeletedBelow {
		t.firstLive = b.first
	}
	t.last = b.last
	l.ledger.open[b.ProducerID] = t
}

func (l *ledger) close(producer int64, outcome Outcome) {
	t := l.open[producer]
	delete(l.open, producer)
	t.outcome = outcome
	if outcome != Committed {
		l.notCommitted[producer] = append(l.notCommitted[producer], t)
	}
}

// checkMarker checks that, where any log has a marker, the result ends its open transaction with
// the same outcome. Otherwise it returns a Refusal of the kind Ending, which means that the outcomes differ.
func (x *transactions) checkMarker(row *row) error {
	inResult := x.marker(row.batch(x.result))
	for _, input := range x.inputs {
		b := row.batch(input)
		inInput := x.marker(b)
		// A marker that an earlier repair wrote in place of a lost one (a substitute) is no evidence.
		if inInput == noMarker || inInput == inResult || isSubstituteMarker(b) {
			continue
		}
		// b is overruled if the operator has chosen another copy for this offset (--prefer). The marker is then
		// ignored, unless the result has no record here and compaction may have removed the same marker from it.
		mayBeCompactedAway := x.Compacted && row.records(x.result) == 0
		if b.overruled && !mayBeCompactedAway {
			continue
		}
		if t, open := x.result.ledger.open[b.ProducerID]; open && !x.lackedMarkerBefore(row, b.ProducerID) {
			return &Refusal{Kind: Ending, Offset: t.first, Producer: b.ProducerID, Witness: input.Path}
		}
	}
	if inResult == noMarker {
		return nil
	}
	return x.checkResultMarker(row, inResult)
}

// checkResultMarker checks that the result's marker, which declares the outcome inResult, agrees with the plan's
// decision and with the .txnindex files.
func (x *transactions) checkResultMarker(row *row, inResult Outcome) error {
	producer := row.batch(x.result).ProducerID
	t, open := x.result.ledger.open[producer]
	if !open {
		return nil
	}
	// If a transaction's marker may be lost, the repair plan decides its outcome.
	if decided, ok := x.Decided[t.first]; ok && decided != Open && decided != inResult {
		return &Refusal{Kind: Ending, Offset: t.first, Producer: producer, Witness: "the decision"}
	}
	if inResult == Aborted && x.result.Planned != nil {
		return nil // the result exists only as a plan, so it has no .txnindex yet
	}
	if inResult == Aborted {
		return x.checkIndexed(row, producer, t)
	}
	// The marker commits, so the .txnindex must not list it.
	if e, indexed := x.result.abortsByMarkerOffset[row.last]; indexed && e.ProducerID == producer {
		return &Refusal{Kind: Ending, Offset: t.first, Producer: producer, Witness: x.beforeRepair.Path}
	}
	return x.checkCommit(row, producer, t)
}

// lackedMarkerBefore reports whether the replica already lacked this marker before the repair. That
// happens to a follower that was offline until the leader had compacted the marker away.
func (x *transactions) lackedMarkerBefore(row *row, producer int64) bool {
	return x.Compacted && slices.ContainsFunc(x.inputs, func(l *log) bool {
		_, open := l.ledger.open[producer]
		lacksMarker := row.records(l) == 0 && l.isIntactAt(row.last, row.last)
		// The result may only keep this flaw from the replica itself, or from the copy that the operator
		// prefers.
		return x.mayInheritFrom(l) && open && lacksMarker
	})
}

// checkIndexed refuses an abort marker without a .txnindex entry, because consumers rely on that
// index alone. It accepts an entry that was already missing, since startup rebuilds it after a
// crash.
func (x *transactions) checkIndexed(row *row, producer int64, t transaction) error {
	// hides reports whether a log's .txnindex hides all of the transaction that consumers can still fetch.
	hides := func(l *log) bool {
		e, ok := l.abortsByMarkerOffset[row.last]
		return ok && e.ProducerID == producer && e.FirstOffset <= max(t.first, x.LogStart)
	}
	wasUnindexed := row.records(x.beforeRepair) > 0 && !hides(x.beforeRepair)
	if hides(x.result) || wasUnindexed || t.last < x.LogStart {
		return nil
	}
	return &Refusal{Kind: AbortUnindexed, Offset: t.first, Producer: producer, Witness: x.result.Path}
}

// checkCommit refuses a commit marker if a .txnindex shows that the records were aborted by an
// earlier marker that is lost. For example, the records at 10 were aborted at 12, but the plan gives up offset 12
// as lost. The producer's next marker, a commit at 20, would then make them visible, unless they are deleted.
func (x *transactions) checkCommit(row *row, producer int64, t transaction) error {
	first := max(t.first, t.firstLive)
	if t.last < x.DeletedBelow || !x.planGivesUpAny(first, row.last) {
		return nil
	}
	if witness := x.indexedAbort(producer, first, row.last); witness != nil {
		return &Refusal{Kind: Ending, Offset: t.first, Producer: producer, Witness: witness.Path}
	}
	return nil
}

// indexedAbort returns an input whose .txnindex says that the producer's record at first was
// aborted by a marker at or before last, or nil.
func (x *transactions) indexedAbort(producer, first, last int64) *log {
	for _, input := range x.inputs {
		all := input.abortsByProducer[producer] // an entry's LastOffset is the offset of the abort marker
		next := sort.Search(len(all), func(i int) bool { return all[i].LastOffset > first })
		for _, e := range all[next:] {
			// From divergedFrom on, the input's log has diverged from the partition's history, and proves nothing.
			if e.LastOffset > min(last, input.divergedFrom-1) {
				break
			}
			if e.FirstOffset <= first {
				return input
			}
		}
	}
	return nil
}

// finish refuses a transaction that the result leaves open, if it has ended or may have.
func (x *transactions) finish(ctx context.Context) error {
	open := x.result.ledger.open
	for _, producer := range slices.Sorted(maps.Keys(open)) {
		t := open[producer]
		if t.last < x.LogStart {
			continue
		}
		if witness := x.endedIn(ctx, producer, t); witness != nil {
			return &Refusal{Kind: Hanging, Offset: t.first, Producer: producer, Witness: witness.Path}
		}
	}
	return nil
}

// endedIn returns an input which shows that t, a transaction that is open in the result, has ended
// or may have. It returns nil if t may stay open.
func (x *transactions) endedIn(ctx context.Context, producer int64, t transaction) *log {
	decided, isDecided := x.Decided[t.first]
	// If an input continues past x.fetchesFrom without diverging, the broker has batches left to fetch from the leader,
	// and the marker may be among them.
	mayFetchMarker := slices.ContainsFunc(x.inputs, func(l *log) bool { return l.endOrDivergence() > x.fetchesFrom })
	switch {
	// The plan leaves it open on purpose, or the broker may still fetch the marker. An undecided transaction has
	// the zero Outcome, which is not Open.
	case decided == Open || mayFetchMarker:
		return nil
	// The plan should have ended it. No input proves that, so the replica itself is named as the witness.
	case isDecided || x.mayHaveLostMarker(ctx, producer, t):
		return x.beforeRepair
	}
	// A marker that no copy has any more can only have been at an offset without a record, and x.lastGap is the
	// highest of those. For example, if t has the offsets 10-12 and the last gap is at 40, only damage between
	// 10 and 40 could hide the marker.
	lastPossibleMarker := max(t.last, min(x.result.endOrDivergence()-1, x.lastGap))
	// The transaction is really open if an input has it open too, and has no damage that could hide the marker. A
	// damaged batch hides nothing if it can be corrected to match its checksum (healed).
	hangsToo := func(l *log) bool {
		inInput, open := l.ledger.open[producer]
		return open && inInput.first == t.first && l.isIntactOrHealedAt(t.first, lastPossibleMarker)
	}
	if slices.ContainsFunc(x.inputs, hangsToo) {
		return nil
	}
	return t.removedBy // nil unless compaction proves that the transaction has ended
}
