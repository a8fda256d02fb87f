package startup

import (
	"bytes"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/finding"
)

// blameZeroTail gives a more specific reason to the failure of a simulated startup that found no batch at position.
// If the rest of the log is all zeros, it replaces the general reasonFails with LogZeroTail, which the user then sees
// as the cause. It has to read the log, because the broker throws the same exception for zeros in the middle of a log.
// It always returns failure.
func (l *load) blameZeroTail(failure error, log io.ReaderAt, position, size int64) error {
	f, isFailure := errors.AsType[*Failure](failure)
	if !isFailure || f.Reason != reasonFails || position >= size {
		return failure
	}
	buffer := make([]byte, 64<<10)
	for position < size {
		chunk := buffer[:min(int64(len(buffer)), size-position)]
		n, _ := log.ReadAt(chunk, position) // after a read error, the general reason is still true
		allZeros := n == len(chunk) && bytes.Count(chunk, []byte{0}) == n
		if !allZeros || l.ctx.Err() != nil {
			return failure
		}
		position += int64(n)
	}
	f.Reason = string(finding.LogZeroTail)
	return failure
}
