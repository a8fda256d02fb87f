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
	// LogStart is the log start offset. Records below it are deleted for consumers,
	// although their segment may still be there.
	LogStart int64

	open    map[int64]pending // by producer
	others  map[int64][]span  // what each producer did not commit, by rising offsets
	lost    int64             // records whose marker may be lost
	decoder recordbatch.Decoder
}

// pending is what a producer has written since its last marker or the last loss.
type pending struct{ first, records int64 }

type span struct {
	first, last int64
	aborted     bool // otherwise the outcome is unknown
}

// Begin opens a transaction. Call it for those that began before the first batch.
func (o *Outcomes) Begin(producer, first int64) {
	if o.open == nil {
		o.open, o.others = map[int64]pending{}, map[int64][]span{}
	}
	o.open[producer] = pending{first: first}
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
			t.first = b.BaseOffset()
			o.Begin(b.ProducerID, t.first)
		}
		t.records += int64(b.Count)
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

// Lose records that batches below an offset are lost or damaged. The marker of any
// open transaction may be among them, so a later marker doesn't decide it.
func (o *Outcomes) Lose(below int64) {
	for producer := range o.open {
		o.end(producer, below-1, false)
	}
}

func (o *Outcomes) end(producer, last int64, aborted bool) {
	t := o.open[producer]
	delete(o.open, producer)
	if !aborted {
		o.lost += t.records
	}
	o.others[producer] = append(o.others[producer], span{t.first, last, aborted})
}

// Undecided returns how many records are in transactions that are open, or whose
// marker may be lost.
func (o *Outcomes) Undecided() int64 {
	n := o.lost
	for _, t := range o.open {
		n += t.records
	}
	return n
}

// Settled reports whether later batches can't change the outcome of any batch that
// was added up to an offset.
func (o *Outcomes) Settled(offset int64) bool {
	for _, t := range o.open {
		if t.first <= offset {
			return false
		}
	}
	return true
}

// Range returns the offsets that a consumer can get: from the log start to just before
// the first open transaction. If none is open, last is math.MaxInt64.
func (o *Outcomes) Range() (first, last int64) {
	last = math.MaxInt64
	for _, t := range o.open {
		last = min(last, t.first-1)
	}
	return o.LogStart, last
}

// Aborted reports whether the records of a batch were aborted. It returns nil for a
// marker, and if the transaction is open or its marker may be lost.
func (o *Outcomes) Aborted(b *recordbatch.Batch) *bool {
	if aborted, known := o.outcome(b); known {
		return &aborted
	}
	return nil
}

// Hides reports whether a consumer skips a batch within Range: a marker, or aborted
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
	if t, open := o.open[b.ProducerID]; open && t.first <= offset {
		return false, false
	}
	i := sort.Search(len(all), func(i int) bool { return all[i].last >= offset })
	if i == len(all) || all[i].first > offset {
		return false, true
	}
	return all[i].aborted, all[i].aborted
}
