package salvage

import (
	"maps"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file finds the transactions whose commit or abort marker may be lost. It is given the batches and
// the lost ranges of a log in offset order, and notes each transaction that is open at such a range. Their
// outcomes are decided later.
//
// For example, a producer writes transactional batches at offsets 10 and 30, and a commit marker at 40, and the
// offsets 15 to 20 are lost. That may be one committed transaction. But the hole may also have had an abort marker
// for offset 10. So the batches before the hole form a "stretch", whose outcome is decided separately.

// stretch is a series of batches of one transaction, with holes (lost offset ranges) between it and the producer's next
// batch. The transaction's marker may have been in one of the holes. If so, a replacement is built from last and
// coordinatorEpoch.
type stretch struct {
	Transaction                        // the producer, the offsets and the number of records of these batches
	last             recordbatch.Batch // the header of its last batch
	coordinatorEpoch int32             // of the producer's marker before it
	isRemote         bool              // its batches come before the local log
	holes            []hole
	holesBefore      int           // the number of earlier holes in the log
	nextBatchOffset  int64         // of the same producer
	appended         offsets.Spans // see Sources.Appended
	// spansHoles means that the producer's sequence numbers account for every offset of the holes. The
	// holes then had only this producer's records, and no marker.
	spansHoles bool
	// abortsKnown means that the .txnindex files would list an abort of it in the holes. If they don't, the
	// transaction was either committed there or continues afterwards.
	abortsKnown bool

	// knownOutcome is the outcome that the coordinator's log or the log cleaner shows, or "".
	knownOutcome Outcome
	// epochContinues means that the producer's next batch belongs to the same transaction, if the producer uses
	// transaction version 2. All data batches of a transaction then have one epoch, and its marker has the next.
	epochContinues bool
	reservedOffset *int64 // an offset in the holes that is kept for the replacement marker, or nil
}

// interrupted is what looks like one transaction in a log with holes.
type interrupted struct {
	stretches    []stretch
	outcome      Outcome // of its marker; "" if it has none
	markerOffset int64
	isPurged     bool // only a producer snapshot shows it

	current   stretch // the batches since the last hole
	holesSeen int     // how many of the log's holes come before the transaction's last batch
}

// interruptions collects the transactions of a log that are open at a hole.
type interruptions struct {
	found             []*interrupted
	holes             []hole
	open              map[int64]*interrupted // by producer
	coordinatorEpochs map[int64]int32        // from each producer's last marker with a coordinator epoch above 0
	decoder           recordbatch.Decoder
	appended          offsets.Spans // see Sources.Appended
	copiedMarkers     []Marker      // those in unchosen logs
}

func newInterruptions(earlier Earlier) *interruptions {
	n := &interruptions{open: map[int64]*interrupted{}, coordinatorEpochs: map[int64]int32{}}
	for _, p := range earlier.Producers {
		if p.CoordinatorEpoch > 0 {
			n.coordinatorEpochs[p.ProducerID] = p.CoordinatorEpoch
		}
		if p.InTransaction() && p.HasBatch() {
			n.open[p.ProducerID] = &interrupted{current: remoteStretch(&p)}
		}
	}
	return n
}

// addPurged adds open transactions whose batches were all deleted. Such a transaction only needs a marker if the log has no
// later batch of its producer, because otherwise it ends together with that one.
func (n *interruptions) addPurged(producers []statefile.ProducerEntry) {
	for _, p := range producers {
		n.open[p.ProducerID] = &interrupted{current: remoteStretch(&p), isPurged: true}
	}
}

// remoteStretch returns the part of a producer's open transaction that comes before the log. A snapshot only has the last
// batch of it, so the records of the other batches aren't counted.
func remoteStretch(p *statefile.ProducerEntry) stretch {
	return stretch{
		ProducerID: p.ProducerID, FirstOffset: p.CurrentTxnFirstOffset, LastOffset: p.LastOffset, Records: int64(p.OffsetDelta) + 1,
		last: recordbatch.Batch{
			Magic: 2, ProducerEpoch: p.ProducerEpoch, BaseSequence: p.FirstSequence, LastOffsetDelta: p.OffsetDelta, MaxTimestamp: p.LastTimestamp,
		},
		coordinatorEpoch: max(p.CoordinatorEpoch, 0),
		isRemote:         true,
	}
}

// hole notes a lost range, if any transaction is open there.
func (n *interruptions) hole(h hole) {
	if len(n.open) > 0 {
		n.holes = append(n.holes, h)
	}
}

// add handles the next batch of the log. A transaction that ends without having met a hole is forgotten.
func (n *interruptions) add(entry *intact.Entry) {
	b := &entry.Batch
	if !b.IsTransactional() || entry.Records == 0 {
		return
	}
	t := n.open[b.ProducerID]
	if t != nil && t.isPurged {
		delete(n.open, b.ProducerID)
		t = nil
	}
	if !b.IsControl() {
		if t == nil {
			t = &interrupted{holesSeen: len(n.holes)}
			n.open[b.ProducerID] = t
		}
		t.add(entry, n.holes)
		t.current.coordinatorEpoch = n.coordinatorEpochs[b.ProducerID]
		return
	}
	outcome, coordinatorEpoch, isMarker := endMarker(b, &n.decoder)
	if isMarker && coordinatorEpoch > 0 {
		n.coordinatorEpochs[b.ProducerID] = coordinatorEpoch
	}
	if isMarker && t != nil {
		delete(n.open, b.ProducerID)
		t.outcome = outcome
		t.markerOffset = entry.First
		if s := t.endStretch(n.holes, entry.First); s != nil {
			s.epochContinues = b.ProducerEpoch == s.last.ProducerEpoch+1
		}
		if t.stretches != nil {
			n.found = append(n.found, t)
		}
	}
}

// end returns the interrupted transactions. The offsets after the last batch count as one more hole, because the marker of an
// open transaction may be lost there.
func (n *interruptions) end(tail hole) []*interrupted {
	n.hole(tail)
	for _, producer := range slices.Sorted(maps.Keys(n.open)) {
		n.open[producer].endStretch(n.holes, math.MaxInt64)
		for i := range n.open[producer].stretches {
			n.open[producer].stretches[i].appended = n.appended
		}
		n.found = append(n.found, n.open[producer])
	}
	return n.found
}

// endStretch ends and returns the current stretch if there were holes after its last batch. Otherwise it
// returns nil. holes are all holes so far, and next is the offset of the producer's next batch.
func (t *interrupted) endStretch(holes []hole, next int64) *stretch {
	if t.holesSeen == len(holes) {
		return nil
	}
	t.current.holes = holes[t.holesSeen:]
	t.current.holesBefore = t.holesSeen
	t.current.nextBatchOffset = next
	t.stretches = append(t.stretches, t.current)
	t.current = stretch{}
	t.holesSeen = len(holes)
	return &t.stretches[len(t.stretches)-1]
}

// add adds a data batch to the transaction. If there were holes since its previous batch, this one begins a new
// stretch.
func (t *interrupted) add(entry *intact.Entry, holes []hole) {
	b := &entry.Batch
	if s := t.endStretch(holes, entry.First); s != nil {
		lostOffsets := int64(0)
		for _, h := range s.holes {
			lostOffsets += h.Last - h.First + 1
		}
		// Each record takes one offset and one sequence number, whereas a marker takes only an offset. If the
		// sequence jumps from 4 to 11 across 6 lost offsets, all 6 were this producer's records.
		skippedSequences := int64(b.BaseSequence) - int64(s.last.LastSequence()) - 1
		s.epochContinues = s.last.ProducerEpoch == b.ProducerEpoch
		s.spansHoles = s.epochContinues && skippedSequences == lostOffsets
	}
	s := &t.current
	if s.Records == 0 || s.isRemote { // if possible, name a transaction by a batch that the operator can look at
		*s = stretch{ProducerID: b.ProducerID, FirstOffset: entry.First}
	}
	s.LastOffset = entry.Last
	s.Records += entry.Records
	s.last = *b
	s.last.Data = nil
}
