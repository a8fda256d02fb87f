package intact

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/heal"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// Entry is a usable batch that a Reader has found, with its location and what surrounds it.
type Entry struct {
	offsets.Span // First and Last, the offsets of the batch
	Batch        recordbatch.Batch
	Records      int64

	// Log is the file that the batch was read from. Rest has its remaining bytes, if the file system stored the batch
	// in two pieces.
	Log                      *Log
	FromPosition, ToPosition int64
	Rest                     *Range

	// Room is the range of offsets between the previous and the next batch, excluding theirs. If there are no gaps,
	// it equals Span.
	Room offsets.Span
	// AfterLoss means that damaged or misplaced bytes were skipped just before the batch, or at the
	// end of the previous file.
	AfterLoss bool
	// Moved means that the batch was stored after batches with higher offsets.
	Moved  bool
	Healed *Healed // nil: unchanged
	Island *Island // the series of intact batches to which it belongs

	// damagedBases is the range of the base offsets of the damaged batches that were skipped just before this one. It
	// is nil unless all skipped bytes could be divided into complete batches.
	damagedBases *offsets.Span
	// afterZeros means that zeroed bytes reach up to the batch, and maybe into its base offset.
	afterZeros bool
	unwrapped  bool    // it is a wrapper whose messages could be decoded
	damage     []*Left // the damage that was repaired, to be reported if the batch isn't kept
	logIndex   int     // of Log in the reader's logs
	reader     *Reader
	chunk      *heldChunk
}

// Made returns an entry for a v2 batch that kafsck has created in memory.
func Made(data []byte) *Entry {
	e := &Entry{Log: new(Log)}
	e.setData(data, 0)
	e.First, e.Last, e.Records = e.Batch.BaseOffset(), e.Batch.LastOffset(), int64(e.Batch.Count)
	return e
}

// Reader returns the reader from which the entry comes; nil for an entry from Made.
func (e *Entry) Reader() *Reader { return e.reader }

// OffsetUnconfirmed reports whether there is a gap in the offsets on both sides of the batch, so that neither
// neighbor confirms its base offset.
func (e *Entry) OffsetUnconfirmed() bool { return e.First != e.Room.First && e.Last != e.Room.Last }

// AfterGap reports whether the file skips offsets before the batch, without any damage. That is only
// known if the file is named like a segment, and so has a base offset.
func (e *Entry) AfterGap() bool { return e.First > e.Room.First && !e.AfterLoss && e.Log.Named }

// MayHide reports whether a batch with this base offset may have been in the bytes skipped before
// e.
func (e *Entry) MayHide(offset int64) bool {
	if !e.AfterLoss {
		return false
	}
	return e.damagedBases == nil || e.damagedBases.Has(offset)
}

// Compacted reports whether the log cleaner has rewritten the batch. Unlike [logcheck.Compacted], it also recognises a
// compressed v0 or v1 message that lacks records.
func (e *Entry) Compacted() bool {
	if e.Batch.IsLegacy() {
		return e.Records < e.Count()
	}
	return logcheck.Compacted(&e.Batch)
}

// Agrees reports whether two batches are equal, or may be the same batch after each copy was compacted separately.
// cleanedTo is the offset below which the logs may be compacted.
func (e *Entry) Agrees(other *Entry, cleanedTo int64) bool {
	same := e.Span == other.Span && e.Batch.ProducerID == other.Batch.ProducerID
	// A batch can show traces of the cleaner even above cleanedTo, because the cleaner writes its checkpoint last.
	mayBeCompacted := e.First < cleanedTo || logcheck.Compacted(&e.Batch) || logcheck.Compacted(&other.Batch)
	if mayBeCompacted {
		return same || e.Batch.IsLegacy() // compaction changes the offset range of a compressed v0 or v1 message
	}
	return same && e.Batch.CRC == other.Batch.CRC
}

// SubstitutesLostData reports whether an earlier repair wrote the batch as a substitute for lost data. Any real batch at
// these offsets takes precedence.
func (e *Entry) SubstitutesLostData() bool { return logcheck.SubstitutesLostData(&e.Batch) }

// Reliability says how far a batch's content can be trusted. Lower values are more reliable.
type Reliability int

// The levels of reliability.
const (
	Untouched Reliability = iota
	Restored              // corrected, and its checksum proves that
	Rescued               // rebuilt from some records of a damaged batch
	Unproved              // it is unknown which record is damaged, so the batch is never written to a segment
)

// Reliability returns how reliable the batch is.
func (e *Entry) Reliability() Reliability {
	switch {
	case e.Healed == nil:
		return Untouched
	case e.Healed.How == heal.Unproved:
		return Unproved
	case e.Healed.How == heal.Records:
		return Rescued
	}
	return Restored
}

