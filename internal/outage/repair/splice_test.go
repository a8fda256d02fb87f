package repair

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

type fullWriter struct{}

func (fullWriter) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestAFailedWriteEndsTheSegment(t *testing.T) {
	for lost := range int64(2) { // the first batch is a placeholder, and then a record
		r := zooKeeper(t, "abc|d").zero(0, lost).acceptLoss().plan().replica(0)
		_, err := r.Log.WriteSegment(t.Context(), fullWriter{}, r.Log.Target.Writes[0])
		repairtest.Equal(t, "the error is returned", errors.Is(err, syscall.ENOSPC), true)
	}
}
