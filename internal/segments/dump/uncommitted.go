package dump

import (
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// People load exports into other systems, so by default those omit the records of aborted and open transactions. Any other
// selection has such records, with a mark if its format has a place for one. A dump of whole files has the markers instead.
// Options.Committed goes further: like a consumer, it also omits deleted records, and everything after an open transaction.

// Transactions counts the selected records whose transaction isn't known to be committed.
type Transactions struct {
	Aborted, Open int64 // were printed, unless Options.OmitsUncommitted
	Unknown       int64 // were printed
}

// TransactionsIn returns the total for the results of Run.
func TransactionsIn(files []Summary) (total Transactions) {
	for i := range files {
		total.add(files[i].Transactions)
	}
	return total
}

// Uncommitted returns how many of the records an export omits by default.
func (t Transactions) Uncommitted() int64 { return t.Aborted + t.Open }

func (t *Transactions) add(other Transactions) {
	t.Aborted += other.Aborted
	t.Open += other.Open
	t.Unknown += other.Unknown
}

func (t *Transactions) count(status isolation.Status) {
	switch status {
	case isolation.StatusAborted:
		t.Aborted++
	case isolation.StatusOpen:
		t.Open++
	case isolation.StatusUnknown:
		t.Unknown++
	}
}

func isUncommitted(status isolation.Status) bool {
	return status == isolation.StatusAborted || status == isolation.StatusOpen
}

// needsOutcomes reports whether this file applies to a dump.
func (o *Options) needsOutcomes() bool {
	return (o.selectsRecords() || o.Uncommitted) && o.Format != Overview && !o.Committed
}

// OmitsUncommitted reports whether the dump leaves out the records of aborted and open transactions, and counts them.
func (o *Options) OmitsUncommitted() bool {
	mustSeeEveryRecord := o.OnlyDamaged || o.OnlyUndecodable
	return o.Format.isExport() && !o.Committed && !o.Uncommitted && !mustSeeEveryRecord
}

// lookAheadIn sets r.lookahead for the files of a view. The named files of a partition share the reading.
func (r *run) lookAheadIn(v *logdir.View) {
	if r.needsOutcomes() && (r.lookahead == nil || !r.lookahead.Covers(v)) {
		r.stopLookahead()
		r.lookahead = salvage.NewLookahead(r.ctx, r.store, v)
	}
}

func (r *run) stopLookahead() {
	if r.lookahead != nil {
		r.reportError(r.lookahead.Close())
		r.lookahead = nil
	}
}

// lookaheadGuard lets the workers of one log share the lookahead.
type lookaheadGuard struct {
	sync.Mutex
	wasAsked atomic.Bool
}

// needsStatus reports whether the dump must know how the transaction of a batch has ended before it prints a record of it.
func (d *logDump) needsStatus(b *recordbatch.Batch) bool {
	return d.lookahead != nil && b.IsTransactional() && !b.IsControl() && !b.IsLegacy() && b.Count > 0 && d.selectsBatch(b)
}

// statusOf returns the status of the current batch b. That may read far ahead, so it is only called for a record that matters.
func (w *renderer) statusOf(b *recordbatch.Batch) isolation.Status {
	switch {
	case w.consumer != nil && w.consumer.Aborted(b) == nil: // damage hides the marker
		return isolation.StatusUnknown
	case !w.needsStatus(b):
		return isolation.StatusCommitted
	case w.batchIsUnchecked: // its producer or its offsets may be wrong
		return isolation.StatusUnknown
	case len(w.statuses) == 0:
		w.askAboutRestOfUnit()
	}
	return w.statuses[w.item-w.unit.from]
}

// askAboutRestOfUnit fills w.statuses from the current batch on. Taking the lock for each small batch would cost more.
func (w *renderer) askAboutRestOfUnit() {
	guard := &w.lookaheadGuard
	if !guard.wasAsked.Load() {
		// The lookahead begins at the first question, which must not depend on which worker is the fastest. After an
		// interruption, the answers don't matter.
		w.share.AwaitTurn()
	}
	guard.Lock()
	defer guard.Unlock()
	guard.wasAsked.Store(true)
	for i := w.unit.from; i < w.unit.to; i++ {
		status := isolation.StatusCommitted
		item := &w.unit.chunk.Items[i]
		isIntactBatch := item.IsBatch() && !w.unit.faults[i].isUnchecked
		if i >= w.item && isIntactBatch && w.needsStatus(&item.Batch) {
			status = w.lookahead.Status(w.entry, &item.Batch)
		}
		w.statuses = append(w.statuses, status)
	}
}

// admitsUncommitted counts a selected record that isn't known to be committed, and reports whether it is printed.
func (w *renderer) admitsUncommitted() bool {
	if w.Committed {
		w.out.unverified++
		return true
	}
	w.out.transactions.count(w.status)
	return !w.OmitsUncommitted() || !isUncommitted(w.status)
}

// excusesDecoding reports whether the result of decoding a record of the current batch b is irrelevant, because the dump omits
// the batch anyway. A record that has decoded and doesn't match is irrelevant in any case, so that needs no status.
func (w *renderer) excusesDecoding(b *recordbatch.Batch, d decoded, selected bool) bool {
	mayMatter := selected || !d.isFlawless()
	return mayMatter && w.OmitsUncommitted() && isUncommitted(w.statusOf(b))
}

// appendStatusMark appends the field "aborted" to the object of a record that isn't known to be committed.
func appendStatusMark(dst []byte, status isolation.Status) []byte {
	switch status {
	case isolation.StatusAborted:
		return append(dst, `,"aborted":true`...)
	case isolation.StatusOpen, isolation.StatusUnknown:
		return append(dst, `,"aborted":null`...)
	}
	return dst
}
