package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
)

func TestWhichTransactionIDsParse(t *testing.T) {
	rows[string, bool]{
		"a partition and an offset": {"orders-0:12", true},
		"only a topic":              {"orders:12", false},
		"no offset":                 {"orders-0", false},
		"a negative offset":         {"orders-0:-1", false},
	}.check(t, func(text string) bool {
		id, err := ParseTransactionID(text)
		return err == nil && id.String() == text
	})
}

func TestFlagsThatMatchNothingAreErrors(t *testing.T) {
	fails := func(s *scene) bool {
		_, err := Read(t.Context(), s.open(), s.options)
		return err != nil
	}
	rows[*scene, bool]{
		"an unknown partition":                 {zooKeeper(t, "a").newDisk(0).withTopicU().acceptLoss(), true},
		"an empty disk has a decision instead": {zooKeeper(t, "a").newDisk(0).acceptLoss(), false},
		"--fill for another log dir":           {zooKeeper(t, "a", "a").only("0").fill(1), true},
		"--fill without a broker id":           {zooKeeper(t, "a").remove("0/meta.properties").fill(0), true},
	}.check(t, fails)
}

func TestStatusDoesNotChooseAPartitionThatWasMovedAway(t *testing.T) {
	s := zooKeeper(t, "a", "a").from("1")
	s.options.SelectionFlags = advice.Run("--topic", "t")
	o := s.plan()
	rows[*Step, string]{
		"the directory moves": {&Step{Kind: MoveAway}, "status"},
		"one file moves":      {&Step{Kind: MoveAway, Files: []string{"x"}}, "status --topic"},
		"nothing moves":       {&Step{Kind: WriteCheckpoint}, "status --topic"},
	}.check(t, func(step *Step) string {
		o.Steps = []*Step{step}
		return o.gist(o.StatusAdvice())
	})
}
