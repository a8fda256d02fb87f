package rebuildindexview

import (
	"iter"
	"slices"

	"github.com/kafsck/kafsck/internal/check/crash"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// announceCrash says how many logs have lost their ends in a crash, and returns the same plans. That sentence comes
// before any list, so the plans of a crashed broker are held back until the run has ended.
func announceCrash(p *ui.Printer, s *store.Store, plans iter.Seq2[*rebuild.Plan, error]) iter.Seq2[*rebuild.Plan, error] {
	if p.JSON() || !slices.ContainsFunc(s.Dirs(), situation.DirHasCrashed) {
		return plans
	}
	type result struct {
		plan *rebuild.Plan
		err  error
	}
	var results []result
	lostEnds := 0
	for plan, err := range plans {
		results = append(results, result{plan, err})
		if plan != nil && plan.LostEnd && (plan.Lost != nil || !triage.IsUnusedSpace(plan.DamagedBytes)) {
			lostEnds++
		}
	}
	p.CrashHeading(lostEnds)
	if p.Format == ui.Table && lostEnds > 0 {
		p.Note("note: %s", crash.Sentence(lostEnds))
	}
	return func(yield func(*rebuild.Plan, error) bool) {
		for _, r := range results {
			if !yield(r.plan, r.err) {
				return
			}
		}
	}
}
