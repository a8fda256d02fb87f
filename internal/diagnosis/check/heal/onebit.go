package heal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/bits"

	"github.com/kafsck/kafsck/internal/diagnosis/check/heal/crcback"
	"github.com/kafsck/kafsck/recordbatch"
)

// Random damage can change a checksum in the same way as one flipped bit. That is more likely in a larger batch, so
// these limits apply in addition to maxBatchSize, the limit for any batch that is repaired.
const (
	// maxUncompressedSize is the limit for an uncompressed v2 batch. Its records often decode even if they are
	// damaged, so decoding them is less likely to expose a wrong repair.
	maxUncompressedSize = 1 << 20
	// maxLegacySize is the limit for a message of format 0 or 1. Above it, two flipped bits can give the same
	// checksum as one.
	maxLegacySize = 11 << 10
)

// These run the checksums of format v2 and of the older formats backwards, one byte at a time.
var (
	backwardsV2     = crcback.New(castagnoli)
	backwardsLegacy = crcback.New(crc32.IEEETable)
)

// repairOneBit returns a corrected copy of the batch at the start of data, if one flipped bit explains its wrong
// checksum. The caller only accepts the copy if its records decode.
func repairOneBit(data []byte, _ *budget) (Batch, bool) {
	size, ok := declaredSize(data)
	if !ok {
		return Batch{}, false
	}
	fixed := append([]byte(nil), data[:size]...)
	magic := int8(0) // also stands for format 1, whose checksum works the same way
	limit := maxLegacySize
	if data[recordbatch.MagicPosition] == 2 && size >= recordbatch.HeaderSize {
		magic = 2
		limit = maxBatchSize
		if uncompressed := data[codecPosition]&7 == 0; uncompressed {
			limit = maxUncompressedSize
		}
	}
	if size > limit {
		return Batch{}, false
	}
	at, n, ok := findFlippedBit(fixed, magic)
	if !ok {
		return Batch{}, false
	}
	fixed[at] ^= 1 << n
	return Batch{To: size, Data: fixed, How: Bit, Detail: fmt.Sprintf("bit %d of byte %d", n, at)}, true
}

// findFlippedBit finds the bit that corrects the checksum of a batch or message. The difference of the checksums
// depends only on the bit's distance from the end. The result is bit n of the byte at position at.
func findFlippedBit(b []byte, magic int8) (at, n int, ok bool) {
	table, start := recordbatch.Checksum(magic)
	storedAt := crcPosition
	backwards := backwardsV2
	if magic < 2 {
		storedAt = legacyCRCPosition
		backwards = backwardsLegacy
	}
	diff := binary.BigEndian.Uint32(b[storedAt:]) ^ crc32.Checksum(b[start:], table)
	if diff == 0 {
		return 0, 0, false
	}
	if diff&(diff-1) == 0 { // only one bit differs, so the stored checksum itself is damaged
		n = bits.TrailingZeros32(diff)
		return storedAt + 3 - n/8, n % 8, true // it is big-endian
	}
	for at = len(b) - 1; at >= int(start); at-- {
		// Move the difference back by one byte. If a single bit of that byte remains, it is the flipped one.
		diff = backwards.Step(diff)
		if diff < 256 && diff&(diff-1) == 0 {
			return at, bits.TrailingZeros32(diff), true
		}
	}
	return 0, 0, false
}
