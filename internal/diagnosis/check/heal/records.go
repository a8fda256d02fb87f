package heal

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file rescues the undamaged records of a damaged batch. So that hostile input can't make the search slow,
// each attempt is charged against a budget, which is measured in bytes read. If it runs out, the search gives up.

// recordsToResume is how many consecutive records must be readable before the damage counts as over.
const recordsToResume = 8

// minRecordLength is the length of a record whose six fields take one byte each.
const minRecordLength = 6

// resumeCost is the cost of testing whether records begin at one position.
const resumeCost = 16

const (
	// freeHeaders is how many headers of a record are read without a charge of their own. The search for flipped
	// bits parses the record again for each bit that it tries, so each further header is charged.
	freeHeaders = 64
	// headerCost is the cost of skipping one header.
	headerCost = 16
)

// batch is an uncompressed v2 batch whose records are checked one by one.
type batch struct {
	recordbatch.Batch
	data []byte
	work *budget // how many bytes may still be read
}

// usesAppendTime reports whether the largest timestamp is the broker's, not a record's.
func (b *batch) usesAppendTime() bool { return b.TimestampType() == recordbatch.LogAppendTime }

// rescueRecords keeps those records of an uncompressed batch that are not near the
// damage. A record that can be read may still be damaged, so if all can be
// read, none is kept. If one can't be read, the previous one isn't kept either,
// because the damage may begin in its value.
func rescueRecords(data []byte, work *budget) (Batch, bool) {
	size, ok := declaredSize(data)
	if !ok {
		return Batch{}, false
	}
	b := batch{data: data[:size], work: work}
	if !recordbatch.LikelyHeader(&b.Batch, b.data, 0) || b.IsLegacy() || b.Codec() != recordbatch.CodecNone || b.IsControl() {
		return Batch{}, false
	}
	// The records are recognized by their consecutive offset deltas and by timestamps that fit the header, so
	// the header must be plausible, and compaction must not have removed records.
	noOffsetGaps := b.Count == b.LastOffsetDelta+1
	timesPossible := b.BaseTimestamp >= 0 && (b.MaxTimestamp >= b.BaseTimestamp || b.usesAppendTime())
	if !noOffsetGaps || !timesPossible {
		return Batch{}, false
	}
	var body []byte              // the records that are kept
	at := recordbatch.HeaderSize // the position of the next record
	previous := 0                // the position of the previous record; 0 if there is none
	delta := int32(0)            // the offset delta that the next record must have
	kept := int32(0)
	passedDamage := false
	maxTime := int64(-1)                // the largest timestamp of the kept records
	maxTimeWithoutPrevious := int64(-1) // the same, in case the previous record must be dropped
	for at < size {
		end, time, ok := b.record(at, delta)
		if ok {
			body = append(body, b.data[at:end]...)
			maxTimeWithoutPrevious = maxTime
			maxTime = max(maxTime, time)
			previous = at
			at = end
			delta++
			kept++
			continue
		}
		// The record can't be read. First try to correct the whole batch by flipping two bits: one that makes the
		// record readable, and one that the checksum then identifies.
		lastRecordEndsInZeros := delta == b.Count-1 && bytes.HasSuffix(b.data, []byte{0, 0, 0})
		corrected, mayBeFlippedBits := b.repairTwoBits(previous, at, delta)
		if corrected.Data != nil {
			return corrected, true
		}
		// If one flipped bit may explain this record, more bits may be flipped in records that still parse, so no
		// record can be trusted. That doesn't follow for zeros at the end of the last record: a flipped bit in a
		// length would explain those too, by making them part of a value.
		if mayBeFlippedBits && !lastRecordEndsInZeros {
			return Batch{}, false
		}
		// Give up at a second damaged range, because the records between the two may come from another batch.
		withinBudget := b.work.spend(resumeCost * int64(size-at))
		if passedDamage || !withinBudget {
			return Batch{}, false
		}
		passedDamage = true
		// Drop the previous record, in whose value the damage may begin. The header before the first record
		// needs no such care, because damage would have changed the record count at its end.
		if previous > 0 {
			body = body[:len(body)-(at-previous)]
			kept--
			maxTime = maxTimeWithoutPrevious
		}
		at, delta = b.resume(at+1, delta)
		if work.exceeded() {
			return Batch{}, false // the search was cut short
		}
		if at < 0 {
			break
		}
		previous = at
	}
	// If the damage has added or removed bytes, the records after it may belong to another batch. They are only
	// trusted if they complete the record count, and the data then ends or goes on with a plausible header (mayEndAt).
	endsAsDeclared := delta == b.Count && mayEndAt(data, size)
	resumed := at >= 0 // records were found after the damage
	mayBeMixed := resumed && !endsAsDeclared
	if !passedDamage || kept <= 0 || mayBeMixed {
		return Batch{}, false
	}
	rescued := Batch{To: size, How: Records, Detail: fmt.Sprintf("%d of %d records are outside the damage", kept, b.Count), Lost: int64(b.Count - kept)}
	b.Count = kept
	if !b.usesAppendTime() {
		b.MaxTimestamp = maxTime
	}
	rescued.Data = recordbatch.AppendBatch(nil, &b.Batch, body)
	return rescued, true
}

