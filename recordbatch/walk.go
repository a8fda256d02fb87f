package recordbatch

// After a damaged batch, a scan searches for the next intact one. What it finds may be only the value of a record, as
// in a topic that stores segments. This file tests that by following the lengths of the damaged batch's records.

// walk follows the records of a damaged batch, one after the other.
type walk struct {
	batch       int64 // the position of the batch
	end         int64 // of the batch, as its length says, but at least 1; 0 means that no walk has begun
	at          int64 // of the next record
	broken      bool  // the next record can't be read
	offsetDelta int32 // offset delta of the previous record
}

// endOfRecordByWalk follows the records of an uncompressed batch whose header is at
// position from. found is where the search has found an intact batch. The result is the end of the record that
// contains found, or −1 if the records don't lead there. Bytes after found may be damaged or missing.
func (insp *inspector) endOfRecordByWalk(from, found int64) (int64, error) {
	w := &insp.walk
	// Continue the previous walk if it was in the same batch and hasn't passed found. Otherwise start over.
	if w.batch != from || found < w.at || w.end == 0 {
		var header [maxHeader]byte
		head, err := insp.peek(header[:], from)
		if err != nil {
			return -1, err
		}
		var b Batch
		likely := LikelyHeader(&b, head, from) && !b.IsLegacy() && b.Codec() == CodecNone
		*w = walk{batch: from, end: max(b.EndPosition(), 1), at: from + HeaderSize, broken: !likely, offsetDelta: -1}
	}
	for !w.broken && w.at < found {
		var buffer [maxRecordHead]byte
		head, err := insp.peek(buffer[:], w.at)
		if err != nil {
			return -1, err
		}
		record, ok := parseRecordHead(head)
		end := w.at + record.size
		switch {
		case !ok || record.offsetDelta <= w.offsetDelta || end > w.end: // not a possible next record of this batch
			w.broken = true
		case found < end && insp.image:
			// In a disk image, the next sector may belong to another file. So the batch at found only counts as
			// part of this record if it is exactly where the value begins.
			return insp.beginsValue(w.at, end, record.value, found)
		case found < end:
			return min(end, insp.end), nil
		default:
			w.at, w.offsetDelta = end, record.offsetDelta
		}
	}
	return -1, nil
}

// beginsValue returns end if the value of the record at position begins at
// found, or −1. value is the position of the value's length within the record.
func (insp *inspector) beginsValue(position, end, value, found int64) (int64, error) {
	var buffer [5]byte
	length, err := insp.peek(buffer[:], position+value)
	if _, n := varint(length, 0); err != nil || position+value+int64(n) != found {
		return -1, err
	}
	return min(end, insp.end), nil
}
