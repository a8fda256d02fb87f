package facts

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file reads the latest transactions of a log. That must not become another pass over all logs, so a search begins
// with a short tail, and only takes a longer one while it lacks something.

const (
	bytesOfFirstTail    = 64 << 10
	tailGrowth          = 8
	mostBytesOfOneTail  = 256 << 20
	mostBytesOfAllTails = 1 << 30
	// A search gives up earlier in a log in which it has met no transaction.
	mostPlainBytesOfOneTail  = 4 << 20
	mostPlainBytesOfAllTails = 256 << 20
	mostPartsOfAllTails      = 1 << 19 // limits the memory
)

// transactionPart is what one replica has of a transaction. If a marker is missing, it includes the batches of the producer's next
// transaction too. That takes a restart of the broker, so a part is divided wherever its producer epoch or its leader epoch changes.
// Only the last *run* of batches can be matched with other logs, because the next marker is the one that was meant for it:
//
//	producer epoch    23 23  25 25  COMMIT with epoch 26
//	                         ^^^^^ the last run
type transactionPart struct {
	replica     *Replica
	producerID  int64
	firstOffset int64
	// spansEpochs and spansRestart mean that earlier runs have another producer epoch, or another leader epoch.
	spansEpochs, spansRestart bool

	// continuesSequence means that the producer has written to the partition before, in the same epoch.
	continuesSequence bool

	// These describe the last run. firstTime and lastTime are the timestamps of its first and last batch.
	runOffset           int64
	epoch               int16
	leaderEpoch         int32
	firstTime, lastTime int64

	committed    bool
	markerEpoch  int16
	markerOffset int64
	markerTime   int64
}

// logTail is what the last batches of a replica show about transactions. Its maps are by producer id.
type logTail struct {
	replica *Replica
	open    map[int64]*transactionPart
	ended   []*transactionPart // those that the search keeps
	// markers and commits have the time of the last marker, and of the last commit marker that a broker wrote.
	markers, commits map[int64]int64
	// markerOffsets has the offset of the last marker.
	markerOffsets map[int64]int64
	// firstMarker and lastMarker are the times of the first and the last marker that a broker wrote, or 0.
	firstMarker, lastMarker int64
	// firstTime and lastTime are the timestamps of the first and the last batch that a broker wrote.
	firstTime, lastTime int64
	lastEpoch           int32
	isTransactional     bool
	// gaplessFrom is the offset after the last gap, or 0 if the tail is the partition's whole history.
	gaplessFrom int64
	// isTooShort means that a size limit has ended the search.
	isTooShort bool
}

// tailSearch says what to read of each of so many logs.
type tailSearch struct {
	logs     int
	suffices func(*logTail) bool
	keeps    func(*transactionPart) bool // nil keeps no ended part
	// needsAllOpen lifts the size limits until the tail has every open transaction.
	needsAllOpen bool
	// endsBeforeDamage takes a damaged end for lost, as a repair does, which asks about the transactions that are open before it.
	endsBeforeDamage bool
}

func (search tailSearch) read(ctx context.Context, r *Replica) *logTail {
	limit := int64(min(mostBytesOfOneTail, mostBytesOfAllTails/search.logs))
	plainLimit := int64(min(mostPlainBytesOfOneTail, mostPlainBytesOfAllTails/search.logs))
	for size := int64(bytesOfFirstTail); ; size = min(limit, size*tailGrowth) {
		from := r.offsetOfTail(size)
		tail := search.readFrom(ctx, r, from)
		looksPlain := !tail.isTransactional && !r.HasOpenTransaction() && size*tailGrowth > plainLimit
		if from <= r.State.StartOffset || looksPlain || search.suffices(tail) {
			return tail
		}
		if size >= limit && search.needsAllOpen && !tail.hasAllOpen() {
			limit *= tailGrowth
		} else if size >= limit {
			tail.isTooShort = true
			return tail
		}
	}
}

// offsetOfTail estimates where the last so many bytes of the log begin. It goes by the newest segments, because
// compaction leaves far fewer bytes per offset in the older ones.
func (r *Replica) offsetOfTail(size int64) int64 {
	end := r.State.EndOffset
	for _, segment := range slices.Backward(r.Partition.Segments) {
		used := r.State.SegmentEnds[segment.BaseOffset].Position
		if used > size {
			return end - 1 - int64(float64(size)/float64(used)*float64(end-segment.BaseOffset))
		}
		size -= used
		end = min(end, segment.BaseOffset)
	}
	return r.State.StartOffset
}

