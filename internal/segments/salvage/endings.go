package salvage

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// If damage destroys a commit or abort marker, Kafka gives that transaction the outcome of the producer's
// next one, which can expose aborted records. This file works out the original outcome, and chooses a lost
// offset for a replacement marker.
//
// Holes divide a producer's open transaction into stretches, each of which may have been a transaction of its own, with
// its marker in the holes before the producer's next batch:
//
//	10 11  [12-14 lost]  15 16  [17-19 lost]  20  21 COMMIT
//	^^^^^                ^^^^^
//	two stretches: the first may have ended at 12 to 14, and the second at 17 to 19
//
// The whole line is one interrupted transaction. Each stretch has only the holes that directly follow it, and its
// Transaction covers only its own batches, such as 10-11.

// Undecided is a transaction whose marker may be lost, while no file shows its outcome. The operator then
// has to choose one.
type Undecided struct {
	Transaction
	ProducerEpoch int16
	Hole          offsets.Span // the first hole that may have had the marker
	// Offset is where a new marker can go, or −1 if other markers take all offsets of the holes.
	Offset int64
	// Chosen is the outcome that the caller of LostMarkers has given it, or "".
	Chosen Outcome

	// withoutMarker is the outcome that it gets without a new marker, from the producer's next transaction. It is "" if
	// there is none, and unknown if that transaction is undecided too.
	withoutMarker Outcome
	stretch       *stretch
}

// Sources says where LostMarkers finds out how transactions ended.
type Sources struct {
	// Replicas have the partition's old files. They must not have diverged from the log.
	Replicas []*logdir.Partition
	// Earlier has the transactions that are open where the log begins.
	Earlier Earlier
	// Purged are the producers whose transaction is open before the first hole, although all its batches were deleted.
	Purged []statefile.ProducerEntry
	// Store and ClusterID lead to the logs of the transaction coordinators.
	Store     *store.Store
	ClusterID string
	// Choose returns the operator's outcome for a transaction, or "". It overrules the coordinators and the cleaner, but
	// not the partition's indexes.
	Choose func(Transaction) Outcome
	// StaysOpen, if not nil, reports whether a coordinator is going to end the last transaction of a producer.
	StaysOpen func(producerID int64) bool
	// Appended are holes after the end of the log that only make room for markers. No record is known to have had them.
	Appended offsets.Spans
	// DeletedBelow is the log start offset. Nobody has to choose an outcome for the records below it.
	DeletedBelow int64
	// IntactTo has, by the path of a log, the position of a batch before which the log needn't be searched for damage.
	IntactTo map[string]int64
}

// LostMarkers returns the markers to write into the holes (lost offset ranges) of a log, in offset
// order. Without its marker, a transaction would get the outcome of the producer's next one. A
// marker may also be past the end of the log.
//
// A transaction stays undecided if no source has its outcome, or if no offset is free for the marker that it needs.
func LostMarkers(ctx context.Context, log iter.Seq2[*intact.Entry, error], holes []offsets.Span, from Sources) ([]Marker, []Undecided, error) {
	// tracker is given the batches and holes in offset order, and collects each transaction that is open at a hole. All
	// holes are marked as lost, so that none is taken for a result of compaction.
	tracker, end := newInterruptions(from.Earlier), int64(0)
	tracker.addPurged(from.Purged)
	tracker.appended = from.Appended
	holesBefore := func(offset int64) {
		for ; len(holes) > 0 && holes[0].First < offset; holes = holes[1:] {
			tracker.hole(hole{First: holes[0].First, Last: holes[0].Last, lost: true})
			end = max(end, holes[0].Last+1)
		}
	}
	for batch, err := range log {
		if err != nil {
			return nil, nil, err
		}
		holesBefore(batch.First)
		tracker.add(batch)
		end = batch.Last + 1
	}
	holesBefore(math.MaxInt64)
	if from.StaysOpen != nil {
		maps.DeleteFunc(tracker.open, func(producerID int64, _ *interrupted) bool { return from.StaysOpen(producerID) })
	}
	// NoLimit says that no replica diverges from the log, so all of its files count as evidence.
	var all []witness
	for _, p := range from.Replicas {
		all = append(all, witness{Partition: p, divergence: leaderepoch.NoLimit, intactTo: from.IntactTo})
	}
	w := newWitnesses(all)
	known := knownOutcomes(ctx, from.Store, from.ClusterID, w)
	e := decide(tracker, hole{First: end, Last: math.MaxInt64, lost: true}, w, func(s *stretch) Outcome {
		// Ignore the coordinator and the cleaner if the operator has chosen, so that the transaction is left to applyChoices.
		if from.Choose(s.Transaction) != "" {
			return ""
		}
		return known(s)
	})
	e.applyChoices(from.chooseUnlessDeleted)
	return e.markers, e.undecided, ctx.Err()
}