// Proved reports whether the records match a checksum that a broker wrote, and the batch can't be just the
// payload of a damaged record (see Island.Alone).
func (e *Entry) Proved() bool { return e.Reliability() < Rescued && !e.Island.Alone() }

// Island is a series of intact batches between two unrecognisable ranges of a file.
type Island struct {
	bytes                     int64
	damageBefore, damageAfter bool // whether such a range precedes it, and whether one follows it
}

// maxPayload is the largest record, in bytes, that may contain batches.
const maxPayload = 16 << 20

// Alone reports whether the island is surrounded by damage, and small enough to be the value of a
// damaged record. Its batches may then be payload that only looks like batches.
func (i *Island) Alone() bool {
	surrounded := i != nil && i.damageBefore && i.damageAfter
	return surrounded && i.bytes < maxPayload
}

// Release frees the batch and its memory; e may be nil.
func (e *Entry) Release() {
	if e != nil && e.chunk != nil {
		e.chunk.release(e.reader.open)
		e.chunk = nil
		e.reader.spare = append(e.reader.spare, e)
	}
}

// LeaveOut reports the batch to the reader's caller as left out, and releases it. reason is a code such as "duplicate".
func (e *Entry) LeaveOut(reason, message string) {
	e.reader.left(e.Left(reason, message))
	e.Release()
}

// GiveWay is used when replicas are merged, and another replica supplies the offsets of e with the batch to. If e is
// damaged on disk (even if it was healed), and to is nil or more reliable, GiveWay reports the damaged bytes as left
// out, releases e and returns true. Otherwise it does nothing.
func (e *Entry) GiveWay(to *Entry) bool {
	if to != nil && e.Reliability() <= to.Reliability() {
		return false
	}
	if e.damage == nil && e.Reliability() != Unproved {
		return false
	}
	for _, l := range e.damage {
		e.reader.left(l)
	}
	e.Release()
	return true
}

// Left describes the batch as one that is left out.
func (e *Entry) Left(reason, message string) *Left {
	return &Left{
		File: e.Log.Path, Position: e.FromPosition, EndPosition: e.ToPosition,
		FirstOffset: jsonvalue.Offset(e.First), LastOffset: jsonvalue.Offset(e.Last), Batches: 1, Records: e.Records,
		Reason: reason, Message: message,
	}
}

// readOffsets sets First, Last and Records. It decodes a wrapper, whose header has only its last offset.
func (e *Entry) readOffsets(decoder *recordbatch.Decoder) {
	var content logcheck.Content
	if logcheck.IsWrapper(&e.Batch) {
		content, e.unwrapped = logcheck.Unwrap(decoder, &e.Batch)
	}
	if !e.unwrapped {
		content.First, content.Last, content.Records = decoder.Span(&e.Batch)
	}
	e.First = content.First
	e.Last = content.Last
	e.Records = content.Records
}

// Rewrite gives a batch another offset and leader epoch in its header. In the formats v0 and v1, that is the last
// offset, and there is no epoch.
func (e *Entry) Rewrite(offset int64, epoch int32) error {
	if err := e.Batch.Load(); err != nil {
		return err
	}
	e.setData(recordbatch.WithOffset(e.Batch.Data, offset, epoch), e.Batch.Position)
	if logcheck.IsWrapper(&e.Batch) {
		e.readOffsets(new(recordbatch.Decoder))
		return nil
	}
	e.Last += offset - e.First
	e.First = offset
	return nil
}

// ReplaceUnsafePlaceholder prepares the batch for writing into the partition directory with this name. It only
// changes an empty placeholder in __transaction_state, which it replaces with one that has a record. Before
// Kafka 4, the transaction coordinator hangs at an empty batch at the end of a segment.
func (e *Entry) ReplaceUnsafePlaceholder(directory string) {
	if evidence.IsUnsafePlaceholder(directory, &e.Batch) {
		e.setData(evidence.Placeholder(directory, e.First, e.Batch.PartitionLeaderEpoch, e.Batch.MaxTimestamp), e.Batch.Position)
		e.Records = int64(e.Batch.Count)
	}
}

// setData replaces the bytes of the batch. The stored checksum becomes the computed
// one, so that decoding doesn't stop at a wrong one.
func (e *Entry) setData(data []byte, position int64) {
	recordbatch.ParseHeader(&e.Batch, data, position)
	e.Batch.Data, e.Batch.ComputedCRC, e.Batch.Checked = data, e.Batch.CRC, true
}

// heldChunk releases a chunk when its last batch is no longer needed.
type heldChunk struct {
	chunk *recordbatch.Chunk
	users int
	log   *logdir.File // stays open until then if the chunk has a large batch, which is read from there; otherwise nil
}

func (h *heldChunk) release(open openLogs) {
	h.users--
	if h.users == 0 {
		h.chunk.Release()
		open.release(h.log)
	}
}
