package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// twoCrashed returns brokers 0 and 1 of three after both have lost power. Broker 0 has three records, and no sign of a loss.
// Broker 1 has two, and a high watermark beyond them.
func twoCrashed(t *testing.T, watermark int64) *scene {
	return kraft(t, "abc", "ab", "abcd").losesPower(0, 3).losesPower(1, watermark).only("0", "1")
}

func TestTwoCrashedFollowersJustStart(t *testing.T) {
	const ledByThird = "Topic: t PartitionCount: 1 ReplicationFactor: 3 Configs:\n" +
		"Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 2 Elr: LastKnownElr:\n"
	t.Run("one could be filled from the other", func(t *testing.T) {
		s := twoCrashed(t, 3).leaders(ledByThird)
		repairtest.Equal(t, "steps", len(s.plan().Steps), 0)
		s.options.CatchUp = []string{"*"}
		s.plans("write-log 1/t-0")
	})
	t.Run("only one shows what both lack", func(t *testing.T) {
		s := twoCrashed(t, 4)
		s.plan().asks("topics, status --leaders")
		s.leaders(ledByThird).plans("startup", "refetch 1")
	})
}

func TestAnISRThatNeverChangesHasAWayOut(t *testing.T) {
	const unchanged = "Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 0,1,2 Elr: LastKnownElr:\n"
	question := twoCrashed(t, 4).leaders(unchanged).plan().Question()
	repairtest.Mentions(t, firstOf(t, question.Otherwise).Instruction, "controllers are down", true)
}
