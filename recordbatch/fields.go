package recordbatch

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"strings"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// Field is one field of a header: its position in the entry, its name, and its
// value as text.
type Field struct {
	Start, Size int // bytes from the start of the entry
	Name        string
	Value       string
}

// layoutV2, layoutV0 and layoutV1 describe the headers as tables, for docs/format.md
// and HeaderFields.
var layoutV2 = []Field{
	{0, 8, "baseOffset", ""}, {8, 4, "length", ""}, {12, 4, "partitionLeaderEpoch", ""},
	{16, 1, "magic", ""}, {17, 4, "crc", ""}, {21, 2, "attributes", ""}, {23, 4, "lastOffsetDelta", ""},
	{27, 8, "baseTimestamp", ""}, {35, 8, "maxTimestamp", ""}, {43, 8, "producerId", ""},
	{51, 2, "producerEpoch", ""}, {53, 4, "baseSequence", ""}, {57, 4, "count", ""},
}

var layoutV0 = []Field{
	{0, 8, "offset", ""}, {8, 4, "length", ""}, {12, 4, "crc", ""}, {16, 1, "magic", ""}, {17, 1, "attributes", ""},
}

var layoutV1 = append(layoutV0[:len(layoutV0):len(layoutV0)], Field{18, 8, "timestamp", ""})

// Layout returns the header of the given format as a table with empty values.
func Layout(magic int8) []Field {
	switch {
	case magic == 0:
		return layoutV0
	case magic < 2:
		return layoutV1
	}
	return layoutV2
}

// HeaderFields returns the fields of b's header with their values as text.
// b.Data must hold the header.
func HeaderFields(b *Batch) []Field {
	layout := Layout(b.Magic)
	fields := make([]Field, 0, len(layout))
	for _, f := range layout {
		if f.Start+f.Size > len(b.Data) {
			break
		}
		f.Value = fieldValue(b, f)
		fields = append(fields, f)
	}
	return fields
}

// ReadUnframed reads the bytes from one position up to another as one batch, whatever its length field says. It is for
// [HeaderFields] and [Decoder.Fields], to explain damaged bytes. An unknown magic is taken for 2. If the bytes are too
// many to be held in memory, Data has only the header, and the checksum isn't computed.
func ReadUnframed(r io.ReaderAt, from, to int64) (*Batch, error) {
	size := max(0, to-from)
	loaded := size
	if size > maxLoaded {
		loaded = maxHeader
	}
	data := make([]byte, loaded)
	if err := blocks.ReadFull(r, data, from); err != nil {
		return nil, err
	}
	var header [maxHeader]byte // zeros stand in for the fields that are cut off
	copy(header[:], data)
	if header[MagicPosition] > 2 || len(data) <= MagicPosition {
		header[MagicPosition] = 2
	}
	b := new(Batch)
	parseHeader(b, header[:], from)
	b.Size = size
	b.Data = data
	if _, start := Checksum(b.Magic); loaded == size && size >= start {
		b.ComputedCRC = checksum(b.Magic, data)
		b.Checked = true
	}
	return b, nil
}

func fieldValue(b *Batch, f Field) string {
	n := signed(b.Data[f.Start : f.Start+f.Size])
	switch f.Name {
	case "length":
		if declared := LogOverhead + n; declared != b.Size {
			return fmt.Sprintf("%d, so %d bytes in all, but %d are there", n, declared, b.Size)
		}
		return fmt.Sprintf("%d, so %d bytes in all", n, b.Size)
	case "crc":
		return batchChecksumText(b)
	case "attributes":
		return attributesText(b)
	case "lastOffsetDelta":
		return fmt.Sprintf("%d, so the last offset is %d", n, b.LastOffset())
	case "baseTimestamp":
		if b.Attributes.HasDeleteHorizon() {
			return fmt.Sprintf("%d, the delete horizon", n)
		}
	}
	return fmt.Sprint(n)
}

// wrongKindOfChecksum explains a common mistake of clients: CRC-32 is the default in most languages.
const wrongKindOfChecksum = "the stored one is a correct CRC-32, but this format needs a CRC-32C"

func batchChecksumText(b *Batch) string {
	if !b.Checked {
		return fmt.Sprintf("%d, not verified", b.CRC)
	}
	text := checksumText(b.CRC, b.ComputedCRC)
	if b.CRC != b.ComputedCRC && !b.IsLegacy() && b.CRC == crc32.ChecksumIEEE(b.Data[crcStart:]) {
		text += "; " + wrongKindOfChecksum
	}
	return text
}

func checksumText(stored, computed uint32) string {
	if stored != computed {
		return fmt.Sprintf("%d, wrong, computed %d", stored, computed)
	}
	return fmt.Sprintf("%d, right", stored)
}

func attributesText(b *Batch) string {
	words := []string{"codec " + b.Codec().String(), b.TimestampType().String()}
	if !b.IsLegacy() {
		if b.IsTransactional() {
			words = append(words, "transactional")
		}
		if b.IsControl() {
			words = append(words, "control")
		}
		if b.Attributes.HasDeleteHorizon() {
			words = append(words, "delete horizon")
		}
		if unknown := b.Attributes.Unknown(); unknown != 0 {
			words = append(words, fmt.Sprintf("unknown bits %#x", uint16(unknown)))
		}
	}
	return strings.Join(words, ", ")
}

// signed decodes a big-endian two's complement number of 1, 2, 4 or 8 bytes.
func signed(b []byte) int64 {
	switch len(b) {
	case 1:
		return int64(int8(b[0]))
	case 2:
		return int64(int16(binary.BigEndian.Uint16(b)))
	case 4:
		return int64(int32(binary.BigEndian.Uint32(b)))
	}
	return int64(binary.BigEndian.Uint64(b))
}
