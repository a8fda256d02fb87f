package startup

import (
	"bytes"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/finding"
)

// blameZeroTail returns failure, the error with which reading a log has stopped where a batch should begin. If the
// log has only zeros from that position to its size, it first makes that the Reason of the Failure. The broker's
// exception doesn't show this, because it is the same for zeros in the middle of a log.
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
