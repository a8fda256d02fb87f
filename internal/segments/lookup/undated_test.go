package lookup

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The expected offsets follow UnifiedLog.fetchOffsetByTimestamp and RecordBatch.offsetOfMaxTimestamp.
func TestMaxTimestampIfNoRecordHasOne(t *testing.T) {
	const none = -1
	v2 := func(offset int64) batchtest.Entry { return batchtest.NewBatch(offset, -1, batchtest.KV("k", "v")) }
	v1 := func(offset int64) batchtest.Message { return batchtest.V1(offset, -1, nil, nil) }
	segment := batchtest.NewSegment
	type segments = []*batchtest.Segment
	for name, c := range map[string]struct {
		segments       segments
		logStart, want int64
	}{
		"v2":                     {segments{segment(0, v2(0), v2(1)), segment(2, v2(2))}, 0, 0},
		"v1":                     {segments{segment(5, v1(5), v1(6))}, 5, 5},
		"compressed v1":          {segments{segment(5, batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, v1(5), v1(6)))}, 5, 5},
		"compacted start":        {segments{segment(0, v2(3), v2(4))}, 0, 3},
		"deleted start":          {segments{segment(0, v2(0), v2(1), v2(2))}, 2, 0},
		"v0 before v2":           {segments{segment(0, batchtest.V0(0, nil, nil), v2(1))}, 0, none},
		"first segment is empty": {segments{segment(0), segment(2, v2(2))}, 0, none},
	} {
		r := lookupIn(t, &batchtest.Partition{Topic: "t", Segments: c.segments}, c.logStart, Target{Special: MaxTimestamp})
		if got, ok := r.Answer(); ok != (c.want != none) || ok && got != c.want {
			t.Errorf("%s: the answer is %d, %t; want %d", name, got, ok, c.want)
		}
		if r.Broker == nil || r.Broker.Differs {
			t.Errorf("%s: the broker's answer is %+v", name, r.Broker)
		}
	}
}
