package logcheck

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Outline says what a walk has seen in its log, so that later stages needn't read the log again. Its size is bounded.
type Outline struct {
	// NextOffset is the offset after the last complete batch, or the base offset if there is none. A damaged or misplaced
	// batch counts with the offsets that it must have had: its records existed, although they can't be read.
	NextOffset int64
	// Position is the first byte after that batch.
	Position int64
	// Trailing has the first faults after the last batch that is in place.
	Trailing []*finding.Finding

	// The next fields describe the batches with a right checksum.
	Batches      int64
	LargestBatch int64 // in bytes
	MaxTimestamp int64 // or NoTimestamp
	Legacy, V2   bool  // some batch has the format v0 or v1, or v2
	Producers    bool  // some batch has a producer id

	// PlaceholderBytes is the size of all placeholders.
	PlaceholderBytes int64
	// EndsInEmptyPlaceholder means that the last complete batch is an EmptyPlaceholder.
	EndsInEmptyPlaceholder bool

	// CompactedAt is the first offset of the latest batch that the log cleaner has rewritten, or −1.
	CompactedAt int64
	// GapEnd is the offset after the latest gap that neither damage nor a placeholder explains, or −1.
	GapEnd int64
}

// NewOutline returns the outline of an empty log with a base offset.
func NewOutline(base int64) Outline {
	return Outline{NextOffset: base, MaxTimestamp: NoTimestamp, CompactedAt: unknown, GapEnd: unknown}
}

// Count adds what a header shows wherever its batch belongs.
func (o *Outline) Count(header *recordbatch.Batch) {
	o.Batches++
	o.LargestBatch = max(o.LargestBatch, header.Size)
	o.MaxTimestamp = max(o.MaxTimestamp, header.MaxTimestamp)
	o.Producers = o.Producers || header.ProducerID >= 0
	if header.IsLegacy() {
		o.Legacy = true
	} else {
		o.V2 = true
	}
}

// extend moves the end past a complete batch.
func (o *Outline) extend(last, endPosition int64) {
	o.NextOffset = max(o.NextOffset, last+1)
	o.Position = endPosition
	o.EndsInEmptyPlaceholder = false
}

// addInPlace adds a batch whose offsets can be believed.
func (o *Outline) addInPlace(b *Batch, header *recordbatch.Batch) {
	o.extend(header.LastOffset(), b.End)
	o.Trailing = nil
	wrapperLacksRecords := b.legacy && b.hasSpareOffsets()
	switch {
	case b.placeholder:
		o.PlaceholderBytes += header.Size
		o.EndsInEmptyPlaceholder = header.Count == 0
	case wrapperLacksRecords || Compacted(header):
		o.CompactedAt = b.First
	}
}

// addFault adds the finding about a misplaced batch or about damage. header is nil if the bytes are no batch.
func (o *Outline) addFault(f *finding.Finding, header *recordbatch.Batch) {
	if len(o.Trailing) < finding.MostOfCode {
		o.Trailing = append(o.Trailing, f)
	}
	if header == nil || f.LastOffset < 0 || f.EndPosition != header.EndPosition() {
		return
	}
	// The offsets of damage reach up to the next segment, and may so include a segment that is gone. A header that fits
	// them is more exact.
	last := header.LastOffset()
	isDamage := f.Code.Class() == finding.BrokenBytes
	fitsFinding := f.Offset <= last && last <= f.LastOffset
	if !isDamage || !fitsFinding || !hasOffsetForEachRecord(header) {
		last = f.LastOffset
	}
	o.extend(last, f.EndPosition)
}
