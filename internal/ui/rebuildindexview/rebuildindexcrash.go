package rebuildindexview

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// countLostEnd remembers the partition of a log whose end a crash has taken.
func (v *rebuildView) countLostEnd(plan *rebuild.Plan) {
	if plan.LostEnd && (plan.Lost != nil || !triage.IsUnusedSpace(plan.DamagedBytes)) {
		v.lostEnds = slices.Compact(append(v.lostEnds, filepath.Dir(plan.Log)))
	}
}

// printLostEnds follows the faults, because it calls those ends normal.
func (v *rebuildView) printLostEnds() {
	switch {
	case len(v.lostEnds) == 0:
	case v.Format == ui.Table:
		v.Note("note: %s", ui.AboutLostEnds(v.lostEnds))
	default:
		v.Lines(v.Paragraph("", ui.AsSentence(ui.AboutLostEnds(v.lostEnds), "."))...)
	}
}
