package isolation

import (
	"math"
	"sort"

	"github.com/kafsck/kafsck/recordbatch"
)

// If a transaction's marker may have been among lost or damaged batches, it has a third outcome, unknown.

// Outcomes tracks how the transactions of a log ended. Add the intact batches in
// order, then ask about any of them, from any goroutine. The zero value is ready.
type Outcomes struct {
	// Snapshot is the log's newest producer snapshot, if there is any. Set it before the first
	// batch.
	Snapshot Snapshot

	next         int64            // the offset after the last batch
	open         map[int64]Open   // by producer
	notCommitted map[int64][]span // each producer's finished transactions that aren't known to be committed
	lost         int64            // the number of records whose marker may be lost
	decoder      recordbatch.Decoder
}

// Open is an open transaction: what a producer has written since its last marker, or since the last
// lost batches that may have contained one.
type Open struct {
	Producer, First, Records int64

	// The cleaner can remove the record of a marker, which then no longer says commit or abort, and ends nothing.
	// recordsBeforeEmptyMarker counts the records before the last such marker, and afterEmptyMarker is the offset
	// after that marker.
	recordsBeforeEmptyMarker, afterEmptyMarker int64
	// stopsAt is the offset at which a consumer stops. It is First, unless the snapshot gives the transaction
	// another first offset.
	stopsAt int64
}

// span is the offsets of a transaction that was aborted, or whose outcome is unknown.
type span struct {
	first, last int64
	aborted     bool // otherwise the outcome is unknown
}

// Begin opens a transaction. Call it for those that began before the first batch.
func (o *Outcomes) Begin(producer, first int64) {
	o.begin(Open{Producer: producer, First: first, stopsAt: first})
}

func (o *Outcomes) begin(t Open) {
	if o.open == nil {
		o.open = map[int64]Open{}
		o.notCommitted = map[int64][]span{}
	}
	o.open[t.Producer] = t
}

// Add adds the next batch.
func (o *Outcomes) Add(b *recordbatch.Batch) {
	if b.IsLegacy() {
		return
	}
	o.AdvanceTo(b.BaseOffset())
	t, open := o.open[b.ProducerID]
	switch {
	case !b.IsTransactional():
	case b.IsControl(): // a transaction marker
		if open {
			o.applyMarker(t, b)
		}
	case open:
		t.Records += int64(b.Count)
		o.open[b.ProducerID] = t
	// A batch with records always opens a transaction. One that the cleaner has emptied only does if the snapshot lists
	// a transaction that begins there, or if it comes after the snapshot, where the broker replays it.
	case o.Snapshot.Opens(b):
		o.begin(Open{Producer: b.ProducerID, First: b.BaseOffset(), Records: int64(b.Count), stopsAt: b.BaseOffset()})
	}
	o.AdvanceTo(b.LastOffset() + 1)
}

// AdvanceTo moves on to an offset, and applies the producer snapshot on passing the snapshot's offset.
func (o *Outcomes) AdvanceTo(offset int64) {
	if o.next < o.Snapshot.offset && o.Snapshot.offset <= offset {
		o.applySnapshot()
	}
	o.next = max(o.next, offset)
}

// applySnapshot replaces the open transactions by those in the producer snapshot, as a broker
// does. A transaction that the snapshot doesn't list has ended, but its marker is gone, so its outcome
// is unknown.
func (o *Outcomes) applySnapshot() {
	s := o.Snapshot
	o.Lose(s.offset, func(t Open) bool {
		_, open := s.open[t.Producer]
		return !open
	})
	for producer, first := range s.open {
		t, open := o.open[producer]
		if !open {
			// No batch that was added belongs to this transaction, so only later ones can.
			t = Open{Producer: producer, First: s.offset}
		}
		t.stopsAt = first
		o.begin(t)
	}
}

// applyMarker ends the transaction t. If the marker b can't be read, the outcome is unknown. If the cleaner has
// removed the marker's record and left an empty batch, the transaction stays open, as it does for a broker.
func (o *Outcomes) applyMarker(t Open, b *recordbatch.Batch) {
	if b.Count == 0 {
		t.recordsBeforeEmptyMarker = t.Records
		t.afterEmptyMarker = b.LastOffset() + 1
		o.open[t.Producer] = t
		return
	}
	kind, ok := ControlType(&o.decoder, b)
	if ok && kind == recordbatch.ControlCommit {
		o.commit(t)
		return
	}
	aborted := ok && kind == recordbatch.ControlAbort
	o.endUncommitted(t.Producer, span{first: t.First, last: b.LastOffset(), aborted: aborted})
}

// ControlType returns the type of a control batch. ok is false if its record is missing or malformed.
func ControlType(decoder *recordbatch.Decoder, b *recordbatch.Batch) (kind recordbatch.ControlType, ok bool) {
	decoder.Reset(b)
	if !decoder.Next() {
		return 0, false
	}
	c, err := recordbatch.ParseControl(decoder.Record())
	return c.Type, err == nil
}

