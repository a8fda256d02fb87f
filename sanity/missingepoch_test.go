package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestAnEpochThatTheCheckpointLacks(t *testing.T) {
	const code = "epoch-missing"
	twice := leaderEpochs(0, 1, 1)
	expect(t, "two batches have it", "ppp", code+"|from offset 1 on", twice, cleanShutdown)
	expect(t, "one batch may have a flipped bit", "pp", "!"+code, leaderEpochs(0, 1), cleanShutdown)
	expect(t, "two batches disagree", "ppp", "!"+code, leaderEpochs(0, 1, 2), cleanShutdown)
	expect(t, "recovery adds it", "ppp", "!"+code, twice, recoveryPoint(0))
	expect(t, "a running broker adds it", "ppp|p", "!"+code, leaderEpochs(0, 1, 1, 1), running, recoveryPoint(3))
	expect(t, "a stray", "ppp|p", "!"+code, leaderEpochs(0, 1, 1, 1), cleanShutdown, stray)
	expect(t, "a copy", "ppp|p", "!"+code, leaderEpochs(0, 1, 1, 1), lacking("meta.properties"), naming("."))

	skipsEpoch1 := withFile("leader-epoch-checkpoint", batchtest.EpochCheckpoint(batchtest.EpochStart{}, batchtest.EpochStart{Epoch: 2, Offset: 3}))
	expect(t, "recovery adds no older epoch", "pppp", code, leaderEpochs(0, 1, 1, 2), skipsEpoch1, recoveryPoint(0))
	expect(t, "it doesn't fit into the file", "pppp", "!"+code, leaderEpochs(0, 5, 5, 2), skipsEpoch1, cleanShutdown)
}

func TestWhenTheCheckpointRulesOutTheEpochOfAFirstBatch(t *testing.T) {
	fromOffset5 := batchtest.EpochCheckpoint(batchtest.EpochStart{Epoch: 3, Offset: 5}, batchtest.EpochStart{Epoch: 4, Offset: 7})
	_, p := openPartition(t, "pppppppp", withFile("leader-epoch-checkpoint", fromOffset5))
	for _, c := range []struct {
		offset int64
		epoch  int32
		want   bool
	}{
		{0, 2, false},
		{0, 3, false},
		{0, 4, true},
		{5, 2, true},
		{7, 4, false},
	} {
		if got := contradictsEpochFile(p, &batchSummary{base: c.offset, epoch: c.epoch}); got != c.want {
			t.Errorf("epoch %d at offset %d: %v, want %v", c.epoch, c.offset, got, c.want)
		}
	}
}

func TestABatchWithoutAnEpochMakesNoSpike(t *testing.T) {
	expect(t, "before the checkpoint", "ppp", "!epoch-decreased", leaderEpochs(9, -1, -1), epochsFrom(2))
}

func TestWhetherTheNextSegmentMayHaveAnotherLeader(t *testing.T) {
	for _, c := range []struct {
		name  string
		steps []step
		want  bool
	}{
		{"the same epoch", nil, false},
		{"another epoch", []step{leaderEpochs(0, 1)}, true},
		{"an empty log", []step{withFile("1.log", []byte{})}, true},
	} {
		p := newCheckOf(t, "p|p", c.steps...)
		p.epochs.last = 0
		if got := newSegmentCheck(p, "", 0, 1).newLeaderFollows(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
