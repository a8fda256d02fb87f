package intact

import (
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file has the types with which a Reader reports the byte ranges that it left out, and the damaged batches that it
// healed. To heal a batch is to reconstruct it in memory: by correcting flipped bits ("bit"), by building a new batch
// from its intact records ("records"), or by undoing a conversion of line endings ("text"). A batch with a wrong
// checksum whose records can all be read is passed on unchanged ("unproved"), and may be printed but is never written
// to a segment.

// Reasons for leaving out bytes. For damage, the reason is the code of its finding.
const (
	// Duplicate: the same batch was kept from another place.
	Duplicate = "duplicate"
	// Overlap: some of its offsets were kept from another batch.
	Overlap = "overlap"
	// OutOfPlace: the base offset doesn't fit between the surrounding ones, for
	// example because it is damaged; no checksum covers it.
	OutOfPlace = "out-of-place"
	// Unreadable: it could not be read from disk.
	Unreadable = "io-error"
	// BeingWritten: the broker was writing there, or had preallocated
	// the bytes.
	BeingWritten = "being-written"
)

// Left is a range of a file that is left out, because it has no usable batch.
type Left struct {
	File        string           `json:"file"`
	Position    int64            `json:"position"`
	EndPosition int64            `json:"endPosition"`
	FirstOffset jsonvalue.Offset `json:"firstOffset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
	Batches     int64            `json:"batches"`
	Records     int64            `json:"records"`
	Reason      string           `json:"reason"`
	Message     string           `json:"message"`
	// Located means that the offsets come from the intact neighbours, and not from the headers in the range.
	Located bool `json:"-"`
	// IsDoubt means that the range is zeros at the end of the log, which may or may not have replaced batches.
	IsDoubt bool `json:"-"`
	// IsUnfinishedBatch means that a range which is BeingWritten has a part of a batch, and not just unused space.
	IsUnfinishedBatch bool `json:"-"`
}

// isDamage reports whether the range was read, and isn't an intact batch.
func (l *Left) isDamage() bool {
	_, isCode := finding.ParseCode(l.Reason)
	return isCode && l.Reason != Unreadable
}

// Healed describes how a damaged batch was repaired, or recovered in part.
type Healed struct {
	File        string           `json:"file"`
	Position    int64            `json:"position"`
	EndPosition int64            `json:"endPosition"`
	FirstOffset jsonvalue.Offset `json:"firstOffset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
	How         string           `json:"how"` // bit, records, text or unproved
	Detail      string           `json:"detail"`
	RecordsKept int64            `json:"recordsKept"`
	RecordsLost int64            `json:"recordsLost"`
	// ByNeighbours means that no checksum covers the corrected field, so the batches around it confirm the result.
	ByNeighbours bool `json:"-"`
}

// Healable counts what healing would recover.
type Healable struct {
	Batches int64 `json:"batches"`
	Records int64 `json:"records"`
}

// add counts a batch that could be healed.
func (h *Healable) add(e *Entry) {
	h.Batches++
	h.Records += e.Records
}
