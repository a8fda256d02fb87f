package replay

import (
	"context"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/recordbatch"
)

// ledger is how the transactions of one log end, by its own markers.
type ledger struct {
	open map[int64]transaction // by producer
	// notCommitted has the other transactions of each producer, by rising offsets.
	notCommitted map[int64][]transaction
}

type transaction struct {
	first, last int64 // of its records
	// outcome is Open also if its marker may have been in damaged bytes.
	outcome Outcome
	// removedBy is an input whose cleaner has removed its first batch, so it has ended.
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

// transactions fills the ledgers, and compares that of the result with the inputs.
type transactions struct {
	*trial
	all     []*log
	decoder recordbatch.Decoder
}

func newTransactions(ctx context.Context, t *trial) *transactions {
	x := &transactions{trial: t, all: t.logs()}
	x.decoder.Within(ctx)
	for _, l := range x.all {
		l.ledger = ledger{open: map[int64]transaction{}, notCommitted: map[int64][]transaction{}}
	}
	return x
}

// marker returns the outcome that a batch declares, or Open if it is no marker. A broker
// takes a marker that the cleaner has emptied for none.
func (x *transactions) marker(b *batch) Outcome {
	if b == nil || !b.IsControl() {
		return Open
	}
	if x.decoder.Reset(b.Batch); !x.decoder.Next() {
		return Open
	}
	switch c, err := recordbatch.ParseControl(x.decoder.Record()); {
	case err != nil || !c.IsEndTransaction:
		return Open
	case c.Type == recordbatch.ControlCommit:
		return Committed
	}
	return Aborted
}

func (x *transactions) add(s *step) error {
	if s.last >= x.LogStart && s.last < x.horizon {
		if err := x.checkMarker(s); err != nil {
			return err
		}
	}
	for _, l := range x.all {
		if b := s.batch(l); b != nil && b.IsTransactional() {
			x.book(s, l, b)
		}
	}
	return nil
}

func (x *transactions) book(s *step, l *log, b *batch) {
	t, open := l.ledger.open[b.ProducerID]
	// The result is what consumers get, whatever it has lost.
	if open && l != x.result && touches(l.unsure, t.last, b.first) {
		l.ledger.close(b.ProducerID, Open)
		open = false
	}
	if outcome := x.marker(b); outcome != Open && open {
		l.ledger.close(b.ProducerID, outcome)
	}
	if b.IsControl() || b.records == 0 {
		return
	}
	if !open {
		t = transaction{first: b.first}
		if i := slices.IndexFunc(x.inputs, func(o *log) bool { return s.records(o) == 0 && o.shows(b.first, b.last) }); i >= 0 && x.Compacted {
			t.removedBy = x.inputs[i]
		}
	}
	t.last = b.last
	l.ledger.open[b.ProducerID] = t
}

func (l *ledger) close(producer int64, outcome Outcome) {
	t := l.open[producer]
	delete(l.open, producer)
	if t.outcome = outcome; outcome != Committed {
		l.notCommitted[producer] = append(l.notCommitted[producer], t)
	}
}

// checkMarker makes sure that a marker of any log ends the result's open transaction in
// the way that all evidence says.
func (x *transactions) checkMarker(s *step) error {
	mine := x.marker(s.batch(x.result))
	for _, input := range x.inputs {
		b := s.batch(input)
		theirs := x.marker(b)
		if theirs == Open || theirs == mine || standsIn(b) {
			continue
		}
		onlyCleanedAway := x.Compacted && s.records(x.result) == 0
		if b.overruled && !onlyCleanedAway {
			continue
		}
		if t, open := x.result.ledger.open[b.ProducerID]; open && !x.missedItself(s, b.ProducerID) {
			return &Refusal{Kind: Ending, Offset: t.first, Producer: b.ProducerID, Witness: input.Path}
		}
	}
	if mine == Open {
		return nil
	}
	producer := s.batch(x.result).ProducerID
	t, open := x.result.ledger.open[producer]
	if !open {
		return nil
	}
	if decided, ok := x.Decided[t.first]; ok && decided != Open && decided != mine {
		return &Refusal{Kind: Ending, Offset: t.first, Producer: producer, Witness: "the decision"}
	}
	if mine == Aborted && x.result.Planned != nil {
		return nil
	}
	if mine == Aborted {
		return x.checkIndexed(s, producer, t)
	}
	if e, indexed := x.result.aborts[s.last]; indexed && e.ProducerID == producer {
		return &Refusal{Kind: Ending, Offset: t.first, Producer: producer, Witness: x.before.Path}
	}
	return x.checkCommit(s, producer, t)
}

// missedItself reports whether the replica had the transaction open and lacked its marker
// before, as a follower does that was away until the leader's cleaner had removed it.
func (x *transactions) missedItself(s *step, producer int64) bool {
	return x.Compacted && slices.ContainsFunc(x.inputs, func(l *log) bool {
		_, open := l.ledger.open[producer]
		lacksMarker := s.records(l) == 0 && l.shows(s.last, s.last)
		return x.isOwn(l) && open && lacksMarker
	})
}

// checkIndexed refuses an abort that consumers don't learn of: they go by the .txnindex alone.
// After a crash, the entry of an old marker may be missing until the start has made it.
func (x *transactions) checkIndexed(s *step, producer int64, t transaction) error {
	hides := func(l *log) bool {
		e, ok := l.aborts[s.last]
		return ok && e.ProducerID == producer && e.FirstOffset <= max(t.first, x.LogStart)
	}
	wasUnindexed := s.records(x.before) > 0 && !hides(x.before)
	if hides(x.result) || wasUnindexed || t.last < x.LogStart {
		return nil
	}
	return &Refusal{Kind: AbortUnindexed, Offset: t.first, Producer: producer, Witness: x.result.Path}
}

// checkCommit refuses to commit records across a loss in which a .txnindex has their abort.
func (x *transactions) checkCommit(s *step, producer int64, t transaction) error {
	if !x.givenUp(t.first, s.last) {
		return nil
	}
	if witness := x.indexedAbort(producer, t.first, s.last); witness != nil {
		return &Refusal{Kind: Ending, Offset: t.first, Producer: producer, Witness: witness.Path}
	}
	return nil
}

// indexedAbort returns an input whose .txnindex aborts the records at first, by a marker up to last.
func (x *transactions) indexedAbort(producer, first, last int64) *log {
	for _, input := range x.inputs {
		all := input.abortsOf[producer]
		next := sort.Search(len(all), func(i int) bool { return all[i].LastOffset > first })
		for _, e := range all[next:] {
			if e.LastOffset > min(last, input.limit-1) {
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
func (x *transactions) finish() error {
	open := x.result.ledger.open
	for _, producer := range slices.Sorted(maps.Keys(open)) {
		t := open[producer]
		if t.last < x.LogStart {
			continue
		}
		if witness := x.endedIn(producer, t); witness != nil {
			return &Refusal{Kind: Hanging, Offset: t.first, Producer: producer, Witness: witness.Path}
		}
	}
	return nil
}

// endedIn returns the input by which a transaction that is open in the result has ended, or may have.
func (x *transactions) endedIn(producer int64, t transaction) *log {
	decided, isDecided := x.Decided[t.first]
	mayFetchMarker := slices.ContainsFunc(x.inputs, func(l *log) bool { return l.reach() > x.horizon })
	switch {
	case decided == Open || mayFetchMarker:
		return nil
	case isDecided || x.givenUp(t.last+1, math.MaxInt64):
		return x.before
	}
	// A marker that no copy has any more can only have been in a gap.
	last := max(t.last, min(x.result.reach()-1, x.lastGap))
	hangsToo := func(l *log) bool {
		theirs, open := l.ledger.open[producer]
		return open && theirs.first == t.first && l.hidesNothing(t.first, last)
	}
	if slices.ContainsFunc(x.inputs, hangsToo) {
		return nil
	}
	return t.removedBy
}
