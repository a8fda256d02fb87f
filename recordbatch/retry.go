package recordbatch

import (
	"bytes"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// classifyTries is how often a position is classified again because its header
// changed meanwhile. A batch is written at once, so two tries are usually
// enough.
const classifyTries = 4

// rereadCredit is how many bytes a scan may always read again, to make sure that
// what looked like damage wasn't a batch being written. The limit grows by
// directPerByte (4) bytes for each byte of the file before the position.
const rereadCredit = 64 << 20

// classifyWithRetries finds out what is wrong at position, and takes into account that a broker
// may be appending to the file: into the zeros of a preallocated segment, or to the
// torn batch at the end. What the scan read as zeros, or as half a batch, may
// be a whole batch a moment later. Batches are written in order
// (FileRecords.append): the bytes after position have not changed unless those
// at position have.
//
// The Item's Err describes the damage, and is nil if the batch is intact after all. The error result is for a failure
// to read the file.
func (insp *inspector) classifyWithRetries(position int64) (Item, error) {
	var before, after [maxHeader]byte
	n := min(insp.end-position, maxHeader)
	for try := 1; ; try++ {
		if err := blocks.ReadFull(insp.r, before[:n], position); err != nil {
			return Item{}, err
		}
		item, err := insp.classify(position)
		if err != nil || item.Err == nil || try == classifyTries {
			return item, err
		}
		if err := blocks.ReadFull(insp.r, after[:n], position); err != nil {
			return Item{}, err
		}
		// Even if the header is unchanged, the broker may have written the rest of the batch meanwhile.
		if bytes.Equal(before[:n], after[:n]) {
			intact, err := insp.intactNow(after[:n], position)
			if err != nil || !intact {
				return item, err
			}
		}
		// The file has changed, so the inspector's cached search results and checksums are stale.
		insp.forget()
	}
}

// intactNow reads the entry with this header again and reports whether it is
// intact now. It returns false if the read budget is spent: a log with so much
// apparent damage isn't just being written to.
func (insp *inspector) intactNow(head []byte, position int64) (bool, error) {
	if len(head) < minHeader {
		return false, nil
	}
	var b Batch
	parseHeader(&b, head, position)
	if !insp.validLength(&b) || insp.bytesReread+b.Size > rereadCredit+directPerByte*position {
		return false, nil
	}
	insp.bytesReread += b.Size
	p, start := checksumRuleOf(b.Magic)
	crc, err := insp.checksumByReading(p, position+start, b.EndPosition())
	return crc == b.CRC, err
}
