package sanity

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// The checks of offsets, epochs, producers and indexes work on a summary of each batch. This file builds it from the
// header and from the result of decoding the records. set leaves aborted, newLeader and suspectOffsets empty: the later
// checks fill them in, because they depend on other batches.

// batchSummary is what the checks across batches keep of an intact batch: its header without its data.
type batchSummary struct {
	position, end    int64
	base, last       int64             // offsets; for a wrapper, base is its first message's offset if it was decoded, otherwise last
	reached          int64             // the last offset of the batches that are in place, up to this one
	slack            int64             // how much lower its offsets may really be, if it is misplaced
	verdict          *logcheck.Verdict // nil if its offsets are in order
	maxTimestamp     int64
	producerID       int64
	epoch            int32 // partition leader epoch
	baseSequence     int32
	lastSequence     int32
	offsetDelta      int32
	count            int32
	coordinator      int32 // coordinator epoch of an end-of-transaction marker
	marker           recordbatch.ControlType
	aborted          *indexcheck.Abort // for an abort marker, what the .txnindex must say about its transaction
	producerEpoch    int16
	magic            int8
	transactional    bool
	control          bool
	hasMarker        bool // the batch holds a marker, so marker and coordinator are valid
	newLeader        bool // its leader epoch is unknown, or differs from that of the previous batch
	placeholder      bool // kafsck repair wrote it at the end of lost offsets, so that they aren't reused
	compacted        bool // the log cleaner has rewritten it
	lacksRecords     bool // the log cleaner has removed records from it
	undecodedWrapper bool // a wrapper that was not decoded: its first offset is unknown
	unreliable       bool // its content is wrong, and its header may be too
	suspectOffsets   bool // the offsets contradict the surrounding batches
}

func (f *batchSummary) set(b *recordbatch.Batch, p *batchcheck.Result) {
	*f = batchSummary{} // a literal with all fields would be built in a temporary and then copied
	f.position, f.end = b.Position, b.EndPosition()
	f.base, f.last = b.Offset, b.LastOffset()
	f.maxTimestamp, f.producerID = b.MaxTimestamp, b.ProducerID
	f.epoch, f.baseSequence, f.lastSequence = b.PartitionLeaderEpoch, b.BaseSequence, b.LastSequence()
	f.offsetDelta, f.count = b.LastOffsetDelta, b.Count
	f.coordinator, f.marker, f.hasMarker = p.CoordinatorEpoch, p.Marker, p.HasMarker
	f.producerEpoch, f.magic = b.ProducerEpoch, b.Magic
	f.transactional, f.control = b.IsTransactional(), b.IsControl()
	f.unreliable = p.Unreliable()
	if b.IsLegacy() {
		// The header of a wrapper only has its last offset.
		if p.First >= 0 {
			f.base = p.First
		} else {
			f.undecodedWrapper = logcheck.IsWrapper(b)
		}
		return
	}
	f.placeholder = logcheck.IsPlaceholder(b)
	if logcheck.IsComplete(b) {
		return
	}
	f.compacted = logcheck.Compacted(b)
	f.lacksRecords = logcheck.LacksRecords(b)
	// This happens if the header's lastOffsetDelta is negative.
	if f.last < f.base {
		f.last = f.base
	}
}
