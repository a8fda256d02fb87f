package recordbatch

import "math"

// AppendValues is a fast path for a reader that needs only the values of a batch. It appends each
// of them to dst, followed by a separator. That works if the batch is uncompressed, and all its
// records are small, intact, without headers, and have rising offsets within the batch's range.
// The header must have their largest timestamp, and no unknown attributes.
// For any other batch it returns dst and false, and the caller must use a Decoder.
func (b *Batch) AppendValues(dst []byte, separator string) (out []byte, ok bool) {
	if b.Magic != 2 || b.Codec() != CodecNone || len(b.Data) <= HeaderSize || b.LastOffset() < b.Offset || b.Attributes.Unknown() != 0 {
		return dst, false
	}
	out = dst
	records, previous := b.Data[HeaderSize:], int32(-1)
	newest := int32(math.MinInt32)
	for range b.Count {
		s := measureShortRecord(records)
		needsDecoder := s.size == 0 // the record is large or malformed, or has headers
		if needsDecoder || s.offsetDelta <= previous {
			return dst, false
		}
		end := s.size - 1 // the value ends before the record's last byte, which is its header count of 0
		out = append(out, records[end-max(0, int(s.content.valueSize)):end]...)
		if len(separator) == 1 { // appending one byte avoids a call to memmove
			out = append(out, separator[0])
		} else {
			out = append(out, separator...)
		}
		records = records[s.size:]
		previous = s.offsetDelta
		newest = max(newest, s.timestampDelta)
	}
	timestampFits := b.TimestampType() == LogAppendTime || b.BaseTimestamp+int64(newest) == b.MaxTimestamp
	if len(records) > 0 || previous > b.LastOffsetDelta || !timestampFits {
		return dst, false
	}
	return out, true
}
