package txnstate_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// storedAt returns a batch with a state of producer 7, whose time is its offset.
func storedAt(offset int64) batchtest.Batch {
	const lastUpdateEnd = 28 // a position in the value
	r := record("billing", 1, 0)
	r.Value[lastUpdateEnd] = byte(offset)
	return batchtest.NewBatch(offset, offset, r)
}

func TestWhichReplicaHasTheStateOfAProducer(t *testing.T) {
	type log = []batchtest.Entry
	damaged := storedAt(1)
	damaged.CRC = new(uint32(0))
	for _, c := range []struct {
		name         string
		first        log
		second       log
		otherCluster bool // the second replica belongs to one
		lastUpdate   int64
	}{
		{name: "the second is ahead", first: log{storedAt(0)}, second: log{storedAt(0), storedAt(1)}, lastUpdate: 1},
		{name: "the second is a former leader", first: log{storedAt(0).WithEpoch(9)}, second: log{storedAt(0), storedAt(1)}},
		{name: "the second is in another cluster", first: log{storedAt(0)}, second: log{storedAt(0), storedAt(1)}, otherCluster: true},
		{
			name:       "the second is ahead, but its last state is damaged",
			first:      log{storedAt(0), storedAt(1)},
			second:     log{storedAt(0), damaged, batchtest.EmptyBatch(2, 0, 2)},
			lastUpdate: 1,
		},
	} {
		const clusterID = "MkU3OEVBNTcwNTJENDM2Qk"
		paths := []string{t.TempDir(), t.TempDir()}
		for node, entries := range []log{c.first, c.second} {
			replica := &batchtest.Partition{Topic: "__transaction_state", Segments: []*batchtest.Segment{batchtest.NewSegment(0, entries...)}}
			dir := batchtest.LogDir{NodeID: node, ClusterID: clusterID, DirectoryID: [16]byte{9, byte(node)}, Clean: true, Partitions: []*batchtest.Partition{replica}}
			if c.otherCluster && node == 1 {
				dir.ClusterID = "another"
			}
			if err := dir.Write(paths[node]); err != nil {
				t.Fatal(err)
			}
		}
		got := txnstate.ReadProducers(t.Context(), storetest.Open(t, paths...).CoordinatorLogs(clusterID))[7]
		if got == nil || got.LastUpdate != c.lastUpdate {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}
