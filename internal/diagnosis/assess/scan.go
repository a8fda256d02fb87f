package assess

import (
	"context"
	"iter"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Scan is [logcheck.Scan] with rated findings. Offsets that are missing beside a log get a step with only a Finding, at their
// place among the batches.
func (a Assessor) Scan(ctx context.Context, v *logdir.View, o logdir.ScanOptions) iter.Seq2[logcheck.Step, error] {
	return func(yield func(logcheck.Step, error) bool) {
		var log *logdir.Entry // the one that is being read
		var missing Lacks     // found between two logs, and not yet yielded
		var end LogEnd        // after its batches so far
		wanted := offsets.Span{First: o.From, Last: offsets.All.Last}
		finishLog := func() {
			if log != nil && !o.OnlyFrom && ctx.Err() == nil {
				missing = append(missing, a.missingAfter(v.Loaded(), log, end, wanted)...)
			}
		}
		yieldMissing := func() bool {
			for i := range missing {
				if !yield(logcheck.Step{Finding: &missing[i]}, nil) {
					return false
				}
			}
			missing = nil
			return true
		}
		// The metadata log has no cleanup policy, but is never compacted.
		mayBeCompacted := func() bool { return !v.ParsedName.IsMetadata() && a.store.Compaction(v.Partition).Possible() }
		options := o
		options.Begin = func(next *logdir.Entry) {
			finishLog()
			log, end.Offset = next, next.ParsedName.BaseOffset
			missing = append(missing, a.missingBefore(v.Loaded(), log, wanted)...)
			if o.Begin != nil {
				o.Begin(log)
			}
		}
		for step, err := range logcheck.Scan(ctx, v, options, mayBeCompacted) {
			if step.Finding != nil {
				step.Finding = new(*step.Finding) // the walk keeps its own
				a.Rate(v.Loaded(), log, step.Finding)
			}
			if step.Batch != nil && step.InPlace() {
				end.Offset = step.Batch.LastOffset() + 1
			}
			end.Open.Follow(&step)
			if missing != nil && !yieldMissing() || !yield(step, err) {
				return
			}
		}
		finishLog()
		yieldMissing()
	}
}
