package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/repair/repairtest"
)

func TestARemedyNamesTheStepThatFixesItsProblem(t *testing.T) {
	s := kraft(t, "A-|bc").cleanShutdown(0).remove("0"+leaderEpochs, segmentFile(0, 0, ".txnindex"))
	o := s.plan()
	repairtest.Equal(t, "steps", len(o.Steps), 2)
	repairtest.Mentions(t, o.remedy().Why, ".txnindex", true)
}
