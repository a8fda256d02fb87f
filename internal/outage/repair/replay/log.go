package replay

import (
	"bytes"
	"context"
	"errors"
	"iter"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// This package checks a repair by comparing the repaired log (the result) with the copies from which it was
// made (the inputs). This file reads one such log, and selects the batches that count as evidence.

// log is one copy of the partition, together with what a first pass over it has found. It is either
// the result of the repair, or an input with which the result is compared.
type log struct {
	Copy      // has the log's files, and Healed, the offsets of the damaged batches that can be corrected
	index int // 0 is the result

	// start is the base offset of the first segment, end the offset after the last batch.
	start, end int64
	// mayHideBatches are the offsets at which damage may hide a batch. mayHideUnhealedBatches is the same set without
	// the batches that can be corrected.
	mayHideBatches, mayHideUnhealedBatches offsets.Spans
	// endsDamaged means that damage follows the last batch.
	endsDamaged bool
	// misplaced are the batches whose checksums are valid, but whose base offsets, which no checksum covers, are
	// implausible.
	misplaced map[place]bool
	replaced  []series // the batches whose offsets follow again
	runs      []run    // the series of batches of each leader epoch
	// hasStrayEpochs means that some of its leader epochs were discarded as damaged.
	hasStrayEpochs bool
	// batchHash is a hash of its batches, and hasMarkers says whether any is a commit or abort marker.
	batchHash  uint64
	hasMarkers bool
	// abortsByMarkerOffset are the entries of all .txnindex files, by the offset of the marker.
	abortsByMarkerOffset map[int64]indexfile.TxnEntry
	// abortsByProducer has the same entries, by rising offsets.
	abortsByProducer map[int64][]indexfile.TxnEntry
	// damagedDataByBase has the results of damagedData for the segments that it has read.
	damagedDataByBase map[int64]offsets.Spans

	// divergedFrom is the offset at which the copy diverges from the partition's leader epoch history.
	divergedFrom int64
	// overruled are the offsets for which the operator prefers another copy (--prefer).
	overruled offsets.Spans
	ledger    ledger // the outcomes of its transactions
}

// place identifies a batch by its segment and its position.
type place struct{ base, position int64 }

// extent is the location, offsets and leader epoch of a batch.
type extent struct {
	place
	first, last int64
	epoch       int32
}

// batch is an intact batch, or only the place of damage. It is valid until the next one of its log is read.
type batch struct {
	*recordbatch.Batch
	extent
	records int64
	// adjoinsPrevious means that the batch begins right after the previous one, which confirms its offset.
	adjoinsPrevious bool
	// resumes means that a scan begins with it in the middle of a file. The index or an earlier scan has confirmed its offset.
	resumes bool
	// overruled is set for a transaction marker at an offset where the operator prefers another copy. Unlike a data
	// batch it isn't skipped, because the result may have records from this copy whose transaction it ends.
	overruled bool
}

func damageIn(base int64) *batch { return &batch{base: base} }

func (b *batch) isDamage() bool { return b.Batch == nil }

// markMayHideBatches adds offsets at which a batch may have been.
func (l *log) markMayHideBatches(more offsets.Spans) {
	l.mayHideBatches = l.mayHideBatches.Plus(more)
	l.mayHideUnhealedBatches = l.mayHideBatches.Minus(l.Healed)
}

// endOrDivergence returns the offset at which the copy ends or diverges, whichever comes first.
func (l *log) endOrDivergence() int64 { return min(l.end, l.divergedFrom) }

// isIntactAt reports whether the copy covers the offsets from first to last without damage, so that only
// compaction can explain a record that is missing there.
func (l *log) isIntactAt(first, last int64) bool {
	return l.start <= first && last < l.endOrDivergence() && !touches(l.mayHideBatches, first, last)
}

// isIntactOrHealedAt is like isIntactAt, but treats batches that can be corrected as undamaged.
func (l *log) isIntactOrHealedAt(first, last int64) bool {
	return l.start <= first && last < l.endOrDivergence() && !touches(l.mayHideUnhealedBatches, first, last)
}

// scan yields each intact batch, and the damage between them.
func (l *log) scan(ctx context.Context) iter.Seq2[*batch, error] {
	return func(consume func(*batch, error) bool) {
		yield := func(b *batch, err error) bool {
			isLast := err == nil && !b.isDamage() && l.part.endsBefore(b.first)
			return consume(b, err) && !isLast
		}
		var decoder recordbatch.Decoder
		decoder.Within(ctx)   // applies the run's limits on memory and decompression
		if l.Planned != nil { // a result that isn't written yet has planned batches instead of segments
			l.scanPlanned(&decoder, yield)
		}
		for _, s := range l.segments() {
			// A segment that has only its indexes left counts as damage.
			if s.Log == nil && !yield(damageIn(s.BaseOffset), nil) {
				return
			}
			if s.Log != nil && !l.scanFile(ctx, s, &decoder, yield) {
				return
			}
		}
	}
}

func (l *log) scanPlanned(decoder *recordbatch.Decoder, yield func(*batch, error) bool) {
	var current batch
	var position int64
	for b, err := range l.Planned.From(l.readsFrom()) {
		if err != nil {
			yield(nil, err)
			return
		}
		current = batch{Batch: b, place: place{l.start, position}, epoch: b.PartitionLeaderEpoch}
		current.first, current.last, current.records = decoder.Span(b)
		position += b.Size
		if !yield(&current, nil) {
			return
		}
	}
}

func (l *log) scanFile(ctx context.Context, s logdir.Segment, decoder *recordbatch.Decoder, yield func(*batch, error) bool) (more bool) {
	file := s.Log
	f, size, err := file.Open()
	if err != nil {
		yield(nil, err)
		return false
	}
	defer f.Close()
	base := file.ParsedName.BaseOffset
	from := l.part.positionIn(s, f, size)
	var current batch
	for b, err := range recordbatch.NewScanner(f, size, recordbatch.Options{File: file.Path, Base: base, From: from}).Batches() {
		if _, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged {
			if !yield(damageIn(base), nil) {
				return false
			}
			continue
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			yield(nil, err)
			return false
		}
		current = batch{Batch: b, place: place{base, b.Position}, epoch: b.PartitionLeaderEpoch}
		current.first, current.last, current.records = decoder.Span(b)
		current.resumes = from > 0 && b.Position == from
		item := &current
		if contradictsItsHeader(decoder, b) {
			item = damageIn(base)
		}
		if !yield(item, nil) {
			return false
		}
	}
	return true
}

// contradictsItsHeader reports whether b is a compressed v0 message whose last inner message has another offset than
// its header. The checksum only covers the inner one.
func contradictsItsHeader(decoder *recordbatch.Decoder, b *recordbatch.Batch) bool {
	if b.Magic != 0 || b.Codec() == recordbatch.CodecNone {
		return false
	}
	last := b.Offset
	for decoder.Reset(b); decoder.Next(); {
		last = decoder.Record().Offset
	}
	return decoder.Err() == nil && last != b.Offset
}

// batches yields the batches of the copy that count as evidence, in offset order. It skips damage, misplaced
// batches, placeholders and overruled data batches, and stops where the copy diverges.
func (l *log) batches(ctx context.Context) iter.Seq2[*batch, error] {
	return func(yield func(*batch, error) bool) {
		expected := l.start
		for b, err := range l.scan(ctx) {
			if err != nil {
				yield(nil, err)
				return
			}
			if b.isDamage() || l.misplaced[b.place] {
				continue
			}
			if b.first >= l.divergedFrom || l.part.endsBefore(b.first) {
				return
			}
			b.adjoinsPrevious = b.first == expected || b.resumes
			expected = b.last + 1
			b.overruled = touches(l.overruled, b.first, b.last)
			overruledRecords := b.overruled && !b.IsControl()
			if isPlaceholder(b) || overruledRecords || l.part.beginsAfter(b.last) {
				continue
			}
			if !yield(b, nil) {
				return
			}
		}
	}
}

// isPlaceholder reports whether a batch is the placeholder that a repair writes at the last offset of a
// lost range. Its leader epoch may be a guess.
func isPlaceholder(b *batch) bool {
	neverProduced := b.ProducerID == -1 && (b.MaxTimestamp == -1 || hasRepairsTimestamps(b))
	if !neverProduced || b.first != b.last {
		return false
	}
	hasPlaceholderRecord := b.Size == placeholderWithRecordSize && bytes.HasSuffix(b.Data, []byte(placeholderRecordEnd))
	return b.records == 0 || hasPlaceholderRecord
}

// In __transaction_state, a placeholder can't be empty, because before Kafka 4 the transaction coordinator hangs at an
// empty batch at the end of a segment. It has one record of 11 bytes there: a tombstone whose key is four zeros.
const (
	placeholderRecordEnd      = "\x08\x00\x00\x00\x00\x01\x00" // the key, the value and the headers
	placeholderWithRecordSize = recordbatch.HeaderSize + 11
)

// isSubstituteMarker reports whether b is a transaction marker that an earlier repair wrote in place of a lost one.
func isSubstituteMarker(b *batch) bool { return b.IsControl() && hasRepairsTimestamps(b) }

// hasRepairsTimestamps reports whether b has the label of the batches that kafsck makes: a base timestamp one
// millisecond below the largest one, or two in a marker that was appended without a loss. In a broker's batch of one
// record, the timestamps are equal except with LogAppendTime.
func hasRepairsTimestamps(b *batch) bool {
	difference := b.MaxTimestamp - b.BaseTimestamp
	isLabel := difference == 1 || difference == 2 && b.IsControl()
	return b.TimestampType() == recordbatch.CreateTime && b.BaseTimestamp >= 0 && isLabel
}
