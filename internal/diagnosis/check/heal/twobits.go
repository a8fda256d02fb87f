package heal

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/kafsck/kafsck/recordbatch"
)

// A batch's CRC is enough to locate one flipped bit. This file handles two, by using the structure of the records as a
// second clue: it flips each bit near the first unreadable record, and tests whether consecutive records can then be
// parsed (b.recordsParse).

const (
	// maxTried is how many bytes of a record are searched for a flipped bit.
	maxTried = 64 << 10
	// maxCandidates is how many of the candidate bits are verified with the checksum.
	maxCandidates = 8
)

// solutions collects the repairs that fit the checksum.
type solutions struct {
	first     Batch // its Data is the repaired batch, or nil if there is none yet
	ambiguous bool  // a different repair fits too
}

// repairTwoBits repairs two flipped bits. One of them is the reason why the record at position at can't be read. It is
// in that record, or in the previous one, which is at position before (0 if there is none). With that bit flipped back,
// the checksum identifies the other one. By itself, the checksum would identify a wrong pair too often. delta is the
// offset delta that the unreadable record should have.
//
// scattered is true if a single bit explains why the record can't be read. The damage then consists of flipped bits,
// and more of them may be anywhere in the batch, even in records that parse. scattered is also true if the budget ran
// out before all bits were tried.
func (b *batch) repairTwoBits(before, at int, delta int32) (corrected Batch, scattered bool) {
	from, to := b.bytesToFlip(before, at)
	if !b.work.spend(byteFlipCost * int64(to-from)) {
		return Batch{}, true
	}
	var found solutions
	candidates := 0
	for i := from; i < to && !b.work.exceeded(); i++ {
		for n := range 8 {
			b.data[i] ^= 1 << n
			// The bit is a candidate if the records now parse, from the unreadable one or from the one before it.
			// The last argument is how many consecutive records must parse.
			isCandidate := b.recordsParse(at, delta, 2)
			if inPrevious := i < at && before > 0; inPrevious && !isCandidate {
				isCandidate = b.recordsParse(before, delta-1, 3)
			}
			if isCandidate {
				scattered = true
				candidates++
				if candidates <= maxCandidates {
					b.findSecondBit(i, n, &found)
				}
			}
			b.data[i] ^= 1 << n
		}
	}
	if b.work.exceeded() {
		return Batch{}, true // a bit that wasn't tried may explain it too
	}
	if candidates > maxCandidates || found.ambiguous {
		return Batch{}, scattered
	}
	return found.first, scattered
}

// bytesToFlip returns the positions between which to search for the bit that makes the record at position at
// unreadable. The record's headers come after its value and have lengths too, so the whole record is searched, up to
// maxTried bytes.
func (b *batch) bytesToFlip(before, at int) (from, to int) {
	const (
		endOfPrevious = 64  // how many bytes of the previous record are included
		margin        = 256 // in case the record's length is damaged, and too small
	)
	length, _ := binary.Varint(b.data[at:min(len(b.data), at+binary.MaxVarintLen32)])
	from = max(before, recordbatch.HeaderSize, at-endOfPrevious)
	to = min(len(b.data), at+int(min(max(length, 0), maxTried))+margin)
	return from, to
}

// findSecondBit uses the checksum to find the second flipped bit, while the first (bit n of byte i) is
// flipped back. It adds the repair to found.
func (b *batch) findSecondBit(i, n int, found *solutions) {
	const magic = 2
	at, bit, ok := findFlippedBit(b.data, magic)
	if !ok || found.ambiguous {
		return
	}
	fixed := append([]byte(nil), b.data...)
	fixed[at] ^= 1 << bit
	if found.first.Data != nil && !bytes.Equal(found.first.Data, fixed) {
		found.ambiguous = true
		return
	}
	detail := fmt.Sprintf("bit %d of byte %d, bit %d of byte %d", n, i, bit, at)
	found.first = Batch{To: len(fixed), Data: fixed, How: Bit, Detail: detail}
}
