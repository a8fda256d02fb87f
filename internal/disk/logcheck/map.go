package logcheck

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Map says what a walk has seen in its log, so that later stages needn't read the log again. It lists the holes and the
// gaps, and the runs of batches that are in place lie between them. Its size is bounded, so of very many holes or gaps
// it has only the first ones and the latest.
type Map struct {
	Holes Holes
	Gaps  []Gap

	// NextOffset is the offset after the last complete batch, or the base offset if there is none. A damaged or misplaced
	// batch counts with the offsets that it must have had: its records existed, although they can't be read.
	NextOffset int64
	// Position is the first byte after that batch.
	Position int64
	// settled is the number of holes that precede a batch which is in place.
	settled int
	// hidesOffsets means that the file may have offsets which the map doesn't show. The walk began inside it, or left a
	// wrapper undecoded, or the first wrapper begins below the base offset.
	hidesOffsets bool

	// The next fields describe the batches with a right checksum.
	Batches      int64
	LargestBatch int64 // in bytes
	MaxTimestamp int64 // or NoTimestamp
	Legacy, V2   bool  // some batch has the format v0 or v1, or v2
	Producers    bool  // some batch has a producer id
	// Transactional means that some batch is a part of a transaction, or ends one.
	Transactional bool
	// Epoch is the leader epoch of the latest batch. epochRuns counts the series of batches that share one.
	Epoch     int32
	epochRuns int

	// PlaceholderBytes is the size of all placeholders.
	PlaceholderBytes int64
	// EndsInEmptyPlaceholder means that the last complete batch is an EmptyPlaceholder.
	EndsInEmptyPlaceholder bool

	// CompactedAt is the first offset of the latest batch that the log cleaner has rewritten, or −1.
	CompactedAt int64
}

// Hole is damage, or consecutive batches whose offsets have the same fault.
type Hole struct {
	// Finding has the positions of the hole, and the offsets that it affects.
	Finding *finding.Finding
	// Fault is InOrder for damage. Otherwise Declared are the offsets that the batches have in the file.
	Fault    Fault
	Declared offsets.Span
}

// IsDisputed reports whether a neighbour of the hole may be the misplaced batch instead.
func (h Hole) IsDisputed() bool { return h.Finding.Detail.OtherPosition != nil }

// LosesRecords is false if the batches of the hole are right, and only their segment can't have them.
func (h Hole) LosesRecords() bool { return h.Fault == InOrder || h.Fault.Misplaced() }

// Holes are in the order of their log.
type Holes []Hole

// Doubt reports whether a batch with an offset is or may be in the wrong place. An index entry with that offset
// may then be right, although it doesn't fit the log.
func (holes Holes) Doubt(offset int64) bool {
	declares := func(h Hole) bool { return h.Fault != InOrder && h.Declared.Has(offset) }
	return slices.ContainsFunc(holes, declares) || holes.Dispute(offset)
}

// Dispute reports whether an offset may belong to either of two batches, one of which is misplaced.
func (holes Holes) Dispute(offset int64) bool {
	return slices.ContainsFunc(holes, func(h Hole) bool {
		return h.IsDisputed() && h.Finding.Offset <= offset && offset <= h.Finding.LastOffset
	})
}

// GoBack reports whether a batch begins below the end of an earlier one.
func (holes Holes) GoBack() bool {
	return slices.ContainsFunc(holes, func(h Hole) bool { return h.Fault == GoesBack })
}

// Gap is offsets that a log skips before a batch that is in place, without a hole.
type Gap struct {
	offsets.Span
	// After is the position of the batch before the gap, or 0 if there is none.
	After int64
	// GivenUp means that a placeholder ends the gap.
	GivenUp bool
}

// mostGaps is lower than the limit for holes, because every compacted log has gaps.
const mostGaps = 16

// appendUpTo appends to a list of limited length. If the list is full, the new element replaces the last one.
func appendUpTo[List ~[]T, T any](most int, list List, element T) List {
	return append(list[:min(len(list), most-1)], element)
}

// NewMap returns the map of an empty log with a base offset.
func NewMap(base int64) Map {
	return Map{NextOffset: base, MaxTimestamp: NoTimestamp, CompactedAt: unknown}
}

// Trailing returns the holes after the last batch that is in place.
func (m *Map) Trailing() Holes { return m.Holes[m.settled:] }

// HasGapFrom reports whether the log skips an offset or a later one, other than those that a repair has given up.
func (m *Map) HasGapFrom(offset int64) bool {
	return slices.ContainsFunc(m.Gaps, func(g Gap) bool { return g.Last >= offset && !g.GivenUp })
}

// IsOneRun reports whether the map covers a whole file of some size, whose batches have one leader epoch and a record for each
// offset from the base offset on.
func (m *Map) IsOneRun(size int64) bool {
	isWhole := !m.hidesOffsets && m.Position == size
	hasAllRecords := m.Holes == nil && m.Gaps == nil && m.CompactedAt < 0 && m.PlaceholderBytes == 0
	return isWhole && hasAllRecords && m.epochRuns == 1
}

// Count adds what a header shows wherever its batch belongs.
func (m *Map) Count(header *recordbatch.Batch) {
	m.Batches++
	m.LargestBatch = max(m.LargestBatch, header.Size)
	m.MaxTimestamp = max(m.MaxTimestamp, header.MaxTimestamp)
	m.Producers = m.Producers || header.ProducerID >= 0
	m.Transactional = m.Transactional || header.IsTransactional()
	if m.Batches == 1 || header.PartitionLeaderEpoch != m.Epoch {
		m.Epoch = header.PartitionLeaderEpoch
		m.epochRuns++
	}
	if header.IsLegacy() {
		m.Legacy = true
	} else {
		m.V2 = true
	}
}

// extend moves the end past a complete batch.
func (m *Map) extend(last, endPosition int64) {
	m.NextOffset = max(m.NextOffset, last+1)
	m.Position = endPosition
	m.EndsInEmptyPlaceholder = false
}

// addInPlace adds a batch whose offsets can be believed.
func (m *Map) addInPlace(b *Batch, header *recordbatch.Batch) {
	m.extend(header.LastOffset(), b.End)
	m.settled = len(m.Holes)
	m.hidesOffsets = m.hidesOffsets || b.hidesFirst || b.belowBase > 0
	wrapperLacksRecords := b.legacy && b.hasSpareOffsets()
	switch {
	case b.placeholder:
		m.PlaceholderBytes += header.Size
		m.EndsInEmptyPlaceholder = header.Count == 0
	case wrapperLacksRecords || Compacted(header):
		m.CompactedAt = b.First
	}
}

// addHole adds a hole that begins with a header, which is nil if the bytes are no batch.
func (m *Map) addHole(h Hole, header *recordbatch.Batch) {
	m.Holes = appendUpTo(finding.MostOfCode, m.Holes, h)
	m.settled = min(m.settled, len(m.Holes)-1)
	f := h.Finding
	if header == nil || f.LastOffset < 0 || f.EndPosition != header.EndPosition() {
		return
	}
	// The offsets of damage reach up to the next segment, and may so include a segment that is gone. A header that fits
	// them is more exact.
	last := header.LastOffset()
	fitsFinding := f.Offset <= last && last <= f.LastOffset
	if h.Fault != InOrder || !fitsFinding || !hasOffsetForEachRecord(header) {
		last = f.LastOffset
	}
	m.extend(last, f.EndPosition)
}
