package survey

import (
	"github.com/kafsck/kafsck/internal/finding"
)

// This file classifies findings by the kind of repair that they need.

// NeedsAction reports whether a repair plan must deal with a finding, either by fixing it or by asking the
// operator.
// That is true of errors, except those that only say that a file couldn't be checked, and of a few milder
// findings such as a missing index.
func NeedsAction(f *finding.Finding) bool {
	return finding.IsProblem(f)
}

// SpoilsRecords reports whether a finding is an error in the content of a batch whose checksum is valid.
// No batch is missing, but only another copy of the partition can fix it.
func SpoilsRecords(f *finding.Finding) bool {
	return f.Severity == finding.Error && f.Code.Class() == finding.BadContent
}

// DamagesMetadata reports whether a finding is an error in the KRaft metadata itself, and not just in a
// file that can be rebuilt from the log, such as an index.
func DamagesMetadata(f *finding.Finding) bool {
	spoils := f.Code.Class().HarmsLog() || f.Code.Class() == finding.BadMetadataLog || f.Code.Class() == finding.BadContent
	return spoils && f.Severity == finding.Error
}

// HangsCoordinator reports whether a finding is about an empty batch that an earlier repair wrote in place
// of lost records, and that the transaction coordinator can't read past.
func HangsCoordinator(f *finding.Finding) bool { return f.Code == finding.CoordinatorHangs }

// LacksTimestamp reports whether a finding is about a segment that an earlier repair wrote without a timestamp.
func LacksTimestamp(f *finding.Finding) bool { return f.Code == finding.SegmentUndated }
