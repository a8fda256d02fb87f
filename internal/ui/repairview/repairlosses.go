package repairview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/planned"
)

// givenUp returns the records that a repair gives up. In a preview, that includes the effect of the suggested outcomes of transactions.
func (v planView) givenUp() []*planned.Loss {
	if v.endsTransactions() {
		return v.Costs().Losses
	}
	return v.Losses
}

// lostOffsets lists the offsets that a repair gives up, unless the table of its steps has them. That is so if a step
// rewrites the log, and it is known where the loss ends.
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
	losses := slices.DeleteFunc(slices.Clone(v.Losses), func(l *planned.Loss) bool { return isInTable[l.Partition] })
	for len(losses) > 0 {
		name := losses[0].Partition
		var spans offsets.Spans
		for ; len(losses) > 0 && losses[0].Partition == name; losses = losses[1:] {
			spans = append(spans, losses[0].Span)
		}
		v.p.Wrap("", "  ", name+" loses "+spans.String()+".")
	}
}
