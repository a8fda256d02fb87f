package heal

import (
	"encoding/binary"

	"github.com/kafsck/kafsck/recordbatch"
)

// The positions of the fields that a repair reads or corrects, from the start of a batch.
const (
	lengthPosition    = 8
	legacyCRCPosition = 12 // in formats 0 and 1
	crcPosition       = 17 // in format v2
	codecPosition     = 22 // in format v2; the codec is in the low three bits
)

const (
	// minBatchSize is the size of a message of format 0 without key and value.
	minBatchSize = recordbatch.LogOverhead + 14
	// maxBatchSize is the size of the largest batch that is repaired. In larger batches, random damage looks like
	// one flipped bit too often.
	maxBatchSize = 16 << 20
)

// The checksum of a v2 batch is computed with this table, from the position crcStart to the end of the batch.
var castagnoli, crcStart = recordbatch.Checksum(2)

// declaredSize returns the size of the batch at the start of data, according to its length field. ok is false if that
// size is impossible, too large to repair, or larger than data.
func declaredSize(data []byte) (size int, ok bool) {
	if len(data) < minBatchSize {
		return 0, false
	}
	size = sizeFor(binary.BigEndian.Uint32(data[lengthPosition:]))
	return size, size >= minBatchSize && size <= min(len(data), maxBatchSize)
}

// sizeFor returns the size of a batch whose length field has these bits. The field is signed.
func sizeFor(length uint32) int { return recordbatch.LogOverhead + int(int32(length)) }

// decodes reports whether all records of a batch can be read.
func decodes(data []byte) bool {
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, data, 0)
	b.Data = data
	var d recordbatch.Decoder
	_, err := d.Inspect(&b)
	return err == nil
}
