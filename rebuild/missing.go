package rebuild

import (
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// describeMissing sets Index.Missing for an .index or a .timeindex that a segment needs, but lacks.
func (run *partitionRun) describeMissing(plan *Plan, segment *logdir.Segment) {
	onlyLogWasCopied := run.known.InCopy() && len(segment.Indexes()) == 0
	failsStartup := slices.ContainsFunc(plan.Findings, func(f finding.Finding) bool { return f.Does(finding.StartupFails) })
	if onlyLogWasCopied || failsStartup || run.partition.Remote != nil {
		return
	}
	use := indexcheck.UseAfterStartup(run.known, run.partition.NextBaseOffset(plan.BaseOffset))
	isRecovered := func(f finding.Finding) bool { return f.Does(finding.RecoveryAtStartup) }
	if segment.Index == nil || slices.ContainsFunc(plan.Findings, isRecovered) {
		use = indexcheck.Rebuilt
	}
	for i := range plan.Files {
		x := &plan.Files[i]
		if x.Damaged && *segment.File(indexKinds[x.Kind]) == nil && x.Kind != indexfile.Txn && plan.Fault(x) == nil {
			x.Missing = new(indexcheck.Missing(x.Kind, x.File, use, run.store.NeverExpires(run.partition)))
			x.Missing.Message = "the segment has no " + x.Kind.Suffix()
			if x.Kind == indexfile.Time {
				x.Missing.Severity = indexcheck.MissingTimesSeverity(use, segment.Index != nil)
			}
		}
	}
}
