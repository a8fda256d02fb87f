package logcheck

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

func TestVotesOfEachKindOfFile(t *testing.T) {
	p := closedAt(t, 50).Partition
	p.Snapshots = newestWithSnapshot(t, 60).Partition.Snapshots
	for _, c := range []struct {
		kind  logdir.Kind
		reach int64
		says  string
	}{
		{logdir.KindProducerSnapshot, 60, "it was written when the log had reached offset 60"},
		{logdir.KindRecoveryPoints, 50, "the log was flushed up to offset 50"},
		{logdir.KindHighWatermarks, 50, "the high watermark was 50"},
		{logdir.KindLeaderEpochCheckpoint, 49, "leader epoch 0 begins at offset 49"},
	} {
		votes := VotesOf(p, c.kind)
		claims := votes.ClaimsPast(c.reach - 1)
		if votes.Reach() != c.reach || len(claims) != 1 {
			t.Fatalf("%s: %+v", c.kind, votes)
		}
		if claims[0].Says != c.says || claims[0].LastOffset != c.reach-1 {
			t.Errorf("%s: %+v", c.kind, claims[0])
		}
		if claims := votes.ClaimsPast(c.reach); claims != nil {
			t.Errorf("%s: a log that ends there is said to be short: %+v", c.kind, claims)
		}
	}
	if reach := VotesOf(p, logdir.KindProducerSnapshot, logdir.KindHighWatermarks).Reach(); reach != 60 {
		t.Errorf("together they reach %d", reach)
	}
	if reach := VotesOf(p, logdir.KindCleanerOffsets).Reach(); reach != unknown {
		t.Errorf("a checkpoint without the partition reaches %d", reach)
	}
}

func TestOnlyASnapshotWithoutEntriesHasNoProducers(t *testing.T) {
	p := &logdir.Partition{Snapshots: []logdir.Entry{{Size: statefile.EmptySnapshotSize}, {Size: statefile.EmptySnapshotSize + 1}}}
	if votes := VotesOf(p, logdir.KindProducerSnapshot); !votes[0].NoProducers || votes[1].NoProducers {
		t.Errorf("%+v", votes)
	}
}
