//go:build unix

package salvage

import (
	"io"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Data that a broker removes after the salvage began is still salvaged, and
// data that it is writing isn't left out.
func TestPartitionThatIsInUse(t *testing.T) {
	for _, live := range []bool{true, false} {
		path, logs := locktest.Logs(t, live, batchtest.OneRecord(0), slices.Concat(batchtest.OneRecord(1), batchtest.OneRecord(2)[:50]))
		jobs, _, err := Plan(&Request{Paths: []string{path}})
		if err != nil {
			t.Fatal(err)
		}
		var left []string
		o := DefaultOptions()
		o.Exit = exit
		o.Tell = func(object any) error {
			if l, ok := object.(*Left); ok {
				left = append(left, l.Reason)
			}
			return nil
		}
		o.Reading = func(r io.ReaderAt) io.ReaderAt {
			locktest.Remove(t, logs[1])
			return r
		}
		records := 0
		s, err := Records(t.Context(), &jobs[0], 0, 9, false, o, func(*Found) error {
			records++
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if live && (records != 2 || s.Exit != 0 || !slices.Equal(left, []string{BeingWritten})) || !live && (records != 1 || s.Exit != 1) {
			t.Errorf("broker %v: %d records, left %q, %+v", live, records, left, s)
		}
	}
}
