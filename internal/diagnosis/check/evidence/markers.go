package evidence

import (
	"context"
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// The cleaner only removes a marker after the records of its transaction. So if a log ends inside a transaction, and the
// producer snapshot after the following gap shows that transaction as over, the gap is a loss even in a compacted topic.
//
// MissingMarkers is that proof for every command. It reads the headers of all batches, so a reader collects the open
// transactions on its way, and only asks for the proof if MayLackMarker expects one.

// OpenTransactions has the transactions that have records in the batches so far, but no marker, by their producers.
// It is nil as long as no batch was read.
type OpenTransactions map[int64]OpenTransaction

// OpenTransaction has the first and the last offset of a transaction's batches so far.
type OpenTransaction struct{ First, Last int64 }

// mostOpenTransactions limits the memory for a log in which transactions never end.
const mostOpenTransactions = 1 << 16

// Follow takes the next step of a walk. Any fault may hide a marker, so no earlier transaction is certainly open after it.
func (open *OpenTransactions) Follow(step *logcheck.Step) {
	switch {
	case !step.InPlace():
		clear(*open)
	case step.Batch != nil:
		open.Add(step.Batch)
	}
}

// Add takes the next batch, which must be intact.
func (open *OpenTransactions) Add(b *recordbatch.Batch) {
	if *open == nil {
		*open = OpenTransactions{}
	}
	switch {
	case !b.IsTransactional():
	case b.IsControl():
		delete(*open, b.ProducerID)
	case b.Count > 0 && len(*open) < mostOpenTransactions:
		t, isOpen := (*open)[b.ProducerID]
		if !isOpen {
			t.First = b.BaseOffset()
		}
		t.Last = b.LastOffset()
		(*open)[b.ProducerID] = t
	}
}

// IsOverIn reports whether its producer's entry in a later snapshot shows that the transaction has ended.
func (t OpenTransaction) IsOverIn(e *statefile.ProducerEntry) bool {
	beganAnother := e.CurrentTxnFirstOffset > t.Last
	return !e.InTransaction() || beganAnother
}

// missingMarker returns the evidence that the gap before a snapshot had the marker of a producer's transaction.
func (t OpenTransaction) missingMarker(producer int64, snapshot *logdir.Entry) finding.Claim {
	says := fmt.Sprintf("producer %d has ended the transaction that begins at offset %d, but no log has the marker", producer, t.First)
	return finding.Claim{File: snapshot.Path, Says: says, LastOffset: snapshot.ParsedName.BaseOffset - 1}
}

// endedBefore returns the producers whose open transactions are over according to a snapshot, which may be nil.
func endedBefore(p *logdir.Partition, snapshot *logdir.Entry, open OpenTransactions) (producers []int64) {
	if len(open) == 0 {
		return nil
	}
	logStart := situation.LogStartOf(p).ReplayFrom()
	for _, e := range producersIn(snapshot) {
		if t, isOpen := open[e.ProducerID]; isOpen && t.Last >= logStart && t.IsOverIn(&e) {
			producers = append(producers, e.ProducerID)
		}
	}
	return producers
}

// producersIn returns the entries of a snapshot, and none if it is missing or damaged.
func producersIn(snapshot *logdir.Entry) []statefile.ProducerEntry {
	if parsed := logdir.Parse(snapshot, statefile.ReadProducerSnapshot); parsed.OK() {
		return parsed.Value.Entries
	}
	return nil
}

// MayLackMarker reports whether one of the transactions that are open at the end of a log seems to have ended in the gap
// after it. It reads no log. open is nil if the caller knows nothing about the earlier logs.
func MayLackMarker(p *logdir.Partition, s *logdir.Segment, open OpenTransactions) bool {
	if open == nil && s.Log.Size == 0 { // an empty log ends with the transactions with which it began
		open = OpenTransactions{}
		for _, e := range producersIn(s.Snapshot) {
			if e.InTransaction() {
				open[e.ProducerID] = OpenTransaction{e.CurrentTxnFirstOffset, max(e.CurrentTxnFirstOffset, e.LastOffset)}
			}
		}
	}
	return open.EndedAfter(p, s.BaseOffset) != nil
}

// EndedAfter returns the producers whose transactions are over where the log after the one with a base offset begins.
func (open *OpenTransactions) EndedAfter(p *logdir.Partition, base int64) (producers []int64) {
	next, hasNext := p.FindSegment(p.NextBaseOffset(base))
	if !hasNext {
		return nil
	}
	return endedBefore(p, p.Segments[next].Snapshot, *open)
}

// MarkerProofs has the evidence that a gap between two segments had a marker, by the last offset of the gap.
type MarkerProofs map[int64]finding.Claim

// MissingMarkers finds the gaps of a partition that had the marker of a transaction whose records are still there.
func MissingMarkers(ctx context.Context, v *logdir.View) MarkerProofs {
	p, open, proofs := v.Loaded(), OpenTransactions{}, MarkerProofs{}
	var end int64 // the offset after the batches so far
	checkGapBefore := func(log *logdir.Entry) {
		if base := log.ParsedName.BaseOffset; end < base {
			snapshot := p.SegmentOf(log).Snapshot
			for i, producer := range endedBefore(p, snapshot, open) {
				if i == 0 { // one transaction is enough
					proofs[base-1] = open[producer].missingMarker(producer, snapshot)
				}
				delete(open, producer)
			}
			end = base
		}
	}
	for step, err := range logcheck.Scan(ctx, v, logdir.ScanOptions{Headers: true, Begin: checkGapBefore}, nil) {
		if err != nil { // the marker may be in what can't be read
			clear(open)
			continue
		}
		open.Follow(&step)
		if step.InPlace() {
			end = step.Batch.LastOffset() + 1
		}
	}
	return proofs
}
