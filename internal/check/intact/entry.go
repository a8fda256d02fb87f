package intact

import (
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/check/heal"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
	"github.com/kafsck/kafsck/recordbatch"
)

// Entry is a batch that counts, with its place in the log.
type Entry struct {
	offsets.Span
	Batch   recordbatch.Batch
	Records int64

	// From and To are the positions of its source bytes in Log. Rest has the bytes that
	// follow, if the file system stored the batch in two pieces.
	Log      *Log
	From, To int64
	Rest     *Range

	// Room is the offsets between its neighbors.
	Room offsets.Span
	// AfterLoss means that something was left out before it in the file, or at the end of
	// the previous file.
	AfterLoss bool
	// Moved means that it was after later batches in the file.
	Moved  bool
	Healed *Healed // nil: unchanged
	Island *Island

	// framed, if all that was left out before it is whole batches, is the range of their
	// base offsets.
	framed *offsets.Span
	// afterZeros means that zeroed bytes reach up to it, and maybe into its base offset.
	afterZeros bool
	damage     []*Left // the damage that was repaired, to be reported if the batch isn't kept
	number     int     // of Log among those of the reader
	reader     *Reader
	chunk      *heldChunk
}

// Made returns an entry for a v2 batch that is in no file.
func Made(data []byte) *Entry {
	e := &Entry{Log: new(Log)}
	e.setData(data, 0)
	e.First, e.Last, e.Records = e.Batch.BaseOffset(), e.Batch.LastOffset(), int64(e.Batch.Count)
	return e
}

// Reader returns the reader from which the entry comes; nil if it was made.
func (e *Entry) Reader() *Reader { return e.reader }

// Loose reports whether neither neighbor confirms the offset of the batch.
func (e *Entry) Loose() bool { return e.First != e.Room.First && e.Last != e.Room.Last }

// AfterGap reports whether the file skips offsets before the batch, without any damage.
func (e *Entry) AfterGap() bool { return e.First > e.Room.First && !e.AfterLoss && e.Log.Named }

// MayHide reports whether what was left out before the batch may have been a batch that
// begins at an offset.
func (e *Entry) MayHide(offset int64) bool {
	if !e.AfterLoss {
		return false
	}
	return e.framed == nil || e.framed.Has(offset)
}

// Rewritten reports whether a batch shows traces of the cleaner: it has fewer records than
// offsets, or a delete horizon.
func Rewritten(b *recordbatch.Batch) bool {
	if b.IsLegacy() {
		return false
	}
	_, hasHorizon := b.DeleteHorizonMs()
	return hasHorizon || b.Count <= b.LastOffsetDelta
}

// MarkerSize is the size of a batch with an end marker.
const MarkerSize = 78

// StandsIn reports whether kafsck wrote the batch in place of lost ones: a filler that
// closes a loss, or a marker. A broker gives a marker's record the base timestamp of its
// batch; kafsck's is a millisecond later. With LogAppendTime, a broker's may look like that too.
// Any real batch at these offsets is better.
func (e *Entry) StandsIn() bool { return StandsIn(&e.Batch) }

// StandsIn is Entry.StandsIn for a batch.
func StandsIn(b *recordbatch.Batch) bool {
	if b.IsControl() {
		stampedOnAppend := b.TimestampType() == recordbatch.LogAppendTime
		return b.Size == MarkerSize && b.BaseTimestamp == b.MaxTimestamp-1 && !stampedOnAppend
	}
	return evidence.IsFiller(b)
}

// Reliability says how reliable a batch is.
type Reliability int

// The degrees of doubt, the most reliable first.
const (
	Untouched Reliability = iota
	Restored              // corrected, and its checksum proves that
	Rescued               // rebuilt from some records of a damaged batch
	Unproved              // damaged, and nobody knows in which record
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

// Proved reports whether a checksum that a broker wrote proves the records.
func (e *Entry) Proved() bool { return e.Reliability() < Rescued && !e.Island.Alone() }

// Island is the batches between two damaged places of a file whose content is unknown.
type Island struct {
	bytes       int64
	after, ends bool // there is such a place before it, and after it
}

// maxPayload is the largest record, in bytes, that may contain batches.
const maxPayload = 16 << 20

// Alone reports whether the batches may be part of a record: intact batches in
// the value of a record look the same, and everything around them is damaged.
func (i *Island) Alone() bool {
	surrounded := i != nil && i.after && i.ends
	return surrounded && i.bytes < maxPayload
}

// Release frees the batch and its memory; e may be nil.
func (e *Entry) Release() {
	if e != nil && e.chunk != nil {
		e.chunk.release(e.reader.open)
		e.chunk, e.reader.spare = nil, append(e.reader.spare, e)
	}
}

// Leave reports to its reader's OnLeft that the batch isn't kept, and releases it.
func (e *Entry) Leave(reason, message string) {
	e.reader.left(e.Left(reason, message))
	e.Release()
}

// GiveWay drops a batch that was repaired, or is damaged, and reports its damage. It returns
// false for other batches, and if the one that takes its place, which may be nil, is no better.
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
		File: e.Log.Path, Position: e.From, EndPosition: e.To,
		FirstOffset: jsonvalue.Offset(e.First), LastOffset: jsonvalue.Offset(e.Last), Batches: 1, Records: e.Records,
		Reason: reason, Message: message,
	}
}

// Rewrite gives a v2 batch another base offset and leader epoch.
func (e *Entry) Rewrite(offset int64, epoch int32) error {
	if err := e.Batch.Load(); err != nil {
		return err
	}
	e.setData(recordbatch.WithOffset(e.Batch.Data, offset, epoch), e.Batch.Position)
	e.Last += offset - e.First
	e.First = offset
	return nil
}

// ReplaceUnsafeFiller makes the batch fit to be written into a partition directory with this
// name. It changes only the fillers that would hang the transaction coordinator.
func (e *Entry) ReplaceUnsafeFiller(directory string) {
	if evidence.IsUnsafeFiller(directory, &e.Batch) {
		e.setData(evidence.Filler(directory, e.First, e.Batch.PartitionLeaderEpoch), e.Batch.Position)
		e.Records = int64(e.Batch.Count)
	}
}

// setData replaces the bytes of the batch. The stored checksum becomes the computed
// one, so that decoding doesn't stop at a wrong one.
func (e *Entry) setData(data []byte, position int64) {
	recordbatch.ParseHeader(&e.Batch, data, position)
	e.Batch.Data, e.Batch.ComputedCRC, e.Batch.Checked = data, e.Batch.CRC, true
}

// heldChunk releases a chunk when its last batch is no longer needed. Until
// then its log stays open, because large batches are read from there.
type heldChunk struct {
	chunk *recordbatch.Chunk
	users int
	log   *logdir.File
}

func (h *heldChunk) release(open openLogs) {
	if h.users--; h.users == 0 {
		h.chunk.Release()
		open.release(h.log)
	}
}
