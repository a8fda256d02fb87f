package groups_test

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/internal/facts/groups"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A log keeps some of its batches, and then gets new ones in a later leader epoch. Whether the commit's epoch or only
// the timestamps show that, the group continues at the first new record.
func TestAGroupContinuesWhereTheLogWasCut(t *testing.T) {
	const committedAt, committedOffset, oldEpoch = 1_700_000_000_000, 1000, 3
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		kept := random.IntN(3) * random.IntN(10)
		added := random.IntN(3) * random.IntN(10)
		commitsEpoch := random.IntN(2) == 0

		log := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0)}, IndexInterval: 200}
		var end, cut int64
		for i := range kept + added {
			if i > 0 && random.IntN(4) == 0 {
				log.Segments = append(log.Segments, batchtest.NewSegment(end))
			}
			timestamp := committedAt - 1 - random.Int64N(1000)
			if i >= kept && !commitsEpoch { // with an epoch, producers may even date new records in the past
				timestamp = committedAt + 1 + random.Int64N(1000)
			}
			b := batchtest.NewBatch(end, timestamp, make([]batchtest.Record, 1+random.IntN(5))...)
			end = b.LastOffset() + 1
			b.LeaderEpoch = oldEpoch + 1
			if i < kept {
				b.LeaderEpoch = oldEpoch
				cut = end
			}
			log.Segments[len(log.Segments)-1].Add(b)
		}

		record := commit(committedOffset)
		const epochAt, timeAt = 10, 16 // positions in the value
		binary.BigEndian.PutUint64(record.Value[timeAt:], committedAt)
		if commitsEpoch {
			binary.BigEndian.PutUint32(record.Value[epochAt:], oldEpoch)
		}
		commits := batchtest.NewSegment(0, batchtest.NewBatch(0, committedAt, record))
		dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", Clean: true, Partitions: []*batchtest.Partition{
			log, {Topic: "__consumer_offsets", Segments: []*batchtest.Segment{commits}},
		}}
		root := t.TempDir()
		if err := dir.Write(root); err != nil {
			t.Fatal(err)
		}
		result, err := groups.Load(t.Context(), storetest.Open(t, root), groups.All, func(f finding.Finding) { t.Errorf("%+v", f) })
		if err != nil {
			t.Fatal(err)
		}
		// No metadata shows the other replicas, so without new records this one may only be lagging.
		want := groups.Truncation{At: cut, Certain: added > 0}
		if got := result.Groups[0].Offsets[0].Truncation; got == nil || *got != want {
			t.Errorf("seed %d: got %+v, want %+v", seed, got, want)
		}
	}
}
