package salvage

import (
	"fmt"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/recordbatch"
)

// A replay of the log hides the records before an abort marker, whereas a real consumer skips those that the .txnindex
// lists. This file finds the records about which the two disagree. For example, the index lists an abort from offset 5:
//
//	0  1  [gap]  5  ABORT    the gap may have had a COMMIT, so the outcome of 0 and 1 is unknown
//	3  4         5  ABORT    there is no room for another marker, so the index is wrong, and 3 and 4 stay hidden

// Contradiction is a series of one producer's records that the next marker in the log aborts, although no .txnindex lists
// them as aborted.
type Contradiction struct {
	ProducerID int64
	Offsets    offsets.Span // from the first record to the last one
	Records    int64
	// MarkerMayBeLost means that a gap follows the records, and that the index begins the aborted transaction after that
	// gap's first offset. The Consumer then gets the records, with an unknown outcome.
	MarkerMayBeLost bool
}

// ContradictionNotes describes the contradictions within some offsets. It returns at most two notes: one about the records
// that the Consumer gets, and one about those that it skips.
func (c *Consumer) ContradictionNotes(within offsets.Span) (notes []string) {
	within.Last = min(within.Last, c.Last)
	var shown, hidden []Contradiction
	for _, x := range c.Contradictions {
		switch {
		case x.Offsets.Last < within.First || x.Offsets.First > within.Last:
		case x.MarkerMayBeLost:
			shown = append(shown, x)
		default:
			hidden = append(hidden, x)
		}
	}
	if shown != nil {
		notes = append(notes, nameRecords(shown)+" are not left out as aborted, because the .txnindex begins that abort after a gap, "+
			"which may have had their marker. To check the partition, run kafsck sanity-check")
	}
	if hidden != nil {
		notes = append(notes, nameRecords(hidden)+" are left out because the next marker aborts them, but no .txnindex lists them, "+
			"so consumers may get them. To check the partition, run kafsck sanity-check")
	}
	return notes
}

func nameRecords(all []Contradiction) string {
	name := fmt.Sprintf("the records of producer %d at %s", all[0].ProducerID, offsets.Spans{all[0].Offsets})
	if more := len(all) - 1; more > 0 {
		name += " and of " + text.Count(more, "more transaction")
	}
	return name
}

// indexComparison follows a replay, and compares its aborted transactions with the .txnindex files.
type indexComparison struct {
	pass     *pass
	consumer *Consumer
	// partition is nil if there is nothing to compare, because the log is merged from several replicas or comes from no partition.
	partition *logdir.Partition
	unlisted  map[int64]*unlistedRecords // by producer
	decoder   recordbatch.Decoder
}

// unlistedRecords are the records of an open transaction that no index lists as aborted.
type unlistedRecords struct {
	Contradiction
	transaction int64 // the first offset of the transaction in the replay
	gap         int64 // the first offset of the first gap after the records, or noBound
}

func (p *pass) newIndexComparison(consumer *Consumer) *indexComparison {
	x := &indexComparison{pass: p, consumer: consumer, unlisted: map[int64]*unlistedRecords{}}
	if p.job.replicaCount() == 1 {
		x.partition = p.job.Replicas[0].listing()
	}
	return x
}

func (x *indexComparison) addHole(h hole) {
	for producer, u := range x.unlisted {
		u.gap = min(u.gap, h.First)
		if x.unlistedOf(producer) == nil { // so that later holes only cost as much as there are open transactions
			delete(x.unlisted, producer)
		}
	}
}

// add gives the next batch to the Consumer, after it has corrected the start of a transaction that the batch aborts.
func (x *indexComparison) add(b *recordbatch.Batch) {
	isCompared := x.partition != nil && !b.IsLegacy() && b.IsTransactional() && b.Count > 0
	if isCompared && b.IsControl() {
		x.addMarker(b)
	}
	x.consumer.Add(b)
	if isCompared && !b.IsControl() && b.LastOffset() >= x.pass.job.LogStart {
		x.addRecords(b)
	}
}

func (x *indexComparison) addRecords(b *recordbatch.Batch) {
	// A consumer skips a batch if an entry begins no later than its last offset (CompletedFetch.consumeAbortedTransactionsUpTo).
	if abort, exists := x.pass.loadWitnesses().nextAbort(b.ProducerID, b.LastOffset()); exists && abort.FirstOffset <= b.LastOffset() {
		return
	}
	u := x.unlistedOf(b.ProducerID)
	if u == nil {
		t, _ := x.consumer.OpenOf(b.ProducerID)
		u = &unlistedRecords{transaction: t.First}
		u.ProducerID = b.ProducerID
		u.Offsets.First = b.BaseOffset()
		x.unlisted[b.ProducerID] = u
	}
	u.Offsets.Last = b.LastOffset()
	u.Records += int64(b.Count)
	u.gap = noBound
}

// unlistedOf returns the unlisted records of a producer's open transaction, or nil. Those of a transaction that the replay
// has ended without a marker are forgotten, because it doesn't hide them.
func (x *indexComparison) unlistedOf(producer int64) *unlistedRecords {
	u := x.unlisted[producer]
	if t, isOpen := x.consumer.OpenOf(producer); u != nil && isOpen && t.First == u.transaction {
		return u
	}
	return nil
}

func (x *indexComparison) addMarker(b *recordbatch.Batch) {
	marker := b.BaseOffset()
	x.consumer.AdvanceTo(marker) // a snapshot at this offset may end the transaction before the marker
	u := x.unlistedOf(b.ProducerID)
	delete(x.unlisted, b.ProducerID)
	if u == nil {
		return
	}
	if kind, ok := isolation.ControlType(&x.decoder, b); !ok || kind != recordbatch.ControlAbort {
		return
	}
	abort, exists := x.pass.loadWitnesses().nextAbort(b.ProducerID, marker-1)
	hasEntry := exists && abort.LastOffset == marker
	if !hasEntry && !expectsEntry(x.partition, marker) {
		return
	}
	u.MarkerMayBeLost = hasEntry && u.gap < abort.FirstOffset
	if u.MarkerMayBeLost {
		x.consumer.LoseBefore(b.ProducerID, u.Offsets.Last+1, u.Records)
	}
	x.consumer.Contradictions = append(x.consumer.Contradictions, u.Contradiction)
}

// expectsEntry reports whether the .txnindex of a segment should list the abort at an offset. That isn't so if the log was
// copied without its indexes, or if the broker may still add the entry: while it runs, or in the recovery after a crash.
func expectsEntry(p *logdir.Partition, marker int64) bool {
	after := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset > marker })
	if after == 0 || len(p.Swapped()) > 0 { // a .swap file has indexes of its own
		return false
	}
	s := &p.Segments[after-1]
	next := p.NextBaseOffset(s.BaseOffset)
	known := situation.Of(p)
	isUnfinished := known.Running() && next < 0 || known.Recovers(next)
	return len(s.Indexes()) > 0 && !isUnfinished
}
