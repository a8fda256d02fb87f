package status_test

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// commit adds __consumer_offsets with one group for each offset of orders-0, and assigns that
// partition to some brokers.
func (s *scene) commit(replicas []int32, offsets ...int64) {
	id := cluster.UUID{4, 5, 6}
	segment := batchtest.NewSegment(0)
	for i, offset := range offsets {
		key := slices.Concat([]byte{0, 1, 0, 1, 'a' + byte(i)}, []byte("\x00\x06orders\x00\x00\x00\x00"))
		value := append(binary.BigEndian.AppendUint64([]byte{0, 3}, uint64(offset)), "\xff\xff\xff\xff\x00\x00"...) // no epoch and no metadata
		value = binary.BigEndian.AppendUint64(value, uint64(written.UnixMilli()))
		segment.Add(batchtest.NewBatch(int64(i), written.UnixMilli(), batchtest.Record{Key: key, Value: value}))
	}
	_, err := (&batchtest.Partition{Topic: "__consumer_offsets", TopicID: id, Segments: []*batchtest.Segment{segment}}).Write(s.at("data"))
	s.must(err)
	on := func(replicas ...int32) *cluster.Partition {
		return &cluster.Partition{Replicas: replicas, ISR: replicas, Leader: 1}
	}
	s.metadata(21,
		cluster.TopicRecord("orders", ordersID), cluster.PartitionRecord(ordersID, 0, on(replicas...)),
		cluster.TopicRecord("__consumer_offsets", id), cluster.PartitionRecord(id, 0, on(1)))
}

// orders-0 ends at offset 4.
func TestCommittedOffsetsPastTheEndOfALog(t *testing.T) {
	for _, c := range []struct {
		name     string
		replicas []int32
		commits  []int64
		want     []status.CommitObject
	}{
		{"all records were consumed", []int32{1}, []int64{0, 4}, nil},
		{"the log is shorter", []int32{1}, []int64{5, 9, 6}, []status.CommitObject{{Partition: "orders-0", Offset: 9, LogEndOffset: 4}}},
		{"another replica may have the records", []int32{1, 2}, []int64{5}, nil},
	} {
		for _, depth := range depths {
			s := newScene(t)
			s.commit(c.replicas, c.commits...)
			screen := s.status(facts.Options{Depth: depth}).Screen(status.Verbatim, status.WithCommands)
			if !slices.Equal(screen.CommitsPastEnd, c.want) || screen.Count > 0 {
				t.Errorf("%s, depth %d: %+v, and %d problems", c.name, depth, screen.CommitsPastEnd, screen.Count)
			}
		}
	}
}

// Consumers fail while the broker runs, and a power loss that cuts a log often cuts __consumer_offsets too.
func TestCommitsPastTheEndAreReportedInAnOutage(t *testing.T) {
	const commits = "data/__consumer_offsets-0/00000000000000000000.log"
	for name, change := range map[string]func(*scene){
		"running": func(s *scene) { locktest.Hold(s.T, s.at("data")) },
		"torn":    func(s *scene) { s.write(commits, s.read(commits)+s.read(commits)[:30]) },
		"zeros":   func(s *scene) { s.write(commits, s.read(commits)+string(make([]byte, 500))) },
	} {
		for _, depth := range depths {
			s := newScene(t)
			s.commit([]int32{1}, 9)
			s.remove("data/.kafka_cleanshutdown")
			change(s)
			if screen := s.status(facts.Options{Depth: depth}).Screen(status.Verbatim, status.WithCommands); len(screen.CommitsPastEnd) != 1 {
				t.Errorf("%s, depth %d: %+v", name, depth, screen.CommitsPastEnd)
			}
		}
	}
}
