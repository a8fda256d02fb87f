// Package isolation decides which records a read_committed consumer gets. It goes by
// the markers in the log, so it needs no .txnindex.
package isolation

import (
	"math"
	"sort"

	"github.com/kafsck/kafsck/recordbatch"
)

// Outcomes tracks how the transactions of a log ended. Add the intact batches in
// order, then ask about any of them, from any goroutine. The zero value is ready.
type Outcomes struct {
	open    map[int64]Open   // by producer
	others  map[int64][]span // what each producer did not commit, by rising offsets
	lost    int64            // records whose marker may be lost
	decoder recordbatch.Decoder
}

// Open is what a producer has written since its last marker or the last loss.
type Open struct{ Producer, First, Records int64 }

type span struct {
	first, last int64
	aborted     bool // otherwise the outcome is unknown
}

// Begin opens a transaction. Call it for those that began before the first batch.
func (o *Outcomes) Begin(producer, first int64) {
	if o.open == nil {
		o.open, o.others = map[int64]Open{}, map[int64][]span{}
	}
	o.open[producer] = Open{Producer: producer, First: first}
}

// Add adds the next batch.
func (o *Outcomes) Add(b *recordbatch.Batch) {
	if b.IsLegacy() || !b.IsTransactional() {
		return
	}
	t, open := o.open[b.ProducerID]
	switch {
	case !b.IsControl():
		if !open {
			o.Begin(b.ProducerID, b.BaseOffset())
			t = o.open[b.ProducerID]
		}
		t.Records += int64(b.Count)
		o.open[b.ProducerID] = t
	case open:
		o.marker(b)
	}
}

// marker ends a transaction. If the marker can't be read, or the cleaner has emptied
// its batch, the outcome is unknown.
func (o *Outcomes) marker(b *recordbatch.Batch) {
	if o.decoder.Reset(b); !o.decoder.Next() {
		o.end(b.ProducerID, b.LastOffset(), false)
		return
	}
	if c, err := recordbatch.ParseControl(o.decoder.Record()); err == nil && c.Type == recordbatch.ControlCommit {
		delete(o.open, b.ProducerID)
	} else {
		o.end(b.ProducerID, b.LastOffset(), err == nil && c.Type == recordbatch.ControlAbort)
	}
}

// Lose records that batches below an offset are lost or damaged. A later marker doesn't
// decide a transaction that may have ended among them; with a nil mayEnd, any may have.
func (o *Outcomes) Lose(below int64, mayEnd func(Open) bool) {
	for producer, t := range o.open {
		if mayEnd == nil || mayEnd(t) {
			o.end(producer, below-1, false)
		}
	}
}

func (o *Outcomes) end(producer, last int64, aborted bool) {
	t := o.open[producer]
	delete(o.open, producer)
	if !aborted {
		o.lost += t.Records
	}
	o.others[producer] = append(o.others[producer], span{t.First, last, aborted})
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

// Settled reports whether later batches can't change the outcome of any batch that
// was added up to an offset.
func (o *Outcomes) Settled(offset int64) bool { return offset <= o.Stable() }

// Stable returns the offset before the first open transaction, or math.MaxInt64.
func (o *Outcomes) Stable() (last int64) {
	last = math.MaxInt64
	for _, t := range o.open {
		last = min(last, t.First-1)
	}
	return last
}

// Aborted reports whether the records of a batch were aborted. It returns nil for a
// marker, and if the transaction is open or its marker may be lost.
func (o *Outcomes) Aborted(b *recordbatch.Batch) *bool {
	if aborted, known := o.outcome(b); known {
		return &aborted
	}
	return nil
}

// Hides reports whether a consumer skips a batch up to Stable: a marker, or aborted
// records. Records whose marker may be lost are not hidden.
func (o *Outcomes) Hides(b *recordbatch.Batch) bool {
	aborted, _ := o.outcome(b)
	return aborted || b.IsControl()
}

func (o *Outcomes) outcome(b *recordbatch.Batch) (aborted, known bool) {
	if b.IsLegacy() || b.IsControl() || !b.IsTransactional() {
		return false, !b.IsControl()
	}
	all, offset := o.others[b.ProducerID], b.BaseOffset()
	if t, open := o.open[b.ProducerID]; open && t.First <= offset {
		return false, false
	}
	i := sort.Search(len(all), func(i int) bool { return all[i].last >= offset })
	if i == len(all) || all[i].first > offset {
		return false, true
	}
	return all[i].aborted, all[i].aborted
}