// record reports whether the record at position at has this offset delta, a
// timestamp that is possible in the batch, and lengths that add up. It returns
// the record's end and timestamp.
func (b *batch) record(at int, delta int32) (end int, time int64, ok bool) {
	// A record begins with its length, a varint of up to 5 bytes, and with attributes that are always 0.
	length, n := binary.Varint(b.data[at:min(len(b.data), at+5)])
	end = at + n + int(length)
	if n <= 0 || length < minRecordLength || length > int64(len(b.data)) || end > len(b.data) || b.data[at+n] != 0 {
		return 0, 0, false
	}
	body := b.data[at+n+1 : end]
	number := func() int64 {
		v, n := binary.Varint(body)
		if n <= 0 {
			body = nil
			return -2 // not a valid size or count, whereas −1 means null
		}
		body = body[n:]
		return v
	}
	skip := func(size int64) bool {
		if size < -1 || size > int64(len(body)) {
			return false
		}
		body = body[max(size, 0):]
		return true
	}
	time = b.BaseTimestamp + number()
	tooLate := time > b.MaxTimestamp && !b.usesAppendTime()
	// The timestamp is followed by the offset delta, the key and the value.
	if tooLate || number() != int64(delta) || !skip(number()) || !skip(number()) {
		return 0, 0, false
	}
	headers := number()
	if headers < 0 || headers > int64(len(body)) {
		return 0, 0, false
	}
	for i := range headers {
		if i >= freeHeaders {
			if !b.work.spend(headerCost) {
				return 0, 0, false
			}
		}
		if key := number(); key < 0 || !skip(key) || !skip(number()) {
			return 0, 0, false
		}
	}
	return end, time, len(body) == 0
}

// resume searches from position from on for the place where records follow one another again. It returns that
// position and the offset delta of the first record there, which must be above after. The position is −1 if
// there is no such place.
func (b *batch) resume(from int, after int32) (int, int32) {
	for at := from; at < len(b.data); at++ {
		length, n := binary.Varint(b.data[at:min(len(b.data), at+5)])
		if n <= 0 || length < minRecordLength || at+n+2 > len(b.data) || b.data[at+n] != 0 {
			continue
		}
		// After the length and the attributes come the timestamp delta and the offset delta.
		_, timestampSize := binary.Varint(b.data[at+n+1:])
		if timestampSize <= 0 {
			continue
		}
		delta, _ := binary.Varint(b.data[at+n+1+timestampSize:])
		if delta > int64(after) && delta < int64(b.Count) && b.recordsParse(at, int32(delta), recordsToResume) {
			return at, int32(delta)
		}
	}
	return -1, 0
}

// recordsParse reports whether n records follow one another from position at on, or
// all up to the end of the batch.
func (b *batch) recordsParse(at int, delta int32, n int) bool {
	for range n {
		if at == len(b.data) {
			return delta == b.Count
		}
		end, _, ok := b.record(at, delta)
		if !ok {
			return false
		}
		at, delta = end, delta+1
	}
	return true
}
