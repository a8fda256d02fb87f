package crash

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// In a preallocated log, the file doesn't end where a write was interrupted. Zeros take the place of the rest of the batch,
// so that a scan finds a wrong checksum, a wrong length or garbage. This file tells that from a batch that was complete.

// IsUnfinished reports whether a log has only the beginning of a batch at a position, and then zeros up to its end. It is false
// if the batch may have been complete. The caller must know that the zeros are unused space.
func IsUnfinished(p *logdir.Partition, log *logdir.Entry, position int64) bool {
	file, size, err := log.Open()
	if err != nil {
		return false
	}
	defer file.Close()
	batch := declaredBatchBeforeZeros(file, size, position)
	written := int64(len(bytes.TrimRight(batch, "\x00")))
	if written <= endOfLengthField { // less than any message
		return written > 0
	}
	// A few zeros may be the batch's own. A kill or a full disk stops a write between two sectors.
	end := position + int64(len(batch))
	lacksItsEnd := int64(len(batch))-written >= unusualZeros || position+written <= (end-1)/sectorSize*sectorSize
	if !lacksItsEnd || !isTornAfter(batch, written) || isCorrectable(file, position, end) {
		return false
	}
	votes := logcheck.VotesOf(p, logdir.KindHighWatermarks, logdir.KindRecoveryPoints, logdir.KindProducerSnapshot, logdir.KindLeaderEpochCheckpoint)
	baseOffset := int64(binary.BigEndian.Uint64(batch))
	return votes.Reach() <= baseOffset
}

// declaredBatchBeforeZeros returns as many bytes as the header at a position declares, or nil unless only zeros follow them.
func declaredBatchBeforeZeros(file io.ReaderAt, size, position int64) []byte {
	var header [endOfLengthField]byte
	if n, _ := file.ReadAt(header[:], position); n < len(header) {
		return nil
	}
	const lengthField = 8
	end := position + endOfLengthField + int64(binary.BigEndian.Uint32(header[lengthField:]))
	if end > size || end-position > largestToCorrect {
		return nil
	}
	// The first test is cheap, and rules out nearly all other damage.
	reachesZeros := onlyZeros(file, end, min(size, end+unusualZeros)) &&
		(end == size || errors.Is(firstFault(file, size, end), recordbatch.ErrZeroTail))
	if !reachesZeros {
		return nil
	}
	batch := make([]byte, end-position)
	if n, _ := file.ReadAt(batch, position); n < len(batch) {
		return nil
	}
	return batch
}

// isTornAfter reports whether a log would end in a torn batch if it had only the written bytes of this one. A complete batch
// whose length is too large doesn't count. It ends in some of the zeros, where its checksum is right.
func isTornAfter(batch []byte, written int64) bool {
	for end := written + 1; end < min(written+unusualZeros, int64(len(batch))); end++ {
		if errors.Is(firstFault(bytes.NewReader(batch), end, 0), recordbatch.ErrBadSize) {
			return false
		}
	}
	return errors.Is(firstFault(bytes.NewReader(batch), written, 0), recordbatch.ErrTornTail)
}

// firstFault returns what a scan finds wrong at a position, or nil.
func firstFault(file io.ReaderAt, size, position int64) error {
	for _, err := range recordbatch.NewScanner(file, size, recordbatch.Options{From: position}).Batches() {
		return err
	}
	return nil
}
