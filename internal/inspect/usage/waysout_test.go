package usage

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

func TestAStepSaysWhatItFreesUnlessItSavesRecords(t *testing.T) {
	for reason, want := range map[Reason]string{
		Retention: "to free up to " + text.Size(300) + `, lower the retention of topics "a" and "b"`,
		Truncated: `save records of topics "a" and "b"`,
	} {
		obstacle := func(topic string, bytes int64) *Obstacle {
			return &Obstacle{Topic: topic, Reason: reason, Bytes: bytes, Why: "a cause", Step: advice.Do("a remedy")}
		}
		steps := obstacleSteps([]*Obstacle{obstacle("a", 100), obstacle("b", 200)})
		if len(steps) != 1 || !strings.HasPrefix(steps[0].Instruction, want) {
			t.Errorf("%s: got %+v", reason, steps)
		}
	}
}
