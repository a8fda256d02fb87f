package facts_test

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// largeTombstones returns more than a quick check decodes. The key is a transactional id in version 0, and a group in version 2.
func largeTombstones(keyVersion byte) []batchtest.Record {
	const nameLength = 32_000
	key := append(binary.BigEndian.AppendUint16([]byte{0, keyVersion}, nameLength), strings.Repeat("x", nameLength)...)
	return slices.Repeat([]batchtest.Record{{Key: key}}, 135)
}

func TestALargeTransactionLogIsReplayedOrNamed(t *testing.T) {
	type skipped = []facts.SkippedCheck
	open := inTransaction(0, producerID)
	for name, c := range map[string]struct {
		scene     producerScene
		depth     facts.Depth
		lockedOut int
		want      skipped
	}{
		"in full":           {producerScene{logs: [][]byte{open}}, facts.Full, 1, nil},
		"after a power cut": {afterPowerCut(open), facts.Quick, 1, skipped{facts.SkippedCoordinatorLoad}},
		"after a kill":      {producerScene{logs: [][]byte{open}, crashed: true}, facts.Quick, 0, skipped{facts.SkippedCoordinatorLoad, facts.SkippedHanging}},
		"while running":     {producerScene{logs: [][]byte{open, open}, running: true}, facts.Quick, 0, skipped{facts.SkippedLockedOut}},
		"without producers": {producerScene{logs: [][]byte{plainAt(0, writtenAt)}}, facts.Quick, 0, skipped{facts.SkippedCoordinatorLoad}},
	} {
		t.Run(name, func(t *testing.T) {
			c.scene.laterStates = largeTombstones(0)
			if report := c.scene.read(t, c.depth); len(report.LockedOut) != c.lockedOut || !slices.Equal(report.Skipped, c.want) {
				t.Errorf("locked out are %+v, and skipped are %v", report.LockedOut, report.Skipped)
			}
		})
	}
}

func TestLargeGroupsAreReadOrNamed(t *testing.T) {
	for name, c := range map[string]struct {
		brokers, unseen            int
		withoutMetadata, lostPower bool
		isRead                     bool
	}{
		"a single broker":                        {brokers: 1, isRead: true},
		"too few partitions for a single broker": {brokers: 1, withoutMetadata: true},
		"that broker has lost power":             {brokers: 1, withoutMetadata: true, lostPower: true, isRead: true},
		"two brokers":                            {brokers: 2},
		"they have lost power":                   {brokers: 2, lostPower: true, isRead: true},
		"a follower has lost power":              {brokers: 2, unseen: 1, lostPower: true},
	} {
		t.Run(name, func(t *testing.T) {
			partitions := consumed(8, 6)
			partitions[1].Segments[0].Add(batchtest.NewBatch(1, writtenAt, largeTombstones(2)...))
			dirs := writeCluster(t, c.brokers, false, partitions...)[c.unseen:]
			if c.withoutMetadata {
				removeMetadata(t, dirs)
			}
			if c.lostPower {
				writeFile(t, filepath.Join(dirs[0], "replication-offset-checkpoint"), "0\n1\nt 0 9\n")
			}
			report := readReport(t, facts.Quick, dirs...)
			isRead := report.GroupsOutside(logdir.PartitionDir{Topic: "t"}, groups.Extent{Start: 7, End: 8}) != nil
			if isRead != c.isRead || slices.Contains(report.Skipped, facts.SkippedGroups) == isRead {
				t.Errorf("they are read: %t, and skipped are %v", isRead, report.Skipped)
			}
		})
	}
}

func TestAShortenedSearchForGhostsIsNamed(t *testing.T) {
	const mebibytes = 66
	record := batchtest.KV("k", "v")
	rolled := batchtest.NewSegment(0, batchtest.NewBatch(0, writtenAt, record).WithProducer(producerID, 0, 0).WithAttributes(batchtest.AttrTransactional))
	rolled.Data = slices.Grow(rolled.Data, (mebibytes+1)<<20)
	large := batchtest.Record{Value: make([]byte, 1<<20)}
	for i := range int64(mebibytes) {
		rolled.Add(batchtest.NewBatch(1+i, writtenAt, large))
	}
	active := batchtest.NewSegment(1+mebibytes, batchtest.NewBatch(1+mebibytes, writtenAt, record))
	dirs := writeCluster(t, 1, true, &batchtest.Partition{Topic: "t", TopicID: [16]byte{1}, Segments: []*batchtest.Segment{rolled, active}})
	for depth, want := range map[facts.Depth][]facts.SkippedCheck{facts.Quick: {facts.SkippedGhosts}, facts.Full: nil} {
		if got := readReport(t, depth, dirs...).Skipped; !slices.Equal(got, want) {
			t.Errorf("depth %d: skipped are %v", depth, got)
		}
	}
}

func TestTooManyProducersAreNamed(t *testing.T) {
	const limit = 65_536
	for name, c := range map[string]struct {
		producers  int64
		attributes int16
	}{
		"all are followed":         {limit, 0},
		"an idle one is forgotten": {limit + 1, 0},
		"none can be forgotten":    {limit + 1, batchtest.AttrTransactional},
	} {
		var log []byte
		for id := range c.producers {
			log = append(log, batchtest.NewBatch(id, writtenAt, batchtest.Record{}).WithProducer(id, 0, 0).WithAttributes(c.attributes).Encode()...)
		}
		skipped := producerScene{logs: [][]byte{log}, running: true}.read(t, facts.Full).Skipped
		if slices.Contains(skipped, facts.SkippedProducers) != (c.producers > limit) {
			t.Errorf("%s: skipped are %v", name, skipped)
		}
	}
}
