package advice

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
)

// No command has words that the tools of its release don't take.
func TestToolsFitTheirRelease(t *testing.T) {
	takenBy := map[string]kafkaversion.Range{
		"--zookeeper":                         kafkaversion.Until(3, 0),
		"kafka-topics.sh --bootstrap-server":  kafkaversion.Since(2, 2),
		"kafka-configs.sh --bootstrap-server": kafkaversion.Since(2, 5),
		"--all":                               kafkaversion.Since(2, 5),
		"/dev/stdin":                          kafkaversion.Since(2, 5),
		"kafka-leader-election.sh":            kafkaversion.Since(2, 4),
		"--start-offset":                      kafkaversion.Since(3, 0),
	}
	used := map[string]bool{}
	for major := 1; major <= 4; major++ {
		for minor := range 9 {
			release := kafkaversion.Version{major, minor}
			lines := allCommands(Tools{Oldest: release})
			for words, releases := range takenBy {
				has := strings.Contains(lines, words)
				used[words] = used[words] || has
				if has && !releases.Has(release) {
					t.Errorf("Kafka %s doesn't take %s:\n%s", release.Name(), words, lines)
				}
			}
		}
	}
	for words := range takenBy {
		if !used[words] {
			t.Errorf("no release gets %s", words)
		}
	}
	if allCommands(Tools{}) != allCommands(Tools{Oldest: kafkaversion.Latest}) {
		t.Error("the zero value isn't for the newest release")
	}
}

func allCommands(tools Tools) string {
	elect, _ := tools.ElectUncleanly("t", 0)
	step := tools.Abort("", OpenTransaction{Topic: "t"})
	step.Commands = append(step.Commands, elect, tools.DescribeTopics(), tools.ShowSettings("t"), tools.Configure("t", "a=b"), tools.DeleteRecords("t", 0, 5))
	return step.Line()
}

func TestOldBrokersGetTheProducer(t *testing.T) {
	open := OpenTransaction{Topic: "t", Partition: 2, FirstOffset: 9, ProducerID: 7, ProducerEpoch: 3, CoordinatorEpoch: -1}
	got := Tools{Oldest: kafkaversion.Version{2, 8}}.Abort("abort it", open).Line()
	if !strings.HasSuffix(got, "abort --topic t --partition 2 --producer-id 7 --producer-epoch 3 --coordinator-epoch 0") {
		t.Error(got)
	}
}
