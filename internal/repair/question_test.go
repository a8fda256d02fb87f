package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/repairtest"
)

func TestTheQuestionSaysWhyItNeedsTheLeaders(t *testing.T) {
	cutFollower := func() *scene { return kraft(t, "ab", "abcd").losesPower(0, 4).only("0") }
	for reason, s := range map[string]*scene{
		"Other brokers may have an intact copy": kraft(t, "ab|c", "ab|c").zero(0, 0).only("0"),
		"whether there are other brokers":       zooKeeper(t, "ab|c").zero(0, 0),
		"kafsck needs a new one":                cutFollower().leaders(otherTopic),
	} {
		repairtest.Mentions(t, s.plan().Question().Unknown, reason, true)
	}
	repairtest.Mentions(t, cutFollower().plan().Question().Then.Instruction, "needs no repair", true)
}

func TestAnUnrelatedDecisionDoesNotMakeAFollowerNeedARepair(t *testing.T) {
	kraft(t, "ab", "abcd").losesPower(0, 4).only("0").withTopicU().plan().asks("topics, status --leaders")
}

func TestTheCommandForAnOnlyBrokerExplainsItsAborts(t *testing.T) {
	repairtest.Rows[string, bool]{
		"an open transaction": {In: "aB", Want: true},
		"no transaction":      {In: "ab", Want: false},
	}.Check(t, func(picture string) bool {
		question := zooKeeper(t, picture).losesPower(0, 4).plan().Question()
		return strings.Contains(question.OnlyBroker.Instruction, "transaction")
	})
}
