package facts_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// consumed returns t-0, with records from offset 5 up to an end, and a partition of __consumer_offsets with one commit for it.
func consumed(end int64, committed uint64) []*batchtest.Partition {
	records := batchtest.NewSegment(5)
	for offset := int64(5); offset < end; offset++ {
		records.Add(batchtest.NewBatch(offset, writtenAt, batchtest.KV("k", "v")))
	}
	key := "\x00\x01" + "\x00\x01g" + "\x00\x01t" + "\x00\x00\x00\x00"
	value := binary.BigEndian.AppendUint64([]byte{0, 3}, committed)
	value = append(value, "\xff\xff\xff\xff\x00\x00"...) // no leader epoch and no metadata
	value = binary.BigEndian.AppendUint64(value, writtenAt)
	commits := batchtest.NewSegment(0, batchtest.NewBatch(0, writtenAt, batchtest.KV(key, string(value))))
	return []*batchtest.Partition{
		{Topic: "t", TopicID: [16]byte{1}, Segments: []*batchtest.Segment{records}},
		{Topic: "__consumer_offsets", TopicID: [16]byte{2}, Segments: []*batchtest.Segment{commits}},
	}
}

// consumedAndDamaged is consumed with a wrong checksum in the first batch of t-0.
func consumedAndDamaged(end int64, committed uint64) []*batchtest.Partition {
	partitions := consumed(end, committed)
	records := partitions[0].Segments[0]
	records.Data[records.Layout.Batches[1].Position-2] ^= 0xff
	return partitions
}

func TestWhichGroupsAreStrandedAfterStartup(t *testing.T) {
	for name, c := range map[string]struct {
		end       int64
		committed uint64
		followers int
		unseen    int
		want      int
	}{
		"within the log":                    {end: 8, committed: 6},
		"before its start":                  {end: 8, committed: 4, want: 1},
		"before an empty log":               {end: 5, committed: 4},
		"past an empty log":                 {end: 5, committed: 6, want: 1},
		"past the end of all replicas":      {end: 8, committed: 9, followers: 1, want: 1},
		"another replica may begin earlier": {end: 8, committed: 4, followers: 1, unseen: 1},
	} {
		dirs := writeCluster(t, 1+c.followers, true, consumed(c.end, c.committed)...)
		if got := readReport(t, facts.Quick, dirs[c.unseen:]...).Stranded; len(got) != c.want {
			t.Errorf("%s: stranded are %+v", name, got)
		}
	}
}

func TestATruncationAtStartupStrandsAGroup(t *testing.T) {
	partitions := consumedAndDamaged(8, 8)
	partitions[0].Segments = append(partitions[0].Segments, batchtest.NewSegment(8))
	dir := writeCluster(t, 1, false, partitions...)[0]
	remove(t, filepath.Join(dir, "recovery-point-offset-checkpoint"))
	if got := readReport(t, facts.Full, dir).Stranded; len(got) != 1 {
		t.Errorf("after a crash, stranded are %+v", got)
	}
	locktest.Hold(t, dir)
	if got := readReport(t, facts.Full, dir).Stranded; len(got) != 0 {
		t.Errorf("while the broker is running, stranded are %+v", got)
	}
}

func TestARepairCanAskAboutGroupsWhileTheLeaderIsUnknown(t *testing.T) {
	partitions := consumedAndDamaged(8, 6)
	dirs := writeCluster(t, 2, false, partitions...)
	removeMetadata(t, dirs)
	report := readReport(t, facts.Full, dirs...)
	if len(report.Stranded) > 0 {
		t.Errorf("stranded are %+v", report.Stranded)
	}
	if got := report.GroupsOutside(logdir.PartitionDir{Topic: "t"}, groups.Extent{Start: 7, End: 8}); len(got) != 1 {
		t.Errorf("before a later start are %+v", got)
	}
}

func TestWithoutMetadataTheGivenReplicasShowWhereALogStarts(t *testing.T) {
	dirs := writeCluster(t, 2, true, consumed(8, 4)...)
	removeMetadata(t, dirs)
	if got := readReport(t, facts.Full, dirs...).Stranded; len(got) != 1 {
		t.Errorf("stranded are %+v", got)
	}
}

func TestALogThatDoesNotLoadStrandsNoGroup(t *testing.T) {
	partitions := consumed(8, 8)
	partitions[0].Files = map[string][]byte{"leader-epoch-checkpoint": []byte("garbage")}
	if got := readReport(t, facts.Full, writeCluster(t, 1, false, partitions...)...).Stranded; len(got) > 0 {
		t.Errorf("stranded are %+v", got)
	}
}

func TestADamagedReplicaStrandsNoGroupIfThereIsAnother(t *testing.T) {
	partitions := consumedAndDamaged(8, 4)
	dirs := writeCluster(t, 2, false, partitions...)
	removeMetadata(t, dirs)
	if got := readReport(t, facts.Full, dirs...).Stranded; len(got) > 0 {
		t.Errorf("stranded are %+v", got)
	}
}

func TestAFutureReplicaStrandsNoGroup(t *testing.T) {
	dir := writeCluster(t, 1, false, consumed(8, 4)...)[0]
	partition := filepath.Join(dir, "t-0")
	if err := os.Rename(partition, partition+".0123456789abcdef0123456789abcdef-future"); err != nil {
		t.Fatal(err)
	}
	if got := readReport(t, facts.Full, dir).Stranded; len(got) > 0 {
		t.Errorf("stranded are %+v", got)
	}
}

func TestGroupsOutsideARepairedLog(t *testing.T) {
	report := readReport(t, facts.Full, writeCluster(t, 1, true, consumed(9, 7)...)...)
	for log, want := range map[groups.Extent]int{
		{Start: 7, End: 7}: 0,
		{Start: 8, End: 9}: 1,
		{Start: 5, End: 6}: 1,
	} {
		if got := report.GroupsOutside(logdir.PartitionDir{Topic: "t"}, log); len(got) != want {
			t.Errorf("outside %+v are %+v", log, got)
		}
	}
}

func TestAGroupIsNotOutsideAReplicaThatMayLag(t *testing.T) {
	partitions := consumed(8, 9)
	partitions[0].Files = map[string][]byte{"leader-epoch-checkpoint": []byte("garbage")}
	report := readReport(t, facts.Full, writeCluster(t, 2, true, partitions...)[1])
	if got := report.GroupsOutside(logdir.PartitionDir{Topic: "t"}, groups.Extent{Start: 5, End: 8}); len(got) > 0 {
		t.Errorf("outside are %+v", got)
	}
}

func TestAFollowerStrandsNoGroup(t *testing.T) {
	dirs := writeCluster(t, 2, true, consumed(8, 4)...)
	removeMetadata(t, dirs)
	for isFollower, want := range map[bool]int{false: 1, true: 0} {
		options := facts.Options{Depth: facts.Full, HasPeers: true, MayBeLedElsewhere: func(logdir.PartitionDir, []int32) bool { return isFollower }}
		if got := readWith(t, options, dirs[0]).Stranded; len(got) != want {
			t.Errorf("led elsewhere: %t; stranded are %+v", isFollower, got)
		}
	}
}
