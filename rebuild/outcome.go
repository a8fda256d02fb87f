package rebuild

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file says what is still wrong with a segment after a run.

// lostIn returns the proved losses of a segment.
func (in *input) lostIn(base int64) []finding.Finding {
	return assess.In(in.store).MissingIn(in.partition, in.partition.OffsetsOf(base)).Proved()
}

// addLacks adds the offsets that are missing next to a log to Plan.Lost. It comes after all decisions about the files, which only
// depend on the losses that the old indexes show.
func (run *partitionRun) addLacks(plan *Plan, s *scan) {
	isReadToEnd := s.offsetFault == nil && (s.damagedBytes == nil || s.damagedBytes.Severity < finding.Error)
	isTarget := run.readsPartition || run.store.IsNamed(s.segment.Log)
	if !isTarget || !isReadToEnd {
		return
	}
	for _, lack := range assess.In(run.store).MissingBeside(run.partition, s.segment.Log, s.end, offsets.All) {
		if !slices.ContainsFunc(plan.Lost, func(f finding.Finding) bool { return f.Offset == lack.Offset }) {
			plan.Lost = append(plan.Lost, lack)
		}
	}
}

// LeavesError reports whether "kafsck rebuild-index" fails because of this segment: its log is damaged, lacks records or
// may lack some, an index has an error and no new file was written for it, or the run has failed.
func (plan *Plan) LeavesError() bool { return plan.Outcome() != outcome.Fine }

// Outcome is for kafsck's own commands, which turn it into their exit code. Other modules call [Plan.LeavesError].
func (plan *Plan) Outcome() outcome.Outcome {
	d := plan.Damage
	isIndexedInPart := d != nil && !d.InUse && !d.Tail
	result := max(outcome.Damage.If(isIndexedInPart), outcomeOfError(plan.Err))
	for _, f := range plan.remainingFaults() {
		result = max(result, finding.OutcomeOf(&f))
	}
	return result
}

// outcomeOfError only counts a refusal as a failure if it has another reason than a damaged log.
func outcomeOfError(err error) (worst outcome.Outcome) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, part := range joined.Unwrap() {
			worst = max(worst, outcomeOfError(part))
		}
		return worst
	}
	switch {
	case err == nil, logdir.IsDeletedByBroker(err):
		return outcome.Fine
	case errors.Is(err, ErrDamaged):
		return outcome.Damage
	}
	return outcome.Failed
}

// remainingFaults returns the faults of the log, and those of the files for which the run hasn't written a new one.
func (plan *Plan) remainingFaults() []finding.Finding {
	remaining := slices.Concat(plan.Findings, plan.Lost)
	for i := range plan.Files {
		x := &plan.Files[i]
		if x.Missing != nil {
			remaining = append(remaining, *x.Missing)
		}
		if x.Written != "" {
			remaining = slices.DeleteFunc(remaining, func(f finding.Finding) bool { return filepath.Base(f.File) == filepath.Base(x.File) })
		}
	}
	for _, f := range []*finding.Finding{plan.OffsetFault, plan.DamagedBytes} {
		if f != nil {
			remaining = append(remaining, *f)
		}
	}
	return remaining
}