// chooseUnlessDeleted is Choose, except that a transaction whose records are all deleted is aborted by default.
func (from Sources) chooseUnlessDeleted(t Transaction) Outcome {
	chosen := from.Choose(t)
	if chosen == "" && t.isDeleted(from.DeletedBelow) {
		return Abort
	}
	return chosen
}

// endings holds the outcomes of the transactions whose markers may be lost.
type endings struct {
	markers   []Marker // by offset
	undecided []Undecided
	withheld  map[int64][]offsets.Span // by producer: offsets to leave out, as there is no room for their abort marker
	// unanswered are the undecided transactions for which a salvage lacks the operator's choice, in the order of their holes.
	unanswered []Undecided

	// witnesses are the files that still have evidence: transaction indexes, producer snapshots, and the headers of
	// damaged batches.
	witnesses *witnesses
	suspects  func() *suspects // the holes that may have had a marker; the first call reads their segments
	taken     map[int64]bool   // offsets given to markers whose original offset is unknown
}

// decide finds the outcomes of the transactions that holes have interrupted. tracker has collected them and the holes
// while the log was read. tail is the hole after the last batch.
func decide(tracker *interruptions, tail hole, w *witnesses, known outcomeLookup) *endings {
	found := tracker.end(tail)
	e := &endings{markers: tracker.copiedMarkers, witnesses: w, taken: map[int64]bool{}, withheld: map[int64][]offsets.Span{}}
	e.suspects = sync.OnceValue(func() *suspects { return findSuspects(tracker.holes, w) })
	for _, t := range found {
		t.stretches = e.joinStretches(t)
	}
	// Set the knownOutcome of each stretch that no .txnindex lists. If that shows that its marker was
	// in the holes, it also gets a reservedOffset now, before the stretches with less evidence can take that offset.
	e.lookUpOutcomes(found, known)
	for _, t := range found {
		e.decide(t)
	}
	slices.SortFunc(e.undecided, func(a, b Undecided) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	e.sort()
	return e
}

func (e *endings) sort() {
	slices.SortFunc(e.markers, func(a, b Marker) int { return cmp.Compare(a.Offset, b.Offset) })
}

// joinStretches returns the stretches of a transaction that may have ended in their holes. It joins each of the
// others with the next one.
func (e *endings) joinStretches(t *interrupted) (mayEnd []stretch) {
	var continued *Transaction // the earlier stretches, if no marker can have followed them
	for _, s := range t.stretches {
		if continued != nil {
			s.FirstOffset = continued.FirstOffset
			s.Records += continued.Records
		}
		if e.narrowHoles(&s) {
			mayEnd = append(mayEnd, s)
			continued = nil
		} else {
			continued = &s.Transaction
		}
	}
	return mayEnd
}

// decide finds the outcome of each stretch of a transaction. It goes backwards, because a stretch without a marker
// ends like the one after it.
func (e *endings) decide(t *interrupted) {
	laterOutcome := t.outcome // of the surviving marker after the last stretch, or "" if there is none
	for _, s := range slices.Backward(t.stretches) {
		laterOutcome = e.decideStretch(&s, t, laterOutcome)
	}
}

// indexedAbort returns the offset of the abort marker of s, if a .txnindex lists its transaction as aborted.
func (e *endings) indexedAbort(s *stretch) (markerOffset int64, ok bool) {
	// An entry reaches from the first offset of a transaction to its marker. This is the producer's first entry
	// that ends after s, so it includes s unless it also begins after s.
	abort, ok := e.witnesses.nextAbort(s.ProducerID, s.LastOffset)
	return abort.LastOffset, ok && abort.FirstOffset <= s.LastOffset
}

// narrowHoles keeps the holes of s that may have had its marker, and reports whether there are any.
func (e *endings) narrowHoles(s *stretch) bool {
	if markerOffset, ok := e.indexedAbort(s); ok {
		return slices.ContainsFunc(s.holes, func(h hole) bool { return h.Has(markerOffset) })
	}
	if s.spansHoles { // the producer's sequence numbers account for every lost offset, so none was a marker
		return false
	}
	// Keep the holes that no witness rules out. For example, the marker can't be before a producer snapshot in which
	// the transaction is still open. One of the remaining holes must have an offset that isn't a known abort marker.
	s.holes, s.abortsKnown = e.suspects().of(s)
	_, free := e.freeOffset(s, nil)
	return free
}

// unknown is the outcome that a stretch inherits from an undecided one after it.
const unknown Outcome = "unknown"

// decideStretch adds the marker that s needs, and returns its outcome. laterOutcome is the outcome that s
// would get from the producer's later batches if no marker were added.
func (e *endings) decideStretch(s *stretch, t *interrupted, laterOutcome Outcome) Outcome {
	if markerOffset, ok := e.indexedAbort(s); ok {
		e.markers = append(e.markers, s.provedMarker(markerOffset, Abort))
		return Abort
	}
	offset, free := e.freeOffset(s, e.taken)
	// A .txnindex may look complete although it has lost its last entries, so an abort in the coordinator's log counts
	// for more than a missing entry.
	if s.abortsKnown && s.knownOutcome != Abort {
		// No index lists an abort, so the transaction was either committed in the holes, or continues
		// after them. If a commit follows anyway, both cases have the same result.
		switch {
		case laterOutcome == Commit:
			return laterOutcome
		case free && e.endedInHoles(s, t, laterOutcome):
			e.taken[offset] = true
			e.markers = append(e.markers, s.provedMarker(offset, Commit))
			return Commit
		}
	}
	if s.knownOutcome != "" {
		switch {
		case s.knownOutcome == laterOutcome && s.reservedOffset == nil: // it gets this outcome without a new marker
			return s.knownOutcome
		case free:
			e.taken[offset] = true
			e.markers = append(e.markers, s.provedMarker(offset, s.knownOutcome))
			return s.knownOutcome
		}
	}
	u := Undecided{
		Transaction: s.Transaction, ProducerEpoch: s.last.ProducerEpoch, Hole: offsets.Span{First: s.holes[0].First, Last: s.holes[0].Last},
		Offset: -1, withoutMarker: laterOutcome, stretch: s,
	}
	if free {
		e.taken[offset] = true
		u.Offset = offset
	}
	e.undecided = append(e.undecided, u)
	return unknown
}

// endedInHoles reports whether a file shows that s ended before its producer's next batch,
// although no index lists it as aborted. laterOutcome is the outcome of that batch.
func (e *endings) endedInHoles(s *stretch, t *interrupted, laterOutcome Outcome) bool {
	w := e.witnesses
	// at is the offset of the first producer snapshot after the holes.
	if at, _, known := w.openAt(s.ProducerID, s.holes[len(s.holes)-1].Last+1); known && at <= s.nextBatchOffset {
		// A snapshot was taken between the holes and the next batch. It can't show the transaction as open,
		// because narrowHoles would then have dropped these holes.
		return true
	}
	if bound := w.endedBefore(s.Transaction, s.holes[0].First); bound != noBound && bound <= s.nextBatchOffset {
		return true
	}
	// An index may list a later transaction of the producer as aborted. If that one ends at the surviving marker, it
	// includes the producer's next batch, so s must have ended before it.
	abort, ok := w.nextAbort(s.ProducerID, s.LastOffset)
	return ok && abort.LastOffset == t.markerOffset && laterOutcome == Abort
}

// freeOffset returns an offset in the holes of s that no other marker has: neither an abort marker that an index
// lists, nor one of the new markers in taken, which may be nil. An offset reserved for s itself counts as free.
func (e *endings) freeOffset(s *stretch, taken map[int64]bool) (offset int64, ok bool) {
	if s.reservedOffset != nil {
		return *s.reservedOffset, true
	}
	for _, h := range s.holes {
		for offset = h.First; offset <= h.Last; offset++ {
			if !e.witnesses.abortIn(offsets.Span{First: offset, Last: offset}) && !taken[offset] {
				return offset, true
			}
		}
	}
	return 0, false
}

// assume gives all undecided transactions the one outcome that the operator has chosen. If a transaction has no free
// offset for its marker and would wrongly be committed by the producer's next one, its batches are withheld (left out
// of the new log) instead.
func (e *endings) assume(outcome Outcome) {
	// nextWithheld says, by producer, that its following transaction is withheld. That one gets no marker, so the
	// commit after it would reach back to u too.
	nextWithheld := map[int64]bool{}
	for _, u := range slices.Backward(e.undecided) {
		commitFollowsWithheld := u.withoutMarker == unknown && nextWithheld[u.ProducerID]
		wouldCommit := u.withoutMarker == Commit || commitFollowsWithheld
		nextWithheld[u.ProducerID] = false
		switch {
		case u.withoutMarker == cmp.Or(u.stretch.knownOutcome, outcome):
			// It gets the right outcome without a new marker. A known outcome comes first: a transaction that
			// has one is only undecided because no offset was free.
		case u.Offset >= 0:
			e.markers = append(e.markers, u.stretch.marker(u.Offset, outcome))
		case wouldCommit:
			nextWithheld[u.ProducerID] = true
			e.withheld[u.ProducerID] = append(e.withheld[u.ProducerID], offsets.Span{First: u.FirstOffset, Last: u.LastOffset})
		}
	}
	e.sort()
}

// applyChoices adds the markers for chosen outcomes, and leaves the other transactions undecided. Unlike assume, it
// takes a choice for each transaction, and never leaves batches out: a transaction that would get the wrong outcome for
// lack of a free offset stays undecided.
func (e *endings) applyChoices(choose func(Transaction) Outcome) {
	// First ask for all choices. Go backwards, because a transaction without a marker ends like its producer's next
	// one, whose outcome may itself be a choice.
	next := map[int64]Outcome{} // by producer
	for i := range slices.Backward(e.undecided) {
		u := &e.undecided[i]
		u.Chosen = choose(u.Transaction)
		if u.withoutMarker == unknown {
			u.withoutMarker = next[u.ProducerID]
		}
		next[u.ProducerID] = u.Chosen
	}
	// Then find offsets for the markers. makeRoom moves offsets between transactions, so the markers are added last.
	var rest []Undecided
	for i := range e.undecided {
		u := &e.undecided[i]
		lacksOffset := u.Chosen != "" && u.Offset < 0 && u.Chosen != u.withoutMarker
		if lacksOffset {
			lacksOffset = !e.makeRoom(u)
		}
		// Without its marker, the transaction would get another outcome than the chosen one.
		getsWrongOutcome := lacksOffset && u.withoutMarker != ""
		if u.Chosen == "" || getsWrongOutcome {
			rest = append(rest, *u)
		}
	}
	for _, u := range e.undecided {
		if u.Chosen != "" && u.Offset >= 0 {
			e.markers = append(e.markers, u.stretch.marker(u.Offset, u.Chosen))
		}
	}
	e.undecided = rest
	e.sort()
}

// makeRoom takes an offset for u's marker from another transaction that gets its chosen outcome even without a
// marker. The offset must be in u's holes. It reports whether there was one.
func (e *endings) makeRoom(u *Undecided) bool {
	for i, o := range e.undecided {
		hasOffset := func(h hole) bool { return h.Has(o.Offset) }
		if o.Chosen != "" && o.Chosen == o.withoutMarker && slices.ContainsFunc(u.stretch.holes, hasOffset) {
			u.Offset = o.Offset
			e.undecided[i].Offset = -1
			return true
		}
	}
	return false
}

// within returns the markers in a range of offsets; e may be nil.
func (e *endings) within(s offsets.Span) []Marker {
	if e == nil {
		return nil
	}
	from := sort.Search(len(e.markers), func(i int) bool { return e.markers[i].Offset >= s.First })
	return e.markers[from:sort.Search(len(e.markers), func(i int) bool { return e.markers[i].Offset > s.Last })]
}

// withholds reports whether a batch must be left out, because its transaction counts as aborted and no
// offset is free for the abort marker.
func (e *endings) withholds(c *intact.Entry) bool {
	return e != nil && slices.ContainsFunc(e.withheld[c.Batch.ProducerID], func(s offsets.Span) bool { return s.Has(c.First) })
}
