package repair

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// DeleteRecords has purged all of t-0, so its only leader epoch begins at the end of the log. That epoch is newer than the
// batches if the broker was restarted. Then the log is damaged, and the checkpoint is lost. Whatever the damage, one repair
// fixes it, and the operator can still give either answer about the log start.
func TestADamagedLogThatWasPurgedKeepsTheQuestionAboutItsStart(t *testing.T) {
	const end = 5
	damages := map[string]drawn.Change{"a torn end": drawn.Tear(end - 1), "a hole": drawn.Zero(1), "an empty newest log": drawn.Cut(3)}
	answers := map[string]Options{
		entry(end): {AcceptLogStart: []string{"t-0"}},
		"0\n0\n":   {IgnoreLogStart: []string{"t-0"}},
	}
	for name, damage := range damages {
		for epoch := range 2 {
			for checkpoint, answer := range answers {
				t.Run(fmt.Sprint(name, " in epoch ", epoch, answer.AcceptLogStart), func(t *testing.T) {
					epochs := fmt.Sprintf("0\n1\n%d %d\n", epoch, end)
					s := kraft(t, "abc|de").cleanShutdown(0).write("0"+leaderEpochs, epochs).remove("0" + logStarts)
					s.Apply(drawn.On("0", damage))
					o := s.acceptLoss().repair().leaves("0"+leaderEpochs, epochs)
					repairtest.Equal(t, "steps", len(o.Steps) > 0, true)

					s.options = Options{}
					s.plans("lost-log-start? 0" + logStarts)
					s.options = answer
					s.repair().leaves("0"+logStarts, checkpoint)
					s.options = Options{}
					s.plans()
				})
			}
		}
	}
}
