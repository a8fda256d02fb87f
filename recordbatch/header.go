package recordbatch

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"math"
)

// Sizes and positions within an entry of a log, in bytes.
const (
	// LogOverhead is the size of what the length field of an entry doesn't
	// count: the offset (8) and the length (4).
	LogOverhead = 12
	// MagicPosition is the position of the magic byte in every format.
	MagicPosition = 16
	// HeaderSize is the size of a v2 batch without records.
	HeaderSize = 61
	// crcStart is the first byte that the checksum of a v2 batch covers.
	crcStart = 21
	// legacyCRCStart is the first byte that the checksum of a v0 or v1 entry
	// covers.
	legacyCRCStart = 16
	// minMessageV0 and minMessageV1 are the smallest values of the length field
	// of legacy entries: no key, no value.
	minMessageV0 = 14
	minMessageV1 = 22
	minLengthV2  = HeaderSize - LogOverhead
	// minHeader is the least that a scan needs of an entry: offset, length, and
	// up to the magic (FileLogInputStream.HEADER_SIZE_UP_TO_MAGIC).
	minHeader = MagicPosition + 1
	// maxHeader is the size of the largest header.
	maxHeader = HeaderSize
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Batch is one entry of a log: a v2 record batch, or a v0 or v1 message, which
// may be a wrapper around compressed messages. Fields that a format lacks have
// the values that Kafka's own classes return for it: −1, or false.
type Batch struct {
	Position int64 // of its first byte in the file
	Size     int64 // in bytes, including the header
	Magic    int8

	// Offset is the first eight bytes: the base offset of a v2 batch, the
	// offset of a legacy message, the offset of the last message of a legacy
	// wrapper.
	Offset               int64
	PartitionLeaderEpoch int32
	CRC                  uint32 // as stored
	Attributes           Attributes
	LastOffsetDelta      int32 // v2
	BaseTimestamp        int64 // v2; the delete horizon if the attributes have that bit
	MaxTimestamp         int64 // v2; a legacy message's timestamp (v0: −1)
	ProducerID           int64
	ProducerEpoch        int16
	BaseSequence         int32
	Count                int32 // v2: number of records as stored; legacy: −1

	// ComputedCRC is the checksum of the bytes in the file. It is set only if
	// the scan computed it, in which case Checked is true.
	ComputedCRC uint32
	Checked     bool

	// Data holds all bytes of the batch. They belong to the scanner and are
	// valid until its next step (or the release of the chunk). Data is nil if
	// only the header was read, and for a large batch, which is read from the open file on demand.
	Data   []byte
	source io.ReaderAt // the source of the batch if Data is nil
}

// IsLegacy reports whether this is a v0 or v1 message. As in Kafka, that is any
// magic below 2.
func (b *Batch) IsLegacy() bool { return b.Magic < 2 }

// Codec returns the compression codec of the records.
func (b *Batch) Codec() Codec { return b.Attributes.Codec() }

// BaseOffset returns the offset field. For a legacy wrapper that is the offset
// of its last message; Decoder.Inspect finds the first one.
func (b *Batch) BaseOffset() int64 { return b.Offset }

// LastOffset returns the last offset that the batch was written with.
// Compaction keeps it even if it removes that record.
func (b *Batch) LastOffset() int64 {
	if b.IsLegacy() {
		return b.Offset
	}
	return b.Offset + int64(b.LastOffsetDelta)
}

// EndPosition returns the position after the batch's last byte.
func (b *Batch) EndPosition() int64 { return b.Position + b.Size }

// LastSequence returns the sequence number of the last record, −1 if there is
// none.
func (b *Batch) LastSequence() int32 {
	if b.IsLegacy() || b.BaseSequence == -1 {
		return -1
	}
	return AddSequence(b.BaseSequence, b.LastOffsetDelta)
}

// TimestampType reports who set the timestamps.
func (b *Batch) TimestampType() TimestampType {
	switch {
	case b.Magic == 0:
		return NoTimestampType
	case b.Attributes&logAppendTimeBit != 0:
		return LogAppendTime
	}
	return CreateTime
}

// IsTransactional reports whether the batch belongs to a transaction.
func (b *Batch) IsTransactional() bool { return !b.IsLegacy() && b.Attributes.IsTransactional() }

// IsControl reports whether the batch holds control records.
func (b *Batch) IsControl() bool { return !b.IsLegacy() && b.Attributes.IsControl() }

// DeleteHorizonMs returns the time from which the cleaner may drop the
// tombstones of the batch, in epoch milliseconds.
func (b *Batch) DeleteHorizonMs() (ms int64, ok bool) {
	if b.IsLegacy() || !b.Attributes.HasDeleteHorizon() {
		return 0, false
	}
	return b.BaseTimestamp, true
}

// FirstTimestamp returns the timestamp of the first record, as far as the header shows it.
// Where it doesn't, as in a wrapper or with a delete horizon, that is MaxTimestamp.
func (b *Batch) FirstTimestamp() int64 {
	if b.IsLegacy() || b.Attributes.HasDeleteHorizon() || b.TimestampType() == LogAppendTime {
		return b.MaxTimestamp
	}
	return b.BaseTimestamp
}

// Valid reports whether the checksum was computed and matches the stored one.
// As with Kafka's isValid, a v2 batch shorter than its header is never valid.
func (b *Batch) Valid() bool {
	return b.Checked && b.CRC == b.ComputedCRC && (b.IsLegacy() || b.Size >= HeaderSize)
}

// AddSequence adds to a sequence number, which wraps from 2^31−1 to 0
// (DefaultRecordBatch.incrementSequence).
func AddSequence(sequence, increment int32) int32 {
	if sequence > math.MaxInt32-increment {
		return increment - (math.MaxInt32 - sequence) - 1
	}
	return sequence + increment
}

// parseHeader decodes as much of an entry's header as data holds; data has at
// least minHeader bytes. Fields past the end of data keep their "none" value.
// Nothing is validated here.
func parseHeader(b *Batch, data []byte, position int64) {
	// Each field is written once: this runs for every batch.
	b.Position, b.Offset = position, int64(binary.BigEndian.Uint64(data))
	b.Size, b.Magic = LogOverhead+int64(int32(binary.BigEndian.Uint32(data[8:]))), int8(data[MagicPosition])
	b.PartitionLeaderEpoch = int32(binary.BigEndian.Uint32(data[12:]))
	b.ComputedCRC, b.Checked, b.Data, b.source = 0, false, nil, nil
	if b.Magic < 2 || len(data) < HeaderSize {
		parseShortHeader(b, data)
		return
	}
	b.CRC = binary.BigEndian.Uint32(data[17:])
	b.Attributes = Attributes(binary.BigEndian.Uint16(data[21:]))
	b.LastOffsetDelta = int32(binary.BigEndian.Uint32(data[23:]))
	b.BaseTimestamp = int64(binary.BigEndian.Uint64(data[27:]))
	b.MaxTimestamp = int64(binary.BigEndian.Uint64(data[35:]))
	b.ProducerID = int64(binary.BigEndian.Uint64(data[43:]))
	b.ProducerEpoch = int16(binary.BigEndian.Uint16(data[51:]))
	b.BaseSequence = int32(binary.BigEndian.Uint32(data[53:]))
	b.Count = int32(binary.BigEndian.Uint32(data[57:]))
}

// parseShortHeader completes parseHeader for a legacy message, and for a batch
// whose header is cut.
func parseShortHeader(b *Batch, data []byte) {
	b.CRC, b.Attributes, b.LastOffsetDelta = 0, 0, 0
	b.BaseTimestamp, b.MaxTimestamp, b.Count = -1, -1, -1
	b.ProducerID, b.ProducerEpoch, b.BaseSequence = -1, -1, -1
	if !b.IsLegacy() {
		return
	}
	b.PartitionLeaderEpoch, b.CRC = -1, binary.BigEndian.Uint32(data[12:])
	if len(data) > 17 { // the attributes follow the magic, and in v1 an 8-byte timestamp follows them
		b.Attributes = Attributes(data[17])
	}
	if b.Magic == 1 && len(data) >= 26 {
		b.MaxTimestamp = int64(binary.BigEndian.Uint64(data[18:]))
	}
}

// Checksum returns the polynomial of an entry's checksum, and the first byte that it
// covers: CRC-32C from byte 21 in v2, CRC-32 (IEEE) from byte 16 in v0 and v1.
func Checksum(magic int8) (table *crc32.Table, start int64) {
	if magic < 2 {
		return crc32.IEEETable, legacyCRCStart
	}
	return castagnoli, crcStart
}

// checksum computes the checksum of a whole entry.
func checksum(magic int8, data []byte) uint32 {
	table, start := Checksum(magic)
	return crc32.Checksum(data[min(start, int64(len(data))):], table)
}

// smallestLength returns the smallest legal value of the length field.
func smallestLength(magic int8) int64 {
	switch magic {
	case 0:
		return minMessageV0
	case 1:
		return minMessageV1
	}
	return minLengthV2
}

// hasValidFormat reports whether the format is known and the length is legal for it.
func (b *Batch) hasValidFormat() bool {
	return b.Magic >= 0 && b.Magic <= 2 && b.Size-LogOverhead >= smallestLength(b.Magic)
}

// plausible reports whether a broker could have written the header. A scan uses it to find the boundaries of
// batches around damage, and, if only the boundaries are wanted, to decide whether it can skip a checksum. It is never
// the reason to reject a batch that is in its expected place and has a valid checksum.
func plausible(b *Batch, data []byte) bool {
	if b.Size-LogOverhead < smallestLength(b.Magic) || b.Offset < 0 {
		return false
	}
	switch b.Magic {
	case 0, 1:
		return plausibleMessage(b, data)
	case 2:
		return len(data) >= HeaderSize &&
			b.PartitionLeaderEpoch >= -1 &&
			b.Attributes.Unknown() == 0 && b.Codec().Valid() &&
			b.LastOffsetDelta >= 0 &&
			b.Count >= 0 && int64(b.Count) <= int64(b.LastOffsetDelta)+1 &&
			b.ProducerID >= -1 && b.ProducerEpoch >= -1 && b.BaseSequence >= -1
	}
	return false
}

// plausibleMessage checks that the key length of a legacy message fits into it.
// If data holds enough of the message, it also checks that key and value fill
// it exactly.
func plausibleMessage(b *Batch, data []byte) bool {
	if b.Attributes&^(codecMask|logAppendTimeBit) != 0 || b.Codec() > CodecLZ4 {
		return false
	}
	keyAt := int64(18) // the key's length follows the attributes, and in v1 the 8-byte timestamp
	if b.Magic == 1 {
		keyAt = 26
	}
	if int64(len(data)) < keyAt+4 {
		return false
	}
	key := int64(int32(binary.BigEndian.Uint32(data[keyAt:])))
	if key < -1 {
		return false
	}
	valueAt := keyAt + 4 + max(key, 0)
	if valueAt+4 > b.Size {
		return false
	}
	if valueAt+4 > int64(len(data)) {
		return true
	}
	value := int64(int32(binary.BigEndian.Uint32(data[valueAt:])))
	return value >= -1 && valueAt+4+max(value, 0) == b.Size
}

// ParseHeader decodes the header of the entry at the start of data, without
// validating anything: for readers with rules of their own. position is the
// entry's position in its file. data holds at least the 17 bytes up to the
// magic; fields past its end keep their "none" value. b.Data is not set.
func ParseHeader(b *Batch, data []byte, position int64) { parseHeader(b, data, position) }

// Intact reports whether data is exactly one entry of a log with a right
// checksum.
func Intact(data []byte) bool {
	if len(data) <= MagicPosition {
		return false
	}
	var b Batch
	parseHeader(&b, data, 0)
	return b.hasValidFormat() && b.Size == int64(len(data)) && b.CRC == checksum(b.Magic, data)
}

// LikelyHeader parses the start of an entry like ParseHeader, from any number
// of bytes, and reports whether a broker could have written it.
func LikelyHeader(b *Batch, data []byte, position int64) bool {
	if len(data) < minHeader {
		return false
	}
	parseHeader(b, data, position)
	return plausible(b, data)
}

// WithOffset returns a copy of a batch with another offset and leader epoch in its header,
// which the checksum doesn't cover. A v0 or v1 message has no leader epoch, and only gets the offset.
func WithOffset(batch []byte, offset int64, epoch int32) []byte {
	b := append([]byte(nil), batch...)
	binary.BigEndian.PutUint64(b, uint64(offset))
	if len(b) > MagicPosition && b[MagicPosition] >= 2 {
		binary.BigEndian.PutUint32(b[LogOverhead:], uint32(epoch))
	}
	return b
}
