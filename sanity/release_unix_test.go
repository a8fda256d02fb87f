//go:build unix

package sanity

import (
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// watchedLog reports its reads and its end.
type watchedLog struct {
	logdir.Opened
	onRead, onClose func()
}

func (l watchedLog) ReadAt(p []byte, position int64) (int, error) {
	l.onRead()
	return l.Opened.ReadAt(p, position)
}

func (l watchedLog) Close() error {
	l.onClose()
	return l.Opened.Close()
}

func TestACheckLetsGoOfEachLogThatItHasFinished(t *testing.T) {
	path, logs := locktest.Logs(t, true, batchtest.OneRecord(0), batchtest.OneRecord(1), batchtest.OneRecord(2), batchtest.OneRecord(3))
	var opens, held, heldAtEnd atomic.Int64
	open := func(name string) (logdir.Opened, int64, error) {
		f, size, err := readonly.Open(name)
		if err != nil || filepath.Ext(name) != ".log" {
			return f, size, err
		}
		opens.Add(1)
		held.Add(1)
		onRead := func() {
			if name == logs[len(logs)-1] {
				heldAtEnd.Store(held.Load())
			}
		}
		return watchedLog{f, onRead, func() { held.Add(-1) }}, size, nil
	}
	s := storetest.With(t, store.Options{Open: open}, path)
	newChecker(s, Options{}).partition(t.Context(), s.Targets()[0].Partition, asTarget)
	if heldAtEnd.Load() != 1 || opens.Load() != int64(len(logs)) {
		t.Errorf("it opens %d logs, and holds %d while it reads the last one", opens.Load(), heldAtEnd.Load())
	}
}
