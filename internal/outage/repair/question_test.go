package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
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

func TestTheQuestionAsksForANewLeadersFileEvenIfTheBrokerMayBeAlone(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0)
	o := s.plan()
	o.cluster.Leaders = s.leaders(otherTopic).options.Leaders
	question := o.Question()
	repairtest.Equal(t, "has a case for an only broker", !question.OnlyBroker.IsZero(), true)
	repairtest.Mentions(t, question.Unknown, "kafsck needs a new one", true)
}

func TestALastResortIsAnAskedDecisionWithAChoiceBesideTheQuestion(t *testing.T) {
	inQuestion := advice.Step{Instruction: "ask who leads", InQuestion: true}
	beside := advice.Do("accept the loss")
	repairtest.Rows[*decision.Decision, int]{
		"it has another choice":         {In: &decision.Decision{AsksLeaders: true, Choices: []advice.Step{inQuestion, beside}}, Want: 1},
		"the question has all choices":  {In: &decision.Decision{AsksLeaders: true, Choices: []advice.Step{inQuestion}}, Want: 0},
		"the question is about another": {In: &decision.Decision{Choices: []advice.Step{beside}}, Want: 0},
	}.Check(t, func(d *decision.Decision) int {
		plan := new(Plan)
		plan.Decisions = []*decision.Decision{d}
		return len(plan.LastResorts(&advice.Question{OnlyLeaders: true}))
	})
}

func TestOnlyAnswersThatNoTransactionTookAreUnused(t *testing.T) {
	at := func(offset int64) decision.TransactionID {
		return decision.TransactionID{Partition: "t-0", FirstOffset: offset}
	}
	plan := &Plan{usedAnswers: []decision.TransactionID{at(1), at(3)}}
	plan.options.Commit = []decision.TransactionID{at(1), at(2)}
	plan.options.Abort = []decision.TransactionID{at(3), at(4)}
	repairtest.Equal(t, "unused", strings.Join(plan.UnusedAnswers(), " "), "--commit t-0:2 --abort t-0:4")
}
