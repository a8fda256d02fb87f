package advice

import (
	"slices"
	"strings"
	"testing"
)

func repairWith(flags ...Command) Step { return Repair([]string{"/d"}, slices.Concat(flags...)...) }

func TestALossStaysWithItsFlag(t *testing.T) {
	ofA, ofB := Loss{Kind: OfMissingRecords, Partition: "a-0"}, Loss{Kind: OfMissingRecords, Partition: "-b-0"}
	combined := Combine([][]Command{repairWith(AcceptLoss("a-0")).Commands, repairWith(AcceptLoss("-b-0")).Commands})
	for name, c := range map[string]struct {
		step Step
		want []Loss
	}{
		"a plain repair":        {repairWith(), nil},
		"several flags":         {repairWith(AcceptLoss("a-0"), Abort("a-0", 3), Commit("a-0", 5)), []Loss{ofA, {ByAbort, "a-0", 3}, {ByCommit, "a-0", 5}}},
		"after another step":    {Do("copy", Run("true")).Then(repairWith(AcceptLoss("a-0"))), []Loss{ofA}},
		"combined commands":     {Do("", combined...), []Loss{ofA, ofB}},
		"an alternative":        {Do("mount").Or(repairWith(AcceptLoss("a-0"))), nil},
		"the operator typed it": {repairWith(Run("--accept-loss", "a-0").WithFlags(AcceptLoss("a-0"))), nil},
		"Kafka's tool":          {Tools{}.Abort("", OpenTransaction{Topic: "a", FirstOffset: 3}), []Loss{{ByAbort, "a-0", 3}}},
	} {
		if got := c.step.GivesUp(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestCombinedLossesKeepThePathsLastAndATypedAnswer(t *testing.T) {
	typed := Run("--accept-loss", "x")
	got := Do("", Combine([][]Command{repairWith(typed, AcceptLoss("a")).Commands, repairWith(typed, AcceptLoss("-b")).Commands})...)
	if want := repairWith(typed, AcceptLoss("a"), AcceptLoss("-b")); got.Line() != want.Line() {
		t.Error(got.Line())
	}
}

var onlyAIsUnread = Gate{IsUnread: func(loss Loss) bool { return loss.Partition == "a-0" }}

func TestTheGateWithholdsAStepFromUsers(t *testing.T) {
	failsLoudly = false
	t.Cleanup(func() { failsLoudly = true })
	givesUpAnyway := onlyAIsUnread
	givesUpAnyway.WithoutFlag = []Loss{{Kind: OfMissingRecords, Partition: "a-0"}}
	for name, c := range map[string]struct {
		gate       Gate
		step       Step
		isWithheld bool
	}{
		"all copies were read":     {onlyAIsUnread, repairWith(AcceptLoss("b-0")), false},
		"one of two is unread":     {onlyAIsUnread, repairWith(AcceptLoss("b-0"), Abort("a-0", 1)), true},
		"a repair needs no flag":   {givesUpAnyway, repairWith(), true},
		"a step that is no repair": {givesUpAnyway, CheckBeforeStart(Path("/d")), false},
	} {
		step := c.step
		c.gate.HandOver(&step)
		if isWithheld := step.Line() == "" && strings.Contains(step.Why, "a-0"); isWithheld != c.isWithheld || !isWithheld && step.Line() != c.step.Line() {
			t.Errorf("%s: %+v", name, step)
		}
	}
}

func TestTheGateFailsLoudlyInATest(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("the step has passed")
		}
	}()
	onlyAIsUnread.HandOver(new(repairWith(AcceptLoss("a-0"))))
}
