package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestANewerReleaseComesBeforeAnyRepairOrQuestion(t *testing.T) {
	s := zooKeeper(t, "ab").remove("0/t-0").withTopicU()
	s.plan().asks(whoLeads)
	var err error
	s.opening.Version, err = kafkaversion.Parse("0.10.2")
	s.Must(err)
	o := s.plan().asks("")
	repairtest.Equal(t, "steps", len(o.Steps), 0)
	repairtest.Mentions(t, describe(o.Plan), "too new for Kafka 0.10", true)
	repairtest.Mentions(t, o.Next().Instruction, "install the Kafka release", true)
}

func TestStatusSaysWhatTheRepairDoesForTheWorstProblem(t *testing.T) {
	ofIndex := kraft(t, "ab|c").badIndex(0, 0).plan()
	ofMetadata := kraft(t, "a", "a").controllers(0).zeroMetadata(0).plan()
	waiting := new(decision.Decision)
	stray := Remedy{Code: finding.PartitionStray, WaitsFor: waiting}
	for name, c := range map[string]struct {
		plan  outline
		worst Remedy
		want  string
	}{
		"a step fixes it":               {plan: ofMetadata, worst: Remedy{Planned: true}, want: "fix the files"},
		"it has a step and a decision":  {plan: ofIndex, worst: Remedy{Planned: true, WaitsFor: waiting}, want: "first repair the damage that needs no decision"},
		"it has only a decision":        {plan: ofIndex, worst: stray, want: "first repair the damage that needs no decision"},
		"damaged metadata may cause it": {plan: ofMetadata, worst: stray, want: "repair the metadata log"},
	} {
		t.Run(name, func(t *testing.T) { repairtest.Mentions(t, c.plan.ApplyFor(&c.worst).Instruction, c.want, true) })
	}
}

func TestStatusAsksForOtherDisksBeforeAMetadataLogIsRestored(t *testing.T) {
	nodes := func() *scene { return kraft(t, "a", "a", "a").controllers(0, 1) }
	repairtest.Rows[*scene, bool]{
		"it is missing":                  {In: nodes().remove("0" + metadataLog), Want: true},
		"it is damaged":                  {In: nodes().zeroMetadata(0), Want: false},
		"only a broker's log is missing": {In: nodes().zeroMetadata(0).remove("2" + metadataLog), Want: false},
	}.Check(t, func(s *scene) bool {
		return strings.Contains(s.plan().ApplyForMetadata().Instruction, "no other log dir")
	})
}

func TestSaferChoicesComeBeforeTheAdviceToAcceptALoss(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	repairtest.Rows[decision.Decision, int]{
		"lost records":                 {In: decision.Decision{Kind: decision.Lost, AdviceIsLastChoice: true}, Want: 1},
		"the advice is another choice": {In: decision.Decision{Kind: decision.Lost}, Want: 0},
		"a conflict":                   {In: decision.Decision{Kind: decision.Conflict, AdviceIsLastChoice: true}, Want: 0},
	}.Check(t, func(d decision.Decision) int {
		d.Choices = []advice.Step{advice.Do("restore a backup"), advice.Do("accept the loss")}
		d.AnswerFlags = advice.Run("--accept-loss", "t-0")
		o.Decisions = []*decision.Decision{&d}
		return len(o.NextFor(&Remedy{WaitsFor: &d}).Safer)
	})
}

func TestAFailingDiskIsSalvagedBeforeAnyRepair(t *testing.T) {
	s := zooKeeper(t, "ab|c").write("0/notes/todo", "")
	failing := storetest.WithFailingFile(t, s.at(segmentFile(0, 0, ".log")), s.paths...)
	plan, err := Read(t.Context(), failing, s.options)
	s.Must(err)
	outline{plan, s}.nextIs("salvage")
}
