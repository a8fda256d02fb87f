package repairview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

// mostNamedLosses is the number of partitions up to which the summary names them.
const mostNamedLosses = 2

// briefLossText only counts the partitions if there are many, because the tables name them.
func briefLossText(losses status.Losses) string {
	if len(losses) > mostNamedLosses {
		return statusview.LossText(losses, 0)
	}
	return statusview.LossText(losses, mostNamedLosses)
}

// cutEnds names the replicas whose ends startup cuts off, or returns "".
func (v planView) cutEnds() string {
	var places []string
	for _, r := range v.StartupRepairs() {
		if r.CutsEnd {
			places = append(places, placeOf(v.Plan, r.Path)+" (at offset "+text.Int(r.LogEnd)+")")
		}
	}
	return statusview.CutEndsText(places)
}

// lostOffsets lists the offsets that a repair gives up, unless the summary or the table of its steps has them. The table
// does if a step rewrites the log, and it is known where the loss ends.
func (v planView) lostOffsets() {
	isRewritten := make(map[*planned.Partition]bool)
	for _, s := range v.Steps {
		if s.Kind == planned.WriteLog && s.Of != nil {
			isRewritten[s.Of] = true
		}
	}
	isInTable := make(map[string]bool)
	for _, l := range v.Losses {
		if isRewritten[l.Of] && l.Last >= 0 {
			isInTable[l.Partition] = true
		}
	}
	isInSummary := statusview.WithAllOffsets(v.result.Lost, mostNamedLosses)
	isTold := func(l *planned.Loss) bool { return isInTable[l.Partition] || isInSummary[l.Partition] }
	losses := slices.DeleteFunc(slices.Clone(v.Losses), isTold)
	for len(losses) > 0 {
		name := losses[0].Partition
		var spans offsets.Spans
		for ; len(losses) > 0 && losses[0].Partition == name; losses = losses[1:] {
			spans = append(spans, losses[0].Span)
		}
		v.p.Wrap("", "  ", name+" loses "+spans.String()+".")
	}
}
