package repair

import "testing"

func TestARemedyNamesTheStepThatFixesItsProblem(t *testing.T) {
	s := kraft(t, "A-|bc").cleanShutdown(0).remove("0"+leaderEpochs, segmentFile(0, 0, ".txnindex"))
	o := s.plan()
	equal(t, "steps", len(o.Steps), 2)
	mentions(t, o.remedy().Why, ".txnindex", true)
}
