package lookup

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file scans a log as a broker does: it takes whatever bytes are at a position for a batch header. Each step moves
// forward, and the first invalid batch that is read in full ends the search, so a wrong position costs at most one pass.

type visitor = func(h *logsegment.Headers, batch *recordbatch.Batch) (more bool, err error)

// headersFrom returns a broker's walk over the open log.
func (b *brokerSearch) headersFrom(position int64) *logsegment.Headers {
	f := b.open
	h := logsegment.NewHeaders(f.log, f.size, position, f.size, f.segment.Log.Path, b.version)
	h.ReadSparingly()
	return h
}

// readHeaders calls visit for each batch from w.StartPosition on, until it returns false.
func (b *brokerSearch) readHeaders(w *Walk, visit visitor) error {
	w.EndPosition = w.StartPosition
	// A log that wasn't closed may end in preallocated space, which the broker doesn't count as part of it.
	endsAtBadHeader := b.useOf(w.Segment) != indexcheck.Trusted && w.Offset.State != IndexMisleads
	h := b.headersFrom(w.StartPosition)
	for b.ctx.Err() == nil {
		batch, thrown, err := h.Next()
		if thrown != nil && !endsAtBadHeader {
			return thrown
		}
		if batch == nil {
			return err
		}
		if more, err := visit(h, batch); err != nil || !more {
			return beyondLimits(h, err)
		}
	}
	return b.ctx.Err()
}

// beyondLimits replaces the error for a batch that is too large for kafsck to decode. Garbage usually has such a length.
func beyondLimits(h *logsegment.Headers, err error) error {
	if !errors.Is(err, logsegment.ErrBatchTooLarge) && !errors.Is(err, recordbatch.ErrDecompressLimit) {
		return err
	}
	if err := requireValid(h); err != nil {
		return err
	}
	return errUnpredictable
}

func requireValid(h *logsegment.Headers) error {
	valid, err := h.Verify()
	if err == nil && !valid {
		return errInvalidBatch
	}
	return err
}

// translateOffset sets w.FetchPosition to the batch with which a fetch of target begins, if the open segment has one.
func (b *brokerSearch) translateOffset(w *Walk, target int64) error {
	w.StartPosition = max(w.StartPosition, 0) // only a lookup by time throws at a negative position
	search := logsegment.OffsetSearch{Target: target, Decompressor: &b.decompressor}
	err := b.readHeaders(w, func(h *logsegment.Headers, batch *recordbatch.Batch) (bool, error) {
		more, err := search.Visit(h, batch)
		if search.Position == batch.Position { // the header after the result isn't counted
			w.countBatch(batch)
		}
		return more, err
	})
	if err == nil && search.Found {
		w.FetchPosition = search.Position
	}
	return err
}

// scanForOffset finds the batch that a fetch returns from the open segment, and checks it as a consumer does.
func (b *brokerSearch) scanForOffset(w *Walk, target int64) error {
	if err := b.translateOffset(w, target); err != nil || w.FetchPosition < 0 {
		return err
	}
	if found := b.intactAnswerAt(w.FetchPosition); found != nil {
		b.answer.find(found.BatchBaseOffset, found.BatchPosition)
		return nil
	}
	fetched := Walk{Segment: w.Segment, StartPosition: w.FetchPosition}
	return b.readHeaders(&fetched, func(h *logsegment.Headers, batch *recordbatch.Batch) (bool, error) {
		if batch.Magic < 0 || batch.Magic > 2 {
			return false, errInvalidBatch
		}
		if err := requireValid(h); err != nil {
			return false, err
		}
		base, err := h.BaseOffset(&b.decompressor)
		b.answer.find(base, batch.Position)
		return false, err
	})
}

// scanForTime finds the first record at or after the target time, in the batches whose largest timestamp qualifies
// (FileRecords.searchForTimestamp). The broker verifies no checksum for that.
func (b *brokerSearch) scanForTime(w *Walk, target int64, qualifies func(largest int64) bool) error {
	return b.readHeaders(w, func(h *logsegment.Headers, batch *recordbatch.Batch) (more bool, err error) {
		w.countBatch(batch)
		if batch.Magic < 0 {
			return false, &indexfile.KafkaError{Class: "java.lang.IllegalArgumentException"}
		}
		if qualifies(batch.MaxTimestamp) {
			err = b.seekInBatch(h, batch, target)
		}
		return b.answer.Outcome != Finds, err
	})
}

func (b *brokerSearch) seekInBatch(h *logsegment.Headers, batch *recordbatch.Batch, target int64) error {
	if found := b.intactAnswerAt(batch.Position); found != nil && target == b.result.Target.Timestamp {
		b.answer.find(found.Offset, batch.Position)
		return nil
	}
	if isSingleMessage := batch.IsLegacy() && batch.Codec() == recordbatch.CodecNone; isSingleMessage {
		if batch.Offset >= b.lowestOffset() {
			b.answer.find(batch.Offset, batch.Position)
		}
		return nil
	}
	if !batch.IsLegacy() && batch.Count == 0 && batch.Codec() == recordbatch.CodecNone {
		return nil // the broker doesn't look at the remaining bytes
	}
	if err := h.Load(); err != nil {
		return err
	}
	for r, err := range b.decoder.Records(batch) {
		if e, ok := errors.AsType[*recordbatch.CorruptError](err); ok && finding.FromCorrupt(e).Code.Unchecked() {
			return beyondLimits(h, recordbatch.ErrDecompressLimit)
		} else if err != nil {
			return errInvalidBatch
		}
		if r.Timestamp >= target && r.Offset >= b.lowestOffset() {
			b.answer.find(r.Offset, batch.Position)
			break
		}
	}
	return nil
}

// intactAnswerAt returns the log's answer if it is in an intact batch at this position of the open segment, so that the
// batch needn't be read again.
func (b *brokerSearch) intactAnswerAt(position int64) *Found {
	found := b.result.Found
	isThere := found != nil && found.segment == b.open.segment.BaseOffset && found.BatchPosition == position
	if !isThere || !found.HasRecord || b.result.damagedBetween(b.open.segment, position, position+found.BatchSize) {
		return nil
	}
	return found
}

func (a *Broker) find(offset, batchPosition int64) {
	a.Outcome = Finds
	a.Offset = offset
	a.BatchPosition = batchPosition
}
