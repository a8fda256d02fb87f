package usage

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhyAClosedSegmentIsKept(t *testing.T) {
	for name, c := range map[string]struct {
		policy policy
		ahead  int64 // how far its newest record is in the future
		want   Reason
	}{
		"it expires in a moment":      {policy: policyWith(withRetention(0, -1)), want: Retention},
		"only its timestamp keeps it": {policy: policyWith(withRetention(0, -1)), ahead: 1, want: FutureTimestamp},
		"only the retention is known": {policy: policyWith(store.TopicConfig{RetentionMs: store.Setting[int64]{Known: true}}), want: RetentionUnknown},
		"the policy is assumed":       {policy: policy{delete: true, assumed: true, limits: retention.Limits{Ms: -1, Bytes: -1}}, want: RetentionUnknown},
	} {
		closed := segment{size: 1, end: 10, largest: captured.UnixMilli() + c.ahead}
		l := log{policy: c.policy, now: captured, segments: []segment{closed, {end: endOfLog}}}
		if got := l.reasons()[0]; got != c.want {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

// The only snapshot is at offset 15, and has a transaction of producer 7 that began at offset 12.
func TestOnlyAMarkerAfterTheSnapshotEndsItsTransaction(t *testing.T) {
	for name, c := range map[string]struct {
		marker  int64
		damaged bool
		want    int64
	}{
		"an earlier marker":                  {marker: 11, want: 12},
		"a later marker in a closed segment": {marker: 15, want: endOfLog},
		"a damaged snapshot":                 {marker: 11, damaged: true, want: endOfLog},
	} {
		s := newScene(t)
		snapshot := batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 7, LastOffset: 14, CurrentTxnFirstOffset: 12})
		if c.damaged {
			snapshot[len(snapshot)-1]++
		}
		s.write(inT+"15.snapshot", snapshot)
		s.write(inT+"10.log", batchtest.Marker(c.marker, 1, 7, 0, true, 0).Encode())
		s.write(inT+"20.log", nil)
		if got, err := firstUnstable(s.listT()); got != c.want || err != nil {
			t.Errorf("%s: got %d, %v", name, got, err)
		}
	}
}
