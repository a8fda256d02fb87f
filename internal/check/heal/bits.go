package heal

import (
	"encoding/binary"
	"fmt"

	"github.com/kafsck/kafsck/recordbatch"
)

// A batch's CRC is enough to locate one flipped bit. This file handles two, by using the structure
// of the records as a second clue: it flips each bit near the first unreadable record, and tests
// whether consecutive records can then be parsed (b.recordsParse). delta is the offset delta that the
// unreadable record should have.
//
// The receiver b is a damaged, uncompressed v2 batch, and b.data has its bytes. *b.credit limits the work: it is how
// many bytes may still be read, b.spend lowers it, and it is negative once it is used up. The result is a Batch, whose
// Data is the repaired batch. Its To is normally the end of the damaged bytes, but −1 marks an ambiguous result here.

const (
	// maxTried is how many bytes of a record are searched for a flipped bit.
	maxTried = 64 << 10
	// maxCandidates is how many of the candidate bits are verified with the checksum.
	maxCandidates = 8
	// triedCost is how many bytes could be read in the time to try the bits of one
	// byte.
	triedCost = 512
)

// repairTwoBits repairs two flipped bits. One of them is the reason why the record at position at can't be
// read; it is in that record or in the one at position before. With that bit flipped back, the
// checksum identifies the other one. By itself, the checksum would identify a wrong pair too often.
//
// corrected.Data is nil unless exactly one repair fits the checksum. scattered is true if a single bit explains why
// the record can't be read. The damage then consists of flipped bits, and more of them may be anywhere in the batch,
// even in records that parse. scattered is also true if the credit ran out before all bits were tried.
func (b *batch) repairTwoBits(before, at int, delta int32) (corrected Batch, scattered bool) {
	// The flipped bit may be in the length of a record header, and those come after the value. So the whole
	// record is searched, according to the varint length with which it begins, but at most maxTried bytes.
	length, _ := binary.Varint(b.data[at:min(len(b.data), at+5)])
	// The search also covers the end of the previous record, and a margin in case the length is too small.
	from := max(before, recordbatch.HeaderSize, at-64)
	to := min(len(b.data), at+int(min(max(length, 0), maxTried))+256)
	b.spend(triedCost * int64(to-from))
	tries := 0
	for i := from; i < to && *b.credit >= 0; i++ {
		for n := range 8 {
			b.data[i] ^= 1 << n
			// The bit is a candidate if the records now parse, from the unreadable one or from the one before it.
			// The last argument is how many consecutive records must parse.
			if b.recordsParse(at, delta, 2) || i < at && before > 0 && b.recordsParse(before, delta-1, 3) {
				scattered = true
				tries++
				if tries <= maxCandidates {
					b.findSecondBit(i, n, &corrected)
				}
			}
			b.data[i] ^= 1 << n
		}
	}
	if *b.credit < 0 {
		return Batch{}, true // a bit that wasn't tried may explain it too
	}
	if tries > maxCandidates || corrected.To < 0 {
		corrected = Batch{}
	}
	return corrected, scattered
}

// findSecondBit uses the checksum to find the second flipped bit, while the first (bit n of byte i) is
// flipped back. It stores the result in corrected. If corrected already holds a different repair, it sets
// corrected.To to −1 instead.
func (b *batch) findSecondBit(i, n int, corrected *Batch) {
	at, bit, ok := findFlippedBit(b.data, 2) // for magic 2
	if isAmbiguous := corrected.To < 0; !ok || isAmbiguous {
		return
	}
	fixed := append([]byte(nil), b.data...)
	fixed[at] ^= 1 << bit
	if corrected.Data != nil && string(corrected.Data) != string(fixed) {
		corrected.To = -1
		return
	}
	detail := fmt.Sprintf("bit %d of byte %d, bit %d of byte %d", n, i, bit, at)
	*corrected = Batch{To: len(fixed), Data: fixed, How: Bit, Detail: detail}
}
