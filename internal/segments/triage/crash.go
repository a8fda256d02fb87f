package triage

import (
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// IsLostEnd is [crash.IsLostEnd] for a caller that has only the finding. s is nil for the findings of a bundle.
func IsLostEnd(s *store.Store, f *finding.Finding) bool {
	return s != nil && crash.MayBeLostEnd(f) && crash.IsLostEnd(loadedPartition(s, f.File), f)
}

// LostEnds returns the partition directories whose logs have lost their ends in a crash. Zeros or a torn batch don't count if the
// same file has also lost records that were flushed.
func LostEnds(s *store.Store, findings []*finding.Finding) []string {
	partitions := make(map[string]bool)
	lacksFlushed := make(map[string]bool)
	for _, f := range findings {
		if f.Code == finding.RecordsMissing && !IsLostEnd(s, f) {
			lacksFlushed[f.File] = true
		}
	}
	for _, f := range findings {
		if !lacksFlushed[f.File] && IsLostEnd(s, f) && !IsUnusedSpace(f) {
			partitions[f.Dir()] = true
		}
	}
	return slices.Sorted(maps.Keys(partitions))
}

// IsUnusedSpace reports whether a rated finding only shows zeros in which no batch can have been. Such a log isn't called
// incomplete. f may be nil.
func IsUnusedSpace(f *finding.Finding) bool {
	return f != nil && f.Code == finding.LogZeroTail && finding.OutcomeOf(f) == outcome.Fine
}

// isRecoveredIndex reports whether a finding is about an index that the recovery after a crash rebuilds anyway.
func isRecoveredIndex(s *store.Store, f *finding.Finding) bool {
	return f.Code.Area() == finding.AreaIndex && !crash.OutlastsRecovery(*f) && crash.Recovers(loadedPartition(s, f.File), f.File)
}

// onlyEndsAreLost reports whether a crash explains all faults, except for damaged indexes and the faults that startup
// repairs. It is false if any fault stops startup.
func onlyEndsAreLost(f *fault) bool {
	return !slices.ContainsFunc(f.peers, failsStartup) && !slices.ContainsFunc(f.peers, func(o *finding.Finding) bool {
		return o.Code.Area() != finding.AreaIndex && !IsLostEnd(f.store, o) && !startupRepairs(f.store, o)
	})
}

func checkStartupAfterCrash(f *fault) advice.Step {
	if !slices.ContainsFunc(f.peers, func(o *finding.Finding) bool { return IsLostEnd(f.store, o) }) {
		return because("only indexes and snapshots have errors",
			checkStartup(f).WithInstruction("before you start the broker, see which of them need a repair (this changes nothing)"))
	}
	return because("whether this needs a repair depends on whether another broker still has the newest records", checkStartup(f))
}
