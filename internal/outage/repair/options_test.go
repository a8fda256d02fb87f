package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestWhichTransactionIDsParse(t *testing.T) {
	repairtest.Rows[string, bool]{
		"a partition and an offset": {"orders-0:12", true},
		"only a topic":              {"orders:12", false},
		"no offset":                 {"orders-0", false},
		"a negative offset":         {"orders-0:-1", false},
	}.Check(t, func(text string) bool {
		id, err := decision.ParseTransactionID(text)
		return err == nil && id.String() == text
	})
}

func TestFlagsThatMatchNothingAreErrors(t *testing.T) {
	fails := func(s *scene) bool {
		_, err := Read(t.Context(), s.open(), s.options)
		return err != nil
	}
	repairtest.Rows[*scene, bool]{
		"an unknown partition":                 {zooKeeper(t, "a").newDisk(0).withTopicU().acceptLoss(), true},
		"an empty disk has a decision instead": {zooKeeper(t, "a").newDisk(0).acceptLoss(), false},
		"--fill for another log dir":           {zooKeeper(t, "a", "a").only("0").fill(1), true},
		"--fill without a broker id":           {zooKeeper(t, "a").remove("0/meta.properties").fill(0), true},
	}.Check(t, fails)
}

func TestStatusDoesNotChooseAPartitionThatWasMovedAway(t *testing.T) {
	s := zooKeeper(t, "a", "a").from("1")
	s.options.SelectionFlags = advice.Run("--topic", "t")
	o := s.plan()
	repairtest.Rows[*planned.Step, string]{
		"the directory moves": {&planned.Step{Kind: planned.MoveAway}, "status"},
		"one file moves":      {&planned.Step{Kind: planned.MoveAway, Files: []string{"x"}}, "status --topic"},
		"nothing moves":       {&planned.Step{Kind: planned.WriteCheckpoint}, "status --topic"},
	}.Check(t, func(step *planned.Step) string {
		o.Steps = []*planned.Step{step}
		return o.gist(o.Commands().Status())
	})
}
