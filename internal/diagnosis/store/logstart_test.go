package store_test

import (
	"fmt"
	"testing"
	"time"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The leader epochs begin at the log start offset, so they show a deletion of records that the checkpoint has forgotten.
func TestALostLogStart(t *testing.T) {
	deletedBefore3 := With{Epochs(3), Stopped}
	forgotten := With{deletedBefore3, Empty(LogStarts)}
	retention := func(ms string) Change { return With{KRaft(0), TopicConfig("retention.ms", ms)} }
	rows{
		{"the checkpoint has it", "ab|cd|e", With{deletedBefore3, LogStart(3)}, ""},
		{"the checkpoint has forgotten it", "ab|cd|e", With{forgotten}, "suggests 3, lost"},
		{"nothing was deleted", "ab|cd|e", With{forgotten, Epochs(0)}, ""},
		{"no leader epochs", "ab|cd|e", With{forgotten, Remove("t-0/leader-epoch-checkpoint")}, ""},
		{"the deleted records are gone", "ab|cd|e", With{forgotten, Remove("0.*", "2.*")}, ""},
		{"only a log at the start is young", "ab|cd|e", With{forgotten, Epochs(2), retention("1000"), After(2500 * time.Millisecond)}, "suggests 2"},
		{"an expired segment has lost its log", "ab|cd|e", With{forgotten, retention("60000"), Remove("0.log")}, "suggests 3"},
		{"a broker has no such checkpoint", "ab|cd|e", With{deletedBefore3, Remove(LogStarts)}, "suggests 3, lost"},
		{"the log begins exactly there", "~~~d|e", With{forgotten}, ""},
		{"retention has deleted later records too", "~~~d|e", With{forgotten, Epochs(1)}, ""},
		{"remote storage may still have earlier ones", "~~~d|e", With{forgotten, Epochs(1), retention("60000"), TopicConfig("remote.storage.enable", "true")}, "suggests 1, lost"},
		{"a failed startup has left it out", "ab|cd|e", With{deletedBefore3, Has("u-0", "a"), Checkpointed(None)}, "suggests 3, lost"},
		{"a crash came before its first checkpoint", "ab|cd|e", With{Epochs(3), Has("u-0", "a"), Checkpointed(None)}, "suggests 3"},
		{"a copy without checkpoints", "ab|cd|e", With{Epochs(3), Copied, Given("t-0")}, "suggests 3"},
		{"retention will delete them", "ab|cd|e", With{forgotten, retention("60000")}, "suggests 3"},
		{"they haven't expired yet", "ab|cd|e", With{forgotten, retention("60000"), After(time.Second)}, "suggests 3, lost"},
		{"retention.ms is only a guess", "ab|cd|e", With{forgotten, After(1000 * time.Hour)}, "suggests 3, lost"},
		{"retention doesn't apply", "ab|cd|e", With{forgotten, retention("60000"), TopicConfig("cleanup.policy", "compact")}, "suggests 3, lost"},
		{"nobody deletes the offsets of consumers", "ab|cd|e", With{forgotten, Line(RecoveryPoints, "__consumer_offsets-0", 5), Rename("t-0", "__consumer_offsets-0")}, ""},
		{"unless their policy allows it", "ab|cd|e", With{forgotten, Line(RecoveryPoints, "__consumer_offsets-0", 5), Rename("t-0", "__consumer_offsets-0"), leadersSay("__consumer_offsets", "cleanup.policy=compact,delete")}, "suggests 3, lost"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		lost := If(s.LostLogStart(p) != nil, "lost")
		if start := s.SuggestedLogStart(p); start != nil {
			return Those(If(true, fmt.Sprint("suggests ", start.Offset)), lost)
		}
		return Those(lost)
	})
}

func TestAnUnknownLogStart(t *testing.T) {
	damaged := Write(LogStarts, "garbage")
	rows{
		{"an intact checkpoint", "ab", nil, ""},
		{"a copy with neither a checkpoint nor leader epochs", "ab", With{Copied, Remove("t-0/leader-epoch-checkpoint")}, ""},
		{"an unreadable one", "ab", With{Unreadable(LogStarts)}, "unknown"},
		{"a damaged one, and leader epochs", "ab", With{damaged, Epochs(1)}, ""},
		{"a damaged one, and no leader epochs", "ab", With{damaged, Remove("t-0/leader-epoch-checkpoint")}, "unknown"},
	}.check(t, func(_ *store.Store, p *logdir.Partition) string {
		return Those(If(store.UnknownLogStart(p) != nil, "unknown"))
	})
}
