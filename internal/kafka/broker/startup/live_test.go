//go:build unix

package startup_test

import (
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// With a running broker, the plan includes a segment that is deleted while the
// plan is made: the plan describes the moment when it was begun.
func TestSegmentThatGoes(t *testing.T) {
	for _, live := range []bool{true, false} {
		path, logs := locktest.Logs(t, live, batchtest.OneRecord(0), batchtest.OneRecord(1))
		p, err := logdir.NewFS(t.Context(), logdir.FSOptions{Reading: func(r io.ReaderAt) io.ReaderAt {
			return removing{r, func() { locktest.Remove(t, logs[1]) }}
		}}).Partition(path)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := startup.Partition(t.Context(), p, defaults())
		if live && (err != nil || !plan.Loads || len(plan.Segments) != 2) || !live && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("broker %v: %+v %v", live, plan, err)
		}
	}
}

// removing removes a file before it reads.
type removing struct {
	io.ReaderAt
	remove func()
}

func (r removing) ReadAt(p []byte, position int64) (int, error) {
	r.remove()
	return r.ReaderAt.ReadAt(p, position)
}