func (search tailSearch) readFrom(ctx context.Context, r *Replica, from int64) *logTail {
	tail := &logTail{
		replica:       r,
		open:          map[int64]*transactionPart{},
		markers:       map[int64]int64{},
		commits:       map[int64]int64{},
		markerOffsets: map[int64]int64{},
		lastEpoch:     r.lastEpoch(),
	}
	var decoder recordbatch.Decoder
	var nextOffset int64
	isAfterDamage := false
	_ = r.Partition.View(ctx, func(v *logdir.View) error { // the check of the files has reported any error
		for b, err := range v.Batches(logdir.ScanOptions{From: from}) {
			if err != nil {
				isAfterDamage = true
				continue
			}
			if isAfterDamage {
				tail.forgetProducers()
				isAfterDamage = false
			}
			if b.BaseOffset() != nextOffset {
				tail.gaplessFrom = b.BaseOffset()
			}
			nextOffset = b.LastOffset() + 1
			if part := tail.add(b, &decoder); part != nil && search.keeps != nil && search.keeps(part) {
				surplus := max(0, len(tail.ended)-mostPartsOfAllTails/search.logs)
				tail.ended = append(tail.ended[surplus:], part)
			}
		}
		return nil
	})
	givesUpEnd := search.endsBeforeDamage && r.logNeedsRepair() && r.trailingDamage() != nil
	if nextOffset != r.State.EndOffset && !r.LostEnd && !givesUpEnd {
		tail.forgetProducers()
	}
	return tail
}

// forgetProducers follows bytes that can't be read, because any marker may be among them.
func (tail *logTail) forgetProducers() {
	clear(tail.open)
	clear(tail.markers)
}

// add returns the part that a batch ends, or nil.
func (tail *logTail) add(b *recordbatch.Batch, decoder *recordbatch.Decoder) *transactionPart {
	tail.lastEpoch = max(tail.lastEpoch, b.PartitionLeaderEpoch) // the checkpoint of the epochs may be behind
	// If the log begins with a marker from a repair, that has the time of the last batch which was purged before it.
	datesPurgedBatch := b.IsControl() && tail.firstTime == 0
	if !logcheck.SubstitutesLostData(b) || datesPurgedBatch {
		tail.firstTime = cmp.Or(tail.firstTime, b.MaxTimestamp)
		tail.lastTime = b.MaxTimestamp
	}
	if !b.IsTransactional() {
		return nil
	}
	tail.isTransactional = true
	switch part := tail.open[b.ProducerID]; {
	case b.IsControl():
		return tail.addMarker(b, decoder)
	case part != nil:
		part.extendTo(b)
	case b.Count > 0: // the log cleaner only empties the batches of a finished transaction
		part = &transactionPart{replica: tail.replica, producerID: b.ProducerID, firstOffset: b.BaseOffset(), continuesSequence: b.BaseSequence > 0}
		part.beginRun(b)
		tail.open[b.ProducerID] = part
	}
	return nil
}

func (part *transactionPart) beginRun(first *recordbatch.Batch) {
	part.runOffset = first.BaseOffset()
	part.epoch = first.ProducerEpoch
	part.leaderEpoch = first.PartitionLeaderEpoch
	part.firstTime = first.MaxTimestamp
	part.lastTime = first.MaxTimestamp
}

func (part *transactionPart) extendTo(last *recordbatch.Batch) {
	changesEpoch, followsRestart := last.ProducerEpoch != part.epoch, last.PartitionLeaderEpoch != part.leaderEpoch
	if changesEpoch || followsRestart {
		part.beginRun(last)
	}
	part.spansEpochs = part.spansEpochs || changesEpoch
	part.spansRestart = part.spansRestart || followsRestart
	part.lastTime = last.MaxTimestamp
}

func (tail *logTail) addMarker(marker *recordbatch.Batch, decoder *recordbatch.Decoder) *transactionPart {
	kind, known := isolation.ControlType(decoder, marker)
	committed := known && kind == recordbatch.ControlCommit
	tail.markers[marker.ProducerID] = txnstate.UnknownTime
	tail.markerOffsets[marker.ProducerID] = marker.BaseOffset()
	// A repair dates its markers by the producer's clock.
	if !logcheck.SubstitutesLostData(marker) {
		tail.markers[marker.ProducerID] = marker.MaxTimestamp
		tail.firstMarker = cmp.Or(tail.firstMarker, marker.MaxTimestamp)
		tail.lastMarker = marker.MaxTimestamp
		if committed {
			tail.commits[marker.ProducerID] = marker.MaxTimestamp
		}
	}
	part := tail.open[marker.ProducerID]
	if part != nil {
		delete(tail.open, marker.ProducerID)
		part.committed = committed
		part.markerEpoch = marker.ProducerEpoch
		part.markerOffset = marker.BaseOffset()
		part.markerTime = marker.MaxTimestamp
	}
	return part
}

// previousMarker returns txnstate.Open.PreviousMarker for an open part. If that is its producer's first one here, but continues a
// sequence, the topic was created again.
func (tail *logTail) previousMarker(open *transactionPart) int64 {
	written, found := tail.markers[open.producerID]
	if !found && (tail.gaplessFrom > 0 || open.continuesSequence) {
		return txnstate.UnknownTime
	}
	return written
}

// markerMayBeGone returns txnstate.Open.MarkerMayBeGone for a producer.
func (tail *logTail) markerMayBeGone(producerID int64) bool {
	offset, found := tail.markerOffsets[producerID]
	return !found || offset < tail.gaplessFrom
}

// reachesBack returns a tailSearch.suffices for the transactions since a time.
func reachesBack(timestamp int64) func(*logTail) bool {
	return func(tail *logTail) bool { return max(tail.firstTime, tail.firstMarker) < timestamp }
}
