package crash

import (
	"bytes"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/heal"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// If a file's new size reaches the disk before its content, a torn batch is continued by zeros. They can begin at any
// byte, because the kernel may have written a page while the broker had filled only a part of it. This file tells such a
// batch from one with other damage.

const (
	// sectorSize is the smallest unit that a disk writes, in bytes.
	sectorSize = 512
	// unusualZeros is more zero bytes than an ordinary batch ends in. A transaction marker ends in up to 7.
	unusualZeros = 16
	// endOfLengthField is the position in a batch after its base offset and its length.
	endOfLengthField = 12
	// largestToCorrect limits the memory for a batch that may only have a flipped bit.
	largestToCorrect = 16 << 20
)

// isPartlyUnwritten reports whether zeros have replaced the end of the damaged batch of a finding.
func isPartlyUnwritten(log *logdir.Entry, f *finding.Finding) bool {
	file, size, err := log.Open()
	if err != nil {
		return false
	}
	defer file.Close()
	end := f.EndPosition
	hasZeros := func(from, to int64) bool { return f.Position < from && to <= size && onlyZeros(file, from, to) }
	if f.Code == finding.BatchBadSize { // the zeros have taken its length, so the finding reaches to the end of the file
		return hasZeros(f.Position+endOfLengthField, min(end, f.Position+sectorSize))
	}
	if hasZeros(end-unusualZeros, end) {
		return true
	}
	// A few zeros may be the batch's own, so they must fill its last sector, or go on after it.
	lastSector := (end - 1) / sectorSize * sectorSize
	mayBeUnwritten := hasZeros(lastSector, end) || hasZeros(end-1, end+unusualZeros)
	return mayBeUnwritten && !isCorrectable(file, f.Position, end)
}

func onlyZeros(file io.ReaderAt, from, to int64) bool {
	data := make([]byte, max(0, to-from))
	n, _ := file.ReadAt(data, from) // a short read has too few zeros
	return bytes.Count(data[:n], []byte{0}) == len(data)
}

// isCorrectable reports whether the checksum of a damaged batch shows which of its bits were flipped.
func isCorrectable(file io.ReaderAt, position, end int64) bool {
	size := end - position
	if size < recordbatch.HeaderSize || size > largestToCorrect {
		return false
	}
	data := make([]byte, size)
	n, _ := file.ReadAt(data, position)
	const anyOffset = 0
	return slices.ContainsFunc(heal.Damaged(data[:n], anyOffset), func(b heal.Batch) bool { return b.How == heal.Bit })
}
