//go:build unix

package salvage

import (
	"io"
	"os"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Data that a broker removes after the salvage began is still salvaged, and
// data that it is writing isn't left out.
func TestPartitionThatIsInUse(t *testing.T) {
	for _, live := range []bool{true, false} {
		path, logs := locktest.Logs(t, live, batchtest.OneRecord(0), slices.Concat(batchtest.OneRecord(1), batchtest.OneRecord(2)[:50]))
		c := call{Paths: []string{path}}
		c.Store.Reading = func(r io.ReaderAt) io.ReaderAt { return onRead{r, func() { locktest.Remove(t, logs[1]) }} }
		n := 0
		r := visitRecords(t, c, false, func(*Found) error { n++; return nil })
		var left []string
		for _, l := range r.left {
			left = append(left, l.Reason)
		}
		s := r.summaries[0]
		if live && (n != 2 || s.Outcome.ExitCode() != 0 || !slices.Equal(left, []string{BeingWritten})) || !live && (n != 1 || s.Outcome.ExitCode() != 1) {
			t.Errorf("broker %v: %d records, left %q, %+v", live, n, left, s)
		}
	}
}

type onRead struct {
	io.ReaderAt
	do func()
}

func (r onRead) ReadAt(p []byte, position int64) (int, error) {
	r.do()
	return r.ReaderAt.ReadAt(p, position)
}

// A repair reads only the first batch of thousands of segments.
func TestStoppingEarlyClosesTheLog(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would close it too
	logs := intact.Logs(storetest.Open(t, replicaOf(t, "a=1 b=1 c=1")).Targets()[0].Partition.Logs(), nil)
	before, _ := os.ReadDir("/dev/fd")
	for range 100 {
		for range intact.Read(t.Context(), logs, intact.Options{}) {
			break
		}
	}
	if after, _ := os.ReadDir("/dev/fd"); len(after) > len(before)+50 {
		t.Errorf("%d files were open, and now %d", len(before), len(after))
	}
}
