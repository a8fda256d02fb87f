package indexcheck

import (
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// If a .txnindex is deleted or cut between entries, nothing in it looks wrong, but read_committed consumers get aborted
// records. A Screen therefore searches a limited part of the log for abort markers that the index lacks. A segment that
// fails the Screen gets the full check, which reads its whole log.

// Aborts is what the other segments of a partition show about aborted transactions.
type Aborts uint8

// The values of Aborts, from the least suspicion of a missing .txnindex to the most.
const (
	NoAborts     Aborts = iota
	SomeAborts          // a segment has a .txnindex
	AbortsAround        // the segments next to this one suggest that it has one too
)

// lacksAbort reports whether the log has an abort marker without an entry in the .txnindex,
// which may be missing or cut. Only the log can show that.
func (s *Screen) lacksAbort() bool {
	reach := s.abortReach()
	if reach == 0 {
		return false
	}
	from := int64(0)
	if hasEntries := s.txns.slots > 0; hasEntries && reach < s.LogSize {
		from = s.positionBefore(s.txns.last.offset) // a cut .txnindex lacks the markers after its last entry
	}
	var decoder recordbatch.Decoder
	hasRecords := make(map[int64]bool) // by producer: since its last marker
	for b, err := range recordbatch.Headers(s.Log, s.LogSize, from) {
		if err != nil || b.Position-from > reach {
			break
		}
		if !b.IsTransactional() {
			continue
		}
		// An abort marker needs no entry if its transaction has no records, and the cleaner leaves many such
		// markers. If a producer's first batch here is a marker, its records are assumed to precede the part that
		// is read, unless compaction may have removed them.
		has, seen := hasRecords[b.ProducerID]
		beganEarlier := !seen && !s.Compacted // its records precede the part that is read
		needsEntry := has || beganEarlier
		hasRecords[b.ProducerID] = !b.IsControl()
		if !b.IsControl() || !needsEntry {
			continue
		}
		if _, indexed := slices.BinarySearch(s.markers, b.Offset); !indexed && s.isAbort(*b, &decoder) {
			return true
		}
	}
	return false
}

// abortReach returns how many bytes of the log are searched for an abort marker. Most
// segments rightly have no .txnindex, so a large one is read whole only on suspicion.
func (s *Screen) abortReach() int64 {
	// A small log is read completely. Of a larger one, 1/share is read, but no fewer than least bytes.
	const small, least, share = 256 << 10, 32 << 10, 256
	hasEntries := s.txns.slots > 0
	noSignOfAborts := !hasEntries && !s.transactional && s.Aborts == NoAborts
	switch {
	case s.active(), noSignOfAborts: // active indexes are still being written, or will be rebuilt
		return 0
	case s.LogSize <= small, !hasEntries && s.Aborts == AbortsAround:
		return s.LogSize
	}
	return max(least, s.LogSize/share)
}

// isAbort reports whether the control batch with this header is an abort marker.
func (s *Screen) isAbort(b recordbatch.Batch, decoder *recordbatch.Decoder) bool {
	const largestMarker = 256
	if b.Size > largestMarker {
		return false
	}
	b.Data = make([]byte, b.Size)
	if n, _ := s.Log.ReadAt(b.Data, b.Position); n < len(b.Data) {
		return true // fail the Screen, so that the full check reports the read error
	}
	decoder.Reset(&b)
	if !decoder.Next() {
		return false
	}
	marker, err := recordbatch.ParseControl(decoder.Record())
	return err == nil && marker.Type == recordbatch.ControlAbort
}
