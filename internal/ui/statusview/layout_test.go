package statusview

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
)

func screenWithLosses(partitions int, next status.Advice) string {
	screen := &status.Screen{State: status.Damaged, Start: facts.Later, Full: true, LastWrite: -1, Unseen: []int32{2}}
	screen.Expiring.Partitions = 3
	for i := range partitions {
		loss := impact.Impact{Outcome: impact.Loses, Records: int64(100 - i)}
		screen.Damage = append(screen.Damage, &status.DamageRow{
			Partition: new("orders-" + text.Int(i)), Code: finding.LogGarbage, IfStarted: loss, AfterRepair: loss,
		})
	}
	terminal := ui.Screen{Writer: io.Discard, Columns: 80, Rows: 24}
	v := statusView{p: ui.New(terminal, terminal, ui.Options{}), Screen: screen, next: next}
	return strings.Join(v.fittedLayout(v.p.Room()).lines(), "\n")
}

func TestTheAdviceAndTheEmptyLinesGoBeforeARowWithALoss(t *testing.T) {
	const explanation, rareCase = "Nobody knows who leads.", "rare case"
	ask := advice.Do("save the leaders", advice.Run("ask"))
	question := &advice.Question{
		Unknown: explanation, If: "brokers run", Ask: ask, Then: advice.Repair([]string{"data"}),
		Otherwise: []advice.Step{advice.Do("in a "+rareCase, advice.Run("other"))},
	}
	hasDroppedCase := false
	for partitions := 2; partitions < 30; partitions++ {
		screen := screenWithLosses(partitions, status.Advice{Step: ask, Question: question})
		hasAllRows := strings.Contains(screen, "orders-"+text.Int(partitions-1)+" ")
		isRoomy := strings.Contains(screen, explanation) || strings.Contains(screen, rareCase) || strings.Contains(screen, "\n\n")
		keepsEssentials := strings.Contains(screen, "  total ") && strings.Contains(screen, "retention") && strings.Contains(screen, "Not checked")
		if strings.Count(screen, "\n") >= 23 || !hasAllRows && isRoomy || !keepsEssentials {
			t.Errorf("%d partitions:\n%s", partitions, screen)
		}
		if partitions == 2 && !strings.Contains(screen, rareCase) {
			t.Errorf("the advice is shortened for nothing:\n%s", screen)
		}
		hasDroppedCase = hasDroppedCase || hasAllRows && !strings.Contains(screen, rareCase)
	}
	if !hasDroppedCase {
		t.Error("the shorter advice has never made room for a row")
	}
}

func TestAnUnverifiedFindingIsToldExactlyOnce(t *testing.T) {
	v := statusView{Screen: &status.Screen{Unverified: []status.FindingObject{
		{Code: finding.DiskFull, Message: "the answer names it", IsNamed: true},
		{Code: finding.LogDirUnformatted, Message: "nothing else does"},
		{Code: finding.LogDirUnformatted, Message: "another of its kind"},
	}}}
	if got := v.untoldDoubts(); !slices.Equal(got, []string{"nothing else does"}) {
		t.Errorf("got %q", got)
	}
}
