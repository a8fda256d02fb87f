package rebuild

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file marks what an ordinary power cut has left (see package crash), so that it isn't reported file by file.

// lacksOnlyEnd reports whether a log has faults, and a crash explains all of them.
func (run *partitionRun) lacksOnlyEnd(s *scan) bool {
	base := s.segment.BaseOffset
	if !run.isActive(base) || !crash.Recovers(run.partition, s.segment.Log.Path) || s.offsetFault != nil {
		return false
	}
	faults := run.lostIn(base)
	intactBytes := s.source.size
	if s.damagedBytes != nil {
		faults = append(faults, *s.damagedBytes)
		intactBytes = s.damagedBytes.Position
	}
	recoveryKeepsIntactBytes := s.result.Failure == nil && s.result.ValidBytes == intactBytes
	hasOtherCause := func(f finding.Finding) bool { return !crash.IsLostEnd(run.partition, &f) }
	return len(faults) > 0 && recoveryKeepsIntactBytes && !slices.ContainsFunc(faults, hasOtherCause)
}

// isLeftToRecovery reports whether the recovery after a crash replaces a damaged index. A file that is unreadable or too
// large can make startup fail before that.
func (run *partitionRun) isLeftToRecovery(plan *Plan, x *Index) bool {
	isTooLarge := x.Before != nil && x.Before.Entries*x.Kind.EntrySize() > run.settings.MaxIndexSize
	outlastsRecovery := slices.ContainsFunc(plan.Findings, crash.OutlastsRecovery)
	return x.Damaged && !x.Unreadable && !isTooLarge && !outlastsRecovery && crash.Recovers(run.partition, x.File)
}
