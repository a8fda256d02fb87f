//go:build unix

package topiclog

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A cleaner deletes a segment while the previous one is replayed. The segment holds
// a part of the state: it is still read if a broker is running, and otherwise
// reported as missing.
func TestSegmentThatGoes(t *testing.T) {
	for _, live := range []bool{true, false} {
		path, logs := locktest.Logs(t, live, batchtest.OneRecord(0), batchtest.OneRecord(1))
		p, err := logdir.Disk.Partition(path)
		if err != nil {
			t.Fatal(err)
		}
		source := Source{Name: "t-0", Path: path}
		source.list(p)
		batches := 0
		done, err := Replay(t.Context(), []Log{{Topic: topics.TransactionState, Source: source}}, All, Visitor{
			File:  func(logdir.Entry) { locktest.Remove(t, logs[1]) },
			Batch: func(*recordbatch.Batch) { batches++ },
		})
		if (batches == 2 && err == nil) != live || (batches == 1 && err != nil) == live {
			t.Errorf("broker %v: %d batches, %+v, %v", live, batches, done, err)
		}
	}
}
