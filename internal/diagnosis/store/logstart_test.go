package store_test

import (
	"fmt"
	"testing"
	"time"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// When records are deleted, a broker also moves the start of its first leader epoch, here to offset 3. So the epochs show a deletion
// that log-start-offset-checkpoint has forgotten. "suggests 3" is the log start offset that only the epochs show. "lost" follows if
// startup would bring back deleted records that matter, and "" means that there is no doubt about the log start.
func TestALostLogStart(t *testing.T) {
	deletedBefore3 := With{Epochs(3), Stopped}
	forgotten := With{deletedBefore3, Empty(LogStarts)}
	retention := func(ms string) Change { return With{KRaft(0), TopicConfig("retention.ms", ms)} }
	rows{
		{"the checkpoint has the log start", "ab|cd|e", With{deletedBefore3, LogStart(3)}, ""},
		{"the checkpoint is empty", "ab|cd|e", With{forgotten}, "suggests 3, lost"},
		{"the broker's checkpoint file is missing", "ab|cd|e", With{deletedBefore3, Remove(LogStarts)}, "suggests 3, lost"},
		{"a failed startup has left the partition out of the checkpoints",
			"ab|cd|e", With{deletedBefore3, Has("u-0", "a"), Checkpointed(None)}, "suggests 3, lost"},
		{"a crash may have come before the partition's first checkpoint",
			"ab|cd|e", With{Epochs(3), Has("u-0", "a"), Checkpointed(None)}, "suggests 3"},
		{"a copy never had a checkpoint to lose", "ab|cd|e", With{Epochs(3), Copied, Given("t-0")}, "suggests 3"},
		{"a copy was given a checkpoint", "ab|cd|e", With{Epochs(3), Copied, LogStart(0), Given("t-0")}, ""},

		// The epochs must show deleted records that can come back.
		{"nothing was deleted", "ab|cd|e", With{forgotten, Epochs(0)}, ""},
		{"there are no leader epochs to show a deletion", "ab|cd|e", With{forgotten, Remove("t-0/leader-epoch-checkpoint")}, ""},
		{"the segments with the deleted records are gone", "ab|cd|e", With{forgotten, Remove("0.*", "2.*")}, ""},
		{"the log begins exactly with the first epoch", "~~~d|e", With{forgotten}, ""},
		{"retention has deleted later records too", "~~~d|e", With{forgotten, Epochs(1)}, ""},
		{"remote storage may still have the deleted records",
			"~~~d|e", With{forgotten, Epochs(1), retention("60000"), TopicConfig("remote.storage.enable", "true")}, "suggests 1, lost"},

		// The deleted records don't matter if a known retention.ms has expired every segment that has some. Record n is written at
		// second n, and the clock is at one hour, unless After sets it.
		{"the segments have expired", "ab|cd|e", With{forgotten, retention("60000")}, "suggests 3"},
		{"the segments haven't expired yet", "ab|cd|e", With{forgotten, retention("60000"), After(time.Second)}, "suggests 3, lost"},
		{"only the segments from the log start on are too young",
			"ab|cd|e", With{forgotten, Epochs(2), retention("1000"), After(2500 * time.Millisecond)}, "suggests 2"},
		{"a missing 0.log has no records to bring back, and 2.log has expired", "ab|cd|e", With{forgotten, retention("60000"), Remove("0.log")}, "suggests 3"},
		{"without metadata, the default retention.ms is only a guess", "ab|cd|e", With{forgotten, After(1000 * time.Hour)}, "suggests 3, lost"},
		{"retention doesn't apply to a compacted topic",
			"ab|cd|e", With{forgotten, retention("60000"), TopicConfig("cleanup.policy", "compact")}, "suggests 3, lost"},

		// Kafka refuses to delete records of __consumer_offsets, unless an operator has changed its policy.
		{"__consumer_offsets is only compacted",
			"ab|cd|e", With{forgotten, Line(RecoveryPoints, "__consumer_offsets-0", 5), Rename("t-0", "__consumer_offsets-0")}, ""},
		{"__consumer_offsets allows deletion",
			"ab|cd|e", With{forgotten, Line(RecoveryPoints, "__consumer_offsets-0", 5), Rename("t-0", "__consumer_offsets-0"), leadersSay("__consumer_offsets", "cleanup.policy=compact,delete")}, "suggests 3, lost"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		lost := If(s.LostLogStart(p) != nil, "lost")
		if start := s.SuggestedLogStart(p); start != nil {
			return Those(If(true, fmt.Sprint("suggests ", start.Offset)), lost)
		}
		return Those(lost)
	})
}

// The log start offset is "unknown" if its checkpoint can't be read, or is damaged while no leader epochs stand in for it. Otherwise the
// result is "".
func TestAnUnknownLogStart(t *testing.T) {
	damaged := Write(LogStarts, "garbage")
	rows{
		{"an intact checkpoint", "ab", nil, ""},
		{"a copy with neither a checkpoint nor leader epochs", "ab", With{Copied, Remove("t-0/leader-epoch-checkpoint")}, ""},
		{"an unreadable checkpoint", "ab", With{Unreadable(LogStarts)}, "unknown"},
		{"a damaged checkpoint, and leader epochs", "ab", With{damaged, Epochs(1)}, ""},
		{"a damaged checkpoint, and no leader epochs", "ab", With{damaged, Remove("t-0/leader-epoch-checkpoint")}, "unknown"},
	}.check(t, func(_ *store.Store, p *logdir.Partition) string {
		return Those(If(store.UnknownLogStart(p) != nil, "unknown"))
	})
}
