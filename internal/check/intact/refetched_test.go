package intact

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichSeriesReplacesAnEarlierOne(t *testing.T) {
	// The earlier series has the offsets 0 to 11 in epoch 0, in batches of three records.
	earlier := []int64{0, 3, 6, 9}
	for name, c := range map[string]struct {
		epoch   int32
		records []int // of each later batch, from offset 3 on
		want    []int64
	}{
		"a later leader has all its offsets":     {epoch: 1, records: []int{4, 5}, want: []int64{0, 3, 7}},
		"the leader is the same":                 {epoch: 0, records: []int{4, 5}, want: earlier},
		"the later series is shorter":            {epoch: 1, records: []int{4, 4}, want: earlier},
		"a single batch may have a wrong offset": {epoch: 1, records: []int{9}, want: earlier},
	} {
		stored := batchesAt(0, earlier...)
		offset := int64(3)
		for _, count := range c.records {
			records := slices.Repeat([]batchtest.Record{batchtest.KV("k", "v")}, count)
			stored.Add(batchtest.NewBatch(offset, 2000, records...).WithEpoch(c.epoch))
			offset += int64(count)
		}
		p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, earlier...)}}
		if got := firstOffsets(t, p, 0, stored.Data, Options{}); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
