package survey

import (
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
)

// NeedsAction reports whether a finding must have a step or a decision.
func NeedsAction(f *finding.Finding) bool {
	return facts.IsProblem(f)
}

// SpoilsRecords reports whether only another copy can remove a finding, although no batch
// is missing.
func SpoilsRecords(f *finding.Finding) bool {
	return f.Severity == finding.Error && f.Code.Class() == finding.BadContent
}

// SpoilsMetadata reports whether a finding in a metadata log is about more than a derived file.
func SpoilsMetadata(f *finding.Finding) bool {
	spoils := f.Code.Class().HarmsLog() || f.Code.Class() == finding.BadMetadataLog || f.Code.Class() == finding.BadContent
	return spoils && f.Severity == finding.Error
}

// HangsCoordinator reports whether a finding is about a filler that has to be replaced.
func HangsCoordinator(f *finding.Finding) bool { return f.Code == finding.CoordinatorHangs }
