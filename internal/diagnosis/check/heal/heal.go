package heal

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/heal/lineends"
	"github.com/kafsck/kafsck/recordbatch"
)

// Batch is a repaired batch.
type Batch struct {
	From, To int    // the damaged bytes from which it was made
	Data     []byte // the whole batch, with a right checksum unless it is Unproved
	How      string // Bit, Text, Records or Unproved
	Detail   string
	Lost     int64 // records that couldn't be kept
}

// How a batch was repaired.
const (
	Bit     = "bit"     // flipped bits were corrected, and the checksum matches
	Text    = "text"    // line endings were converted back, and the checksum matches
	Records = "records" // the undamaged records were put into a new batch
	// Unproved is a batch whose checksum is wrong although all its records can be read, so it is unknown which record
	// is damaged. It is returned unchanged. kafsck salvage --records may print it, but it is never written to a
	// segment.
	Unproved = "unproved"
)

// anyPosition is the file position for a parsed header whose Position isn't used.
const anyPosition = 0

// Damaged returns what can be recovered from data, the damaged bytes between two intact batches. expected is the
// offset with which the first damaged batch should begin. No batch with a lower offset is returned.
func Damaged(data []byte, expected int64) (all []Batch) {
	// The budgets keep crafted input from making the repair slow. Once they are used up, the rest stays unrepaired.
	scanBudget := newScanBudget(len(data))
	repairBudget := newRepairBudget(len(data))
	atBoundary := true // whether the position is known to be the start of a batch, and not inside a record's value
	for at := 0; at+recordbatch.MagicPosition < len(data); {
		if !scanBudget.spend(scanCost(data[at:])) {
			break
		}
		b, ok := repairFirst(data[at:], expected, repairBudget)
		// Away from a known boundary, b may be a batch inside a record's value, so it needs more proof.
		if !atBoundary {
			ok = ok && followedByBatches(data[at:], &b, scanBudget)
		}
		if !ok {
			if whole, ok := unproved(data[at:], expected); ok && atBoundary {
				whole.From, whole.To = at, whole.To+at
				all = append(all, whole)
			}
			at, atBoundary = nextCandidate(data, at, expected, atBoundary)
			if at < 0 {
				break
			}
			continue
		}
		atBoundary = true
		b.From, b.To = b.From+at, b.To+at
		all = append(all, b)
		at = b.To
		var h recordbatch.Batch
		recordbatch.ParseHeader(&h, b.Data, anyPosition)
		expected = h.LastOffset() + 1
	}
	return all
}

// followedByBatches reports whether likely headers follow one another from the end of b, the batch at the start of
// data, to the end of data. After a batch inside a record, the rest of the record follows instead. A header is
// "likely" if a broker could have written it; its checksum isn't verified.
func followedByBatches(data []byte, b *Batch, work *budget) bool {
	at := b.To
	for next := (recordbatch.Batch{}); at < len(data) && work.bytesLeft > 0; at += int(next.Size) {
		work.spend(recordbatch.HeaderSize)
		if !recordbatch.LikelyHeader(&next, data[at:], anyPosition) || next.Size > int64(len(data)-at) {
			return false
		}
	}
	return at == len(data)
}

// nextCandidate returns where the next batch may begin: at the end of the batch at
// position at, according to its length, or at the next likely header; −1 if
// there is none. atBoundary reports whether a batch of the log begins at that
// position.
func nextCandidate(data []byte, at int, expected int64, atBoundary bool) (int, bool) {
	var b recordbatch.Batch
	if recordbatch.LikelyHeader(&b, data[at:], anyPosition) && b.Size <= int64(len(data)-at) {
		end := at + int(b.Size)
		if end == len(data) {
			return -1, false // batches inside it are its payload
		}
		if recordbatch.LikelyHeader(&b, data[end:], anyPosition) && b.Offset >= expected {
			return end, atBoundary
		}
	}
	for at++; at+recordbatch.HeaderSize <= len(data); at++ {
		// Look for a v2 header. The offsets of one segment are less than 2^31 apart.
		isHeader := data[at+recordbatch.MagicPosition] == 2 && recordbatch.LikelyHeader(&b, data[at:], anyPosition)
		if isHeader && b.Offset >= expected && b.Offset-expected < 1<<31 {
			return at, false
		}
	}
	return -1, false
}

// repairFirst repairs the batch at the start of data. It rejects a batch that is already intact, because in
// the middle of damage such a batch must be part of a record's value.
func repairFirst(data []byte, expected int64, work *budget) (Batch, bool) {
	if size, ok := declaredSize(data); ok && recordbatch.Intact(data[:size]) {
		return Batch{}, false
	}
	// Only the last of these repairs, rescueRecords, loses records.
	repairs := []func([]byte, *budget) (Batch, bool){repairLengthOrMagic, repairOneBit, repairLineEndings, rescueRecords}
	for _, repair := range repairs {
		if b, ok := repair(data, work); ok && decodes(b.Data) {
			var h recordbatch.Batch
			recordbatch.ParseHeader(&h, b.Data, anyPosition)
			return b, h.Offset >= expected
		}
	}
	return Batch{}, false
}

// unproved returns the v2 batch at the start of data unchanged, if it is
// complete and all its records can be read. It rejects control batches, because
// a damaged marker can't be trusted.
func unproved(data []byte, expected int64) (Batch, bool) {
	var b recordbatch.Batch
	size, ok := declaredSize(data)
	if !ok || recordbatch.Intact(data[:size]) || !recordbatch.LikelyHeader(&b, data[:size], anyPosition) {
		return Batch{}, false
	}
	if b.IsLegacy() || b.IsControl() || b.Offset < expected || !decodes(data[:size]) {
		return Batch{}, false
	}
	return Batch{To: size, Data: data[:size:size], How: Unproved}, true
}

// repairLineEndings undoes the conversion of line endings, for example by FTP or git.
func repairLineEndings(data []byte, work *budget) (Batch, bool) {
	// One batch may only use a part of the budget. Lend that part to UndoIn, and take back what it doesn't use.
	const maxPerBatch = 32 << 20
	lent := min(work.bytesLeft, maxPerBatch)
	work.bytesLeft -= lent
	batch, end, change := lineends.UndoIn(data, &lent)
	work.bytesLeft += max(lent, 0)
	detail := "line endings were converted from " + string(change)
	return Batch{To: end, Data: batch, How: Text, Detail: detail}, batch != nil
}
