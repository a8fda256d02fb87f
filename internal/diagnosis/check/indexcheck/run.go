package indexcheck

import "math"

// Among small batches, only one in dozens has an index entry. This file lets the caller pass the others together, which
// saves most of the time for them, and gives the same results.

// Due says which batch a check has to see next: the first one that reaches any of these values. With the zero value,
// that is the very next batch.
type Due struct {
	Position     int64
	LastOffset   int64
	MaxTimestamp int64
}

// Never is the Due of a check that waits for no batch.
var Never = Due{math.MaxInt64, math.MaxInt64, math.MaxInt64}

// Or returns what is due for either of two checks.
func (d Due) Or(other Due) Due {
	return Due{
		Position:     min(d.Position, other.Position),
		LastOffset:   min(d.LastOffset, other.LastOffset),
		MaxTimestamp: min(d.MaxTimestamp, other.MaxTimestamp),
	}
}

// Includes reports whether the batch with these values is due.
func (d *Due) Includes(position, lastOffset, maxTimestamp int64) bool {
	return position >= d.Position || lastOffset >= d.LastOffset || maxTimestamp >= d.MaxTimestamp
}

// Run stands for consecutive batches that aren't due. They must have the format v2 and follow another batch. None may be
// Suspect, Unreliable, AfterGap or an abort marker.
type Run struct {
	batches      int
	position     int64 // of the last batch
	end          int64
	lastOffset   int64
	maxTimestamp int64
	largestBatch int64
}

// Add appends a batch to the run.
func (r *Run) Add(position, end, lastOffset, maxTimestamp int64) {
	if r.batches == 0 || maxTimestamp > r.maxTimestamp {
		r.maxTimestamp = maxTimestamp
	}
	r.batches++
	r.position = position
	r.end = end
	r.lastOffset = lastOffset
	r.largestBatch = max(r.largestBatch, end-position)
}

func runOf(b *Batch) *Run {
	return &Run{batches: 1, position: b.Position, end: b.End, lastOffset: b.LastOffset, maxTimestamp: b.MaxTimestamp, largestBatch: b.End - b.Position}
}

// IsEmpty reports whether the run has no batch.
func (r *Run) IsEmpty() bool { return r.batches == 0 }

// Due returns the batch that the check has to see next.
func (x *Offsets) Due() Due {
	if len(x.waiting) > 0 {
		return Due{}
	}
	due := Never
	if slot, ok := x.nextSlot(); ok {
		due.Position = int64(x.entries[slot].position)
	}
	if x.nextByOffset < len(x.states) {
		due.LastOffset = x.base + int64(x.entries[x.nextByOffset].offset)
	}
	return due
}

// Pass handles the next batches. The run must not be empty.
func (x *Offsets) Pass(r *Run) {
	x.Batches += r.batches
	x.LargestBatch = max(x.LargestBatch, r.largestBatch)
	x.last = max(x.last, clamp(r.lastOffset-x.base))
	x.largest = max(x.largest, r.maxTimestamp)
	x.size = clamp(r.end - r.position)
	x.end = r.end
}

// Due returns the batch that the check has to see next.
func (x *Times) Due() Due {
	due := Never
	if slot, ok := x.nextSlot(); ok {
		due.LastOffset = x.base + int64(x.entries[slot].offset)
	}
	if awaitsLaterTime := x.due < 0; awaitsLaterTime && x.lastRightTime < math.MaxInt64 {
		due.MaxTimestamp = x.lastRightTime + 1
	}
	return due
}

// Pass handles the next batches. The run must not be empty.
func (x *Times) Pass(r *Run) {
	x.last = r.lastOffset
	x.gap = false
	x.v2 = true
	x.largest = max(x.largest, r.maxTimestamp)
	x.end = r.end
	x.largestBatch = max(x.largestBatch, r.largestBatch)
}

// Due returns the batch that the check has to see next. A Run changes nothing in this check.
func (x *Txns) Due() Due {
	if x.ahead.waiting() {
		return Due{}
	}
	due := Never
	if slot, ok := x.nextSlot(); ok {
		due.LastOffset = x.entries[slot].LastOffset
	}
	return due
}
