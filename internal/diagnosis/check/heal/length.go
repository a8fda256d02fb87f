package heal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/kafsck/kafsck/recordbatch"
)

// maxRangeAsOneBatch is the largest damaged range, in bytes, that is tried as a single batch, whatever its length
// field contains.
const maxRangeAsOneBatch = 256 << 10

// repairLengthOrMagic repairs the length and the magic byte of the v2 batch at the start of data. The checksum covers
// neither field, but it only matches over the true size of the batch, so it confirms both.
func repairLengthOrMagic(data []byte, work *budget) (Batch, bool) {
	if len(data) < recordbatch.HeaderSize {
		return Batch{}, false
	}
	length := binary.BigEndian.Uint32(data[lengthPosition:])
	declared := sizeFor(length)
	if len(data) <= maxRangeAsOneBatch && checksumMatches(data, len(data), work) {
		return withSize(data, len(data), declared), true
	}
	if fits(data, declared) && checksumMatches(data, declared, work) {
		return withSize(data, declared, declared), true
	}
	// Try the length with each bit flipped. A checksum is expensive, so look for the next batch first.
	for bit := range 32 {
		size := sizeFor(length ^ 1<<bit)
		if fits(data, size) && mayEndAt(data, size) && checksumMatches(data, size, work) {
			return withSize(data, size, declared), true
		}
	}
	return Batch{}, false
}

// fits reports whether data can begin with a v2 batch of this size that is small enough to repair.
func fits(data []byte, size int) bool {
	return size >= recordbatch.HeaderSize && size <= min(len(data), maxBatchSize)
}

// mayEndAt reports whether a position is the end of data, or has a header that a broker could have written.
func mayEndAt(data []byte, position int) bool {
	var next recordbatch.Batch
	return position == len(data) || recordbatch.LikelyHeader(&next, data[position:], 0)
}

// checksumMatches reports whether the stored checksum is right if the batch has this size. It returns false if the
// budget doesn't allow reading the batch.
func checksumMatches(data []byte, size int, work *budget) bool {
	stored := binary.BigEndian.Uint32(data[crcPosition:])
	return work.spend(int64(size)) && crc32.Checksum(data[crcStart:size], castagnoli) == stored
}

// withSize returns a copy of the batch at the start of data, with the length for this size and with the magic 2. The
// copy replaces data[:To], and is reported as a correction of flipped bits.
func withSize(data []byte, size, declared int) Batch {
	length := size - recordbatch.LogOverhead
	fixed := append([]byte(nil), data[:size]...)
	binary.BigEndian.PutUint32(fixed[lengthPosition:], uint32(length))
	fixed[recordbatch.MagicPosition] = 2
	detail := fmt.Sprintf("length %d, was %d", length, declared-recordbatch.LogOverhead)
	// If the declared size was right, the magic was the damaged field.
	if size == declared {
		detail = fmt.Sprintf("magic 2, was %d", int8(data[recordbatch.MagicPosition]))
	}
	return Batch{To: size, Data: fixed, How: Bit, Detail: detail}
}
