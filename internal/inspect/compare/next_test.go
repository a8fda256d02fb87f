package compare

import (
	"strings"
	"testing"
)

func TestTheStepAfterMisplacedBatchesNamesNoPathInAnArchive(t *testing.T) {
	shared := &Shared{}
	shared.Sides[0].Path = "data.tar/orders-0"
	step := Misplacements{shared}.Next([]string{"data.tar"}, true, false)
	got := step.Instruction + ": " + step.Line("data.tar")
	if !strings.Contains(got, "look at the records with kafsck dump") || strings.Contains(got, "data.tar/") {
		t.Errorf("got %q", got)
	}
}

func TestWithoutMisplacedBatchesOnlyMissedDataLeadsToAStep(t *testing.T) {
	for _, archived := range []bool{false, true} {
		for _, lacksData := range []bool{false, true} {
			step := Misplacements{}.Next([]string{"data"}, archived, lacksData)
			if hasStep := step.Instruction != ""; hasStep != lacksData || step.EndsWithStatus() != lacksData {
				t.Errorf("archived %v, lacks data %v: got %+v", archived, lacksData, step)
			}
		}
	}
}

func TestEveryDifferenceLeadsToStatusUnlessAMoveIsUnfinished(t *testing.T) {
	for _, reason := range []string{BelowLogStart, PastLogEnd, Missing} {
		for _, isFuture := range []bool{false, true} {
			s := &Summary{OnlyA: 1, futureB: isFuture}
			s.noteDifference(&Range{Kind: OnlyA, Reason: reason})
			isUnfinishedMove := isFuture && reason == PastLogEnd
			if s.Next().EndsWithStatus() == isUnfinishedMove || s.OnlyStartsDiffer() != (reason == BelowLogStart) {
				t.Errorf("%s, -future %v: the step is %+v, and only the starts differ: %v", reason, isFuture, s.Next(), s.OnlyStartsDiffer())
			}
		}
	}
}
