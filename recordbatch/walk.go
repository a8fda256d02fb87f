package recordbatch

// After a damaged batch, a scan searches for the next intact one. What it finds may be only the value
// of a record, as in a topic that stores segments. This file tests that by following the lengths of
// the damaged batch's records.

// walk follows the records of a damaged batch, one after the other.
type walk struct {
	batch   int64 // its position
	end     int64 // of the batch, as its length says
	at      int64 // of the next record
	broken  bool  // that record can't be read
	ordinal int32 // offset delta of the previous record
}

// leadsInto follows the records of an uncompressed batch whose header is at
// position from. It returns the end of the record that contains position found,
// or −1 if the records don't lead there. Bytes after found may be damaged or
// missing.
func (j *inspector) leadsInto(from, found int64) (int64, error) {
	w := &j.walk
	if w.batch != from || found < w.at || w.end == 0 {
		var header [maxHeader]byte
		head, err := j.peek(header[:], from)
		if err != nil {
			return -1, err
		}
		var b Batch
		likely := LikelyHeader(&b, head, from) && !b.IsLegacy() && b.Codec() == CodecNone
		*w = walk{batch: from, end: max(b.EndPosition(), 1), at: from + HeaderSize, broken: !likely, ordinal: -1}
	}
	for !w.broken && w.at < found {
		var buffer [maxRecordHead]byte
		head, err := j.peek(buffer[:], w.at)
		if err != nil {
			return -1, err
		}
		record, ok := parseRecordHead(head)
		end := w.at + record.size
		switch {
		case !ok || record.ordinal <= w.ordinal || end > w.end:
			w.broken = true
		case found < end && j.image: // another file may continue in the next sector
			return j.beginsValue(w.at, end, record.value, found)
		case found < end:
			return min(end, j.end), nil
		default:
			w.at, w.ordinal = end, record.ordinal
		}
	}
	return -1, nil
}

// beginsValue returns end if the value of the record at position begins at
// found, or −1.
func (j *inspector) beginsValue(position, end, value, found int64) (int64, error) {
	var buffer [5]byte
	length, err := j.peek(buffer[:], position+value)
	if _, n := varint(length, 0); err != nil || position+value+int64(n) != found {
		return -1, err
	}
	return min(end, j.end), nil
}
