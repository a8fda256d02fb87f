package repair

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// committed gives broker 0 a partition of __consumer_offsets, in which group g has committed an offset of t-0.
func (s *scene) committed(offset uint64) *scene {
	const timestamp = 1 << 43
	key := "\x00\x01" + "\x00\x01g" + "\x00\x01t" + "\x00\x00\x00\x00"
	value := binary.BigEndian.AppendUint64([]byte{0, 3}, offset)
	value = append(value, "\xff\xff\xff\xff\x00\x00"...) // no leader epoch and no metadata
	value = binary.BigEndian.AppendUint64(value, timestamp)
	commit := batchtest.NewBatch(0, timestamp, batchtest.KV(key, string(value)))
	log := batchtest.Partition{Topic: "__consumer_offsets", Segments: []*batchtest.Segment{batchtest.NewSegment(0, commit)}}
	_, err := log.Write(s.Dirs[0])
	s.Must(err)
	return s
}

// withAllGroups gives a configuration which shows that no broker and no group is left out.
func (s *scene) withAllGroups() *scene {
	return s.config("zookeeper.connect=h:1", "offsets.topic.num.partitions=1", "offsets.topic.replication.factor=1")
}

// lostBeginning returns a broker that has lost the offsets 0 and 1, and still has 2 to 4.
func lostBeginning(t *testing.T) *scene {
	return zooKeeper(t, "ab|cd|e").remove("0/t-0/" + firstSegment)
}

func TestARepairNamesTheGroupsOutsideTheNewLog(t *testing.T) {
	repairtest.Rows[*scene, bool]{
		"before the new start":         {In: lostBeginning(t).committed(1).acceptLoss(), Want: true},
		"at the new start":             {In: lostBeginning(t).committed(2).acceptLoss(), Want: false},
		"at the end":                   {In: lostBeginning(t).committed(5).acceptLoss(), Want: false},
		"past the end":                 {In: lostBeginning(t).committed(6).acceptLoss(), Want: true},
		"the plan leaves the log":      {In: lostBeginning(t).committed(6), Want: false},
		"a copy has the beginning":     {In: zooKeeper(t, "ab|c", "ab|c").remove("0/t-0/" + firstSegment).committed(1), Want: false},
		"one of two replicas changes":  {In: zooKeeper(t, "ab|c", "ab|c").zero(0, 0).committed(6), Want: true},
		"a placeholder has its offset": {In: zooKeeper(t, "ab|c").zero(0, 0).committed(0).acceptLoss(), Want: false},
	}.Check(t, func(s *scene) bool { return strings.Contains(s.withAllGroups().plan().GroupCaution(), `group "g"`) })
}

func TestACommitPastTheEndMayBeValidOnAnUnseenReplica(t *testing.T) {
	repairtest.Equal(t, "stranded groups", len(lostBeginning(t).committed(6).acceptLoss().plan().Stranded()), 0)
}

func TestALaterLogStartIsAnnouncedUnlessAllGroupsAreKnown(t *testing.T) {
	repairtest.Rows[*scene, string]{
		"no group is known":           {In: lostBeginning(t).acceptLoss(), Want: "t-0 starts at offset 2"},
		"some groups are known":       {In: lostBeginning(t).committed(2).acceptLoss(), Want: "t-0 starts at offset 2"},
		"all groups are known":        {In: lostBeginning(t).committed(2).withAllGroups().acceptLoss(), Want: ""},
		"remote records are given up": {In: uploaded(t, "ab/c|d").acceptLoss(), Want: "t-0 starts at offset 3"},
		"remote records stay":         {In: uploaded(t, "ab|cd|e", "ab|cd|e").zero(0, 3), Want: ""},
		"the start stays":             {In: kraft(t, "abc|d").zero(0, 1), Want: ""},
		"the loss isn't accepted":     {In: lostBeginning(t), Want: ""},
		"the broker is running":       {In: lostBeginning(t).running(0), Want: ""},
	}.Check(t, func(s *scene) string {
		change, _, _ := strings.Cut(strings.TrimPrefix(s.plan().GroupCaution(), "after the repair, "), ",")
		return change
	})
}

func TestOnlyLogsThatConsumersWillReadMoveTheStart(t *testing.T) {
	o := zooKeeper(t, "ab|cd|e", "ab|cd|e").remove("*/t-0/" + firstSegment).acceptLoss().plan()
	o.partitions[0].Seen.Name.Topic = logdir.MetadataTopic
	repairtest.Equal(t, "the metadata log", o.GroupCaution(), "")

	o = o.s.plan()
	o.replica(0).Log.Target.Omitted = nil
	o.replica(1).Rewritten = false
	repairtest.Equal(t, "a log that isn't written", o.GroupCaution(), "")

	o.replica(1).Log = nil
	repairtest.Equal(t, "a log that wasn't compared", o.GroupCaution(), "")
}