// commit ends a transaction with a COMMIT marker. If an empty marker came earlier in the transaction, the records
// before it get an unknown outcome: a consumer gets them, but the empty marker may have been an ABORT.
func (o *Outcomes) commit(t Open) {
	delete(o.open, t.Producer)
	if t.recordsBeforeEmptyMarker > 0 {
		o.lost += t.recordsBeforeEmptyMarker
		o.notCommitted[t.Producer] = append(o.notCommitted[t.Producer], span{first: t.First, last: t.afterEmptyMarker - 1})
	}
}

// Lose records that the batches just before the offset resumesAt are lost or damaged. Each open transaction for
// which mayEnd is true may have had its marker among them, so it ends here with an unknown outcome, whatever a
// later marker says. A nil mayEnd selects all open transactions.
func (o *Outcomes) Lose(resumesAt int64, mayEnd func(Open) bool) {
	for producer, t := range o.open {
		if mayEnd == nil || mayEnd(t) {
			o.endUncommitted(producer, span{first: t.First, last: resumesAt - 1, aborted: false})
		}
	}
}

// OpenOf returns the open transaction of a producer.
func (o *Outcomes) OpenOf(producer int64) (t Open, isOpen bool) {
	t, isOpen = o.open[producer]
	return t, isOpen
}

// LoseBefore records that a producer's open transaction only begins at the offset first. Its earlier records, of which
// there are the given number, have lost their own marker, so their outcome is unknown.
func (o *Outcomes) LoseBefore(producer, first, records int64) {
	t := o.open[producer]
	o.lost += records
	o.notCommitted[producer] = append(o.notCommitted[producer], span{first: t.First, last: first - 1})
	o.open[producer] = Open{Producer: producer, First: first, Records: t.Records - records, stopsAt: t.stopsAt}
}

// ForgetOpen drops the open transactions, as a broker does that begins its replay here without a snapshot.
func (o *Outcomes) ForgetOpen() { clear(o.open) }

// endUncommitted closes a producer's open transaction, which was aborted or has an unknown outcome.
func (o *Outcomes) endUncommitted(producer int64, s span) {
	if !s.aborted {
		o.lost += o.open[producer].Records
	}
	delete(o.open, producer)
	o.notCommitted[producer] = append(o.notCommitted[producer], s)
}

// Undecided returns how many records are in transactions that are open, or whose
// marker may be lost.
func (o *Outcomes) Undecided() int64 {
	n := o.lost
	for _, t := range o.open {
		n += t.Records
	}
	return n
}

// IsFinal reports whether later batches can't change the outcome of any batch that
// was added up to an offset.
func (o *Outcomes) IsFinal(offset int64) bool {
	// The snapshot is yet to be applied, and it lists an open transaction that begins at or before offset.
	if o.next < o.Snapshot.offset && o.Snapshot.holdsBack(offset) {
		return false
	}
	return offset <= o.Stable()
}

// Stable returns the offset before the first open transaction, or math.MaxInt64.
func (o *Outcomes) Stable() (last int64) {
	last = math.MaxInt64
	for _, t := range o.open {
		last = min(last, t.stopsAt-1)
	}
	return last
}

// Status says what has become of the records of a data batch.
type Status uint8

// The values of Status.
const (
	StatusCommitted Status = iota // also for records outside transactions
	StatusAborted
	StatusOpen
	StatusUnknown // the marker may be lost
)

// Status returns the status of a data batch, as far as batches have been added.
func (o *Outcomes) Status(b *recordbatch.Batch) Status {
	if b.IsLegacy() || !b.IsTransactional() {
		return StatusCommitted
	}
	offset := b.BaseOffset()
	if t, open := o.open[b.ProducerID]; open && t.First <= offset {
		return StatusOpen
	}
	all := o.notCommitted[b.ProducerID]
	i := sort.Search(len(all), func(i int) bool { return all[i].last >= offset })
	switch {
	case i == len(all) || all[i].first > offset:
		return StatusCommitted
	case all[i].aborted:
		return StatusAborted
	}
	return StatusUnknown
}

// Aborted reports whether the records of a batch were aborted. It returns nil for a
// marker, and if the transaction is open or its marker may be lost.
func (o *Outcomes) Aborted(b *recordbatch.Batch) *bool {
	status := o.Status(b)
	if b.IsControl() || status == StatusOpen || status == StatusUnknown {
		return nil
	}
	return new(status == StatusAborted)
}

// Hides reports whether a read_committed consumer skips a batch, because it is a marker or has aborted records.
// Call it only for batches up to Stable. Records whose marker may be lost are not hidden.
func (o *Outcomes) Hides(b *recordbatch.Batch) bool {
	return b.IsControl() || o.Status(b) == StatusAborted
}
