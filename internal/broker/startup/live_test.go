//go:build unix

package startup_test

import (
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// With a running broker, the plan includes a segment that is deleted while the
// plan is made: the plan describes the moment when it was begun.
func TestSegmentThatGoes(t *testing.T) {
	for _, live := range []bool{true, false} {
		path, logs := locktest.Logs(t, live, batchtest.OneRecord(0), batchtest.OneRecord(1))
		p, err := logdir.Disk.Partition(path)
		if err != nil {
			t.Fatal(err)
		}
		o := startup.Options{Version: kafkaversion.Latest, Interval: 4096, MaxIndexSize: 10 << 20, Reading: func(r io.ReaderAt) io.ReaderAt {
			locktest.Remove(t, logs[1])
			return r
		}}
		plan, err := startup.Partition(t.Context(), p, o)
		if live && (err != nil || !plan.Loads || len(plan.Segments) != 2) || !live && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("broker %v: %+v %v", live, plan, err)
		}
	}
}
