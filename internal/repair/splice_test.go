package repair

import (
	"errors"
	"syscall"
	"testing"
)

type fullWriter struct{}

func (fullWriter) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestAFailedWriteEndsTheSegment(t *testing.T) {
	for lost := range int64(2) { // the first batch is a placeholder, and then a record
		p, r := zooKeeper(t, "abc|d").zero(0, lost).acceptLoss().plan().replica(0)
		err := p.writeSegment(t.Context(), fullWriter{}, r.repairedLog.Writes[0], nil)
		equal(t, "the error is returned", errors.Is(err, syscall.ENOSPC), true)
	}
}
