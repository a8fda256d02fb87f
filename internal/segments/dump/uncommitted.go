package dump

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// People load envelopes into other systems, so by default this file omits the records of aborted and open transactions from
// them. Options.Committed goes further: like a consumer, it also omits deleted records, and everything after an open transaction.

// Transactions counts the selected records whose transaction isn't known to be committed.
type Transactions struct {
	Aborted, Open int64 // were omitted
	Unknown       int64 // were printed with a mark
}

// TransactionsIn returns the total for the results of Run.
func TransactionsIn(files []Summary) (total Transactions) {
	for i := range files {
		total.add(files[i].Transactions)
	}
	return total
}

// Omitted returns how many of the records the output lacks.
func (t Transactions) Omitted() int64 { return t.Aborted + t.Open }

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

// omitsUncommitted reports whether this file applies to a dump.
func (o *Options) omitsUncommitted() bool {
	mustSeeEveryRecord := o.OnlyDamaged || o.OnlyUndecodable
	return o.Format == Envelope && !o.Committed && !o.Uncommitted && !mustSeeEveryRecord
}

// lookAheadIn sets r.lookahead for the files of a view. The named files of a partition share the reading.
func (r *run) lookAheadIn(v *logdir.View) {
	if r.omitsUncommitted() && (r.lookahead == nil || !r.lookahead.Covers(v)) {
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

// needsStatus reports whether the dump must know how the transaction of a batch has ended.
func (d *logDump) needsStatus(b *recordbatch.Batch) bool {
	return d.lookahead != nil && b.IsTransactional() && !b.IsLegacy() && b.Count > 0 && d.selectsBatch(b)
}

// statusOf returns the status of a batch, and committed if the dump doesn't need it.
func (d *logDump) statusOf(b *recordbatch.Batch) isolation.Status {
	if !d.needsStatus(b) {
		return isolation.StatusCommitted
	}
	return d.lookahead.Status(d.entry, b)
}

// statusesIn returns sharedChunk.statuses. The workers can't ask for them, because the lookahead reads in the order of the log.
func (d *logDump) statusesIn(s *sharedChunk) (statuses []isolation.Status) {
	if d.lookahead == nil {
		return nil
	}
	for i := range s.chunk.Items {
		item := &s.chunk.Items[i]
		if !item.IsBatch() || !d.needsStatus(&item.Batch) {
			continue
		}
		if statuses == nil {
			statuses = make([]isolation.Status, len(s.chunk.Items))
		}
		if s.faults[i].isUnchecked { // its producer or its offsets may be wrong
			statuses[i] = isolation.StatusUnknown
		} else {
			statuses[i] = d.lookahead.Status(d.entry, &item.Batch)
		}
	}
	return statuses
}

func (s *sharedChunk) statusAt(item int) isolation.Status {
	if s.statuses == nil {
		return isolation.StatusCommitted
	}
	return s.statuses[item]
}
