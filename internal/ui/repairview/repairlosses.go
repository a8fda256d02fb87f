package repairview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/paint"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

// plannedLosses sums up what the suggested repair gives up. It only lists the offsets that no table above has, which are
// those of the partitions whose logs aren't rewritten.
func plannedLosses(p *ui.Printer, plan *repair.Plan) {
	losses := status.LossesOf(plan.Costs().Losses)
	if len(losses) == 0 {
		return
	}
	named := 0 // the tables above name the partitions
	if len(losses) == 1 {
		named = 1
	}
	printHeading(p, paint.Red, "lost", "the repair gives up "+text.Quote(statusview.LossText(losses, named))+
		", because kafsck found no intact copy. If you have a backup, add it with --from")
	isRewritten := make(map[*planned.Partition]bool)
	for _, s := range plan.Steps {
		if s.Kind == planned.WriteLog && s.Of != nil {
			isRewritten[s.Of] = true
		}
	}
	listLosses(p, slices.DeleteFunc(slices.Clone(plan.Losses), func(l *planned.Loss) bool { return isRewritten[l.Of] }))
}

// appliedLosses lists all offsets that a repair has given up.
func appliedLosses(p *ui.Printer, losses []*planned.Loss) {
	if len(losses) > 0 {
		printHeading(p, paint.Red, "lost", "kafsck found no intact copy of the following records; "+
			"if a backup or another broker has them, undo the repair, and run it again with --from")
	}
	listLosses(p, losses)
}

// mostLossLines is the number of ranges of one partition that are listed one by one. More share one line.
const mostLossLines = 5

func listLosses(p *ui.Printer, losses []*planned.Loss) {
	for len(losses) > 0 {
		name := losses[0].Partition
		var spans offsets.Spans
		for ; len(losses) > 0 && losses[0].Partition == name; losses = losses[1:] {
			spans = append(spans, losses[0].Span)
		}
		if len(spans) > mostLossLines {
			p.Line("  %s: %s", text.Quote(name), spans)
			continue
		}
		for len(spans) > 0 {
			inLine := 1
			if beforeUnknownEnd := len(spans) == 2 && spans[1].Last < 0; beforeUnknownEnd {
				inLine = 2
			}
			p.Line("  %s: %s", text.Quote(name), spans[:inLine])
			spans = spans[inLine:]
		}
	}
}
