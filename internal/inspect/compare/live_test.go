//go:build unix

package compare

import (
	"io"
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Replicas are compared as they were when they were opened, up to the point where a
// broker is writing.
func TestReplicaThatIsInUse(t *testing.T) {
	still, _ := locktest.Logs(t, false, batchtest.OneRecord(0), batchtest.OneRecord(1))
	for _, live := range []bool{true, false} {
		used, logs := locktest.Logs(t, live, batchtest.OneRecord(0), slices.Concat(batchtest.OneRecord(1), batchtest.OneRecord(2)[:50]))
		reading := func(r io.ReaderAt) io.ReaderAt { return readThen{r, func() { _ = os.Remove(logs[1]) }} }
		from := storetest.With(t, store.Options{Reading: reading}, used, still)
		sides := from.Targets()
		s, err := Replicas(t.Context(), from, sides[0], sides[1], Options{})
		if live && (err != nil || !s.Equal) || !live && err == nil {
			t.Errorf("broker %v: %+v %v", live, s, err)
		}
	}
}

type readThen struct {
	io.ReaderAt
	then func()
}

func (r readThen) ReadAt(p []byte, position int64) (int, error) {
	defer r.then()
	return r.ReaderAt.ReadAt(p, position)
}
