package repair

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func (o outline) copiesAre(want ...string) {
	o.s.Helper()
	var got []string
	for _, c := range o.decision().Copies {
		state := fmt.Sprintf("intact=%t", c.Intact)
		if c.Held != nil {
			state += fmt.Sprintf(" %d-%d", c.Held.First, c.Held.Last)
		}
		if c.InSync != nil {
			state += fmt.Sprintf(" isr=%t", *c.InSync)
		}
		got = append(got, state)
	}
	o.lists("the copies", got, want)
}

func TestADecisionDescribesEachCopy(t *testing.T) {
	zooKeeper(t, "ab", "ax", "ab").remove("2/t-0").plan().copiesAre("intact=true 0-1", "intact=true 0-1", "intact=false")
}

func TestTheISRIsOnlyShownIfItIsCurrent(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c").zero(0, 0).zero(1, 0).only("0")
	s.plan().copiesAre("intact=false 1-2")
	s.leaders(offline).plan().copiesAre("intact=false 1-2 isr=true")
	s.from("1/t-0").plan().copiesAre("intact=false 1-2 isr=true", "intact=false 1-2")
	kraft(t, "ab|cd|e").remove("0/t-0/*2.*").plan().copiesAre("intact=false 0-4 isr=true")
}

func TestOneCommandAnswersAllDecisionsOfAKind(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	o.Decisions = []*decision.Decision{
		{Kind: decision.Lost},
		{Kind: decision.Lost, AnswerFlags: advice.Run("--accept-loss", "t-0")},
		{Kind: decision.Lost, AnswerFlags: advice.Run("--accept-loss", "t-1")},
		{Kind: decision.EmptyLogDir, AnswerFlags: advice.Run("--fill", "dir"), Recommended: advice.Do("fill it")},
		{Kind: decision.EmptyLogDir},
	}
	repairtest.Equal(t, "commands", len(o.Together()), 1)
	o.runs(o.Together()[0], "repair --accept-loss --accept-loss")
	o.runs(o.NextFor(&Remedy{WaitsFor: o.Decisions[3]}), byHand)
}

func TestACombinedCommandSaysWhichCaseItsTextIsAbout(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	prefer := func(path, instruction string) *decision.Decision {
		return &decision.Decision{Kind: decision.Conflict, Path: path, AnswerFlags: advice.Run("--prefer", path), Recommended: advice.Do(instruction)}
	}
	o.Decisions = []*decision.Decision{prefer("1/t-0", "use broker 1"), prefer("1/t-1", "use broker 1")}
	repairtest.Mentions(t, o.Together()[0].Instruction, "covers all 2 cases", true)
	o.Decisions = append(o.Decisions, prefer("2/t-2", "use broker 2"))
	repairtest.Mentions(t, o.Together()[0].Instruction, "the choice for 1/t-0", true)
	repairtest.Mentions(t, o.Together()[0].Instruction, "2 similar cases", true)
	o.Decisions = append(o.Decisions, prefer("1/t-3", "use broker 1"))
	repairtest.Mentions(t, o.Together()[0].Instruction, "3 similar cases", true)
}

func TestEachEmptyLogDirIsOneDecision(t *testing.T) {
	s := kraft(t, "ab", "ab", "ab").copyDir("0/t-0", "0/t-1")
	s.settings = append(s.settings, cluster.PartitionRecord(statefile.UUID{7}, 1, &s.state))
	s.write("0"+watermarks, "0\n2\nt 0 2\nt 1 2\n").writeMetadata().newDisk(1)
	repairtest.Equal(t, "offsets", s.plans("empty-log-dir? 1").decision().RecordsAtStake, 4)
}

func TestTheISRIsShownIfSeveralBrokersAreGiven(t *testing.T) {
	s := kraft(t, "ab", "ax", "", "ab").inSync(0, 1).remove("2/t-0").only("0", "1", "2")
	s.plan().copiesAre("intact=true 0-1 isr=true", "intact=true 0-1 isr=true", "intact=false isr=false")
}
