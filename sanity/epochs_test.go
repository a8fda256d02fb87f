package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// leaderEpochs changes the epochs of the batches, but not the checkpoint.
func leaderEpochs(epochs ...int32) step {
	return func(s *scene) {
		for offset, epoch := range epochs {
			altered(int64(offset), func(b *batchtest.Batch) { b.LeaderEpoch = epoch })(s)
		}
	}
}

// epochsFrom writes a checkpoint in which epoch n begins at starts[n].
func epochsFrom(starts ...int64) step {
	var entries []batchtest.EpochStart
	for epoch, start := range starts {
		entries = append(entries, batchtest.EpochStart{Epoch: int32(epoch), Offset: start})
	}
	return withFile("leader-epoch-checkpoint", batchtest.EpochCheckpoint(entries...))
}

func TestEpochsWithoutACheckpoint(t *testing.T) {
	none := lacking("leader-epoch")
	expect(t, "rising", "pppp", noAlarm, none, leaderEpochs(0, 0, 1, 2))
	expect(t, "no epoch", "ppp", noAlarm, none, leaderEpochs(0, 1, -1))
	expect(t, "negative", "p", "epoch-unknown", none, leaderEpochs(-2))
	expect(t, "one is too high", "ppp", "epoch-decreased 0.log [1-1]|next batch has 0", none, leaderEpochs(0, 9, 0))
	expect(t, "one is too low", "ppp", "epoch-decreased 0.log [2-2]", none, leaderEpochs(1, 2, 0))
	expect(t, "the second is lower", "pp", "epoch-decreased 0.log [1-1]", none, leaderEpochs(1, 0))
}

func TestEpochsAgainstTheCheckpoint(t *testing.T) {
	expect(t, "an epoch lasts too long", "ppp", "warning epoch-unknown 0.log [2-2]", epochsFrom(0, 2))
	expect(t, "the checkpoint confirms the high one", "ppp", "epoch-unknown 0.log [2-2]|!decreased", leaderEpochs(0, 1, 0), epochsFrom(0, 1))
	expect(t, "the newest epoch after a higher one", "pp", "epoch-decreased", leaderEpochs(5, 0), epochsFrom(1))
	expect(t, "the first batch is before the checkpoint", "pppp", "epoch-decreased 0.log [0-0]|next batch has 0", leaderEpochs(9, 0, 0, 0), epochsFrom(2))
	expect(t, "the newest epoch begins too early", "ppp", "epoch-unknown 0.log [1-1]", leaderEpochs(1, 1, 1), epochsFrom(1, 2))
	expect(t, "the checkpoint is out of order", "pp", "checkpoint-epoch-order|!epoch-unknown", epochsFrom(1, 0))
	expect(t, "a new epoch", "pp", "warning epoch-unknown", leaderEpochs(0, 1))
	expect(t, "a misplaced batch", "ppp", "!epoch-", leaderEpochs(0, 0, 1), epochsFrom(0, 2), movedTo(1, 9))
}

func TestEpochsOfARunningBroker(t *testing.T) {
	expect(t, "not checkpointed yet", "pp", "info epoch-unknown", running, leaderEpochs(0, 1))
	expect(t, "an old epoch", "pp", "warning epoch-unknown", running, epochsFrom(0, 1))
	expect(t, "in an old part of the log", "pp", "warning epoch-unknown", running, leaderEpochs(5, 1), epochsFrom(0, 1))
}

func TestEpochsAfterTheEnd(t *testing.T) {
	const code = "checkpoint-offset-out-of-range"
	expect(t, "at the end", "pp", "!"+code, epochsFrom(0, 2))
	expect(t, "two", "pp", "leader-epoch-checkpoint [3-3] ×2|warning "+code, epochsFrom(0, 3, 4), stray)
	expect(t, "an empty log", "", code, epochsFrom(3), stray)
	expect(t, "damage explains it", "pp", "!"+code, corrupted(1), epochsFrom(0, 3), stray)
	expect(t, "a follower awaits a batch after a gap", "pp", "info "+code, epochsFrom(0, 3), compactedTopic, stray)
	expect(t, "but not after a clean shutdown", "pp", "warning "+code, epochsFrom(0, 3), compactedTopic, cleanShutdown, stray)
	future := inDir("small-0.0123456789abcdef0123456789abcdef-future")
	expect(t, "a move between log dirs awaits any batch", "pp", "info "+code, epochsFrom(0, 3), plainTopic, cleanShutdown, future)
}

func TestLogStartAfterTheEnd(t *testing.T) {
	const says = "the log start of"
	expect(t, "after the end", "pp", says, logStartAt(3))
	expect(t, "an empty log", "", says, logStartAt(3))
	expect(t, "at the end", "pp", "!"+says, logStartAt(2))
	expect(t, "damage doesn't hide it", "pp", says, corrupted(1), logStartAt(3))
	expect(t, "a stray", "pp", "!"+says, logStartAt(3), stray)
	expect(t, "the end wasn't read", "pp", "!"+says, logStartAt(1), quickly)
	expect(t, "a running broker", "pp", "!"+says, logStartAt(3), running)
}
