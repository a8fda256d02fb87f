package sanity

import (
	"errors"

	"github.com/kafsck/kafsck/internal/finding"
)

var errNewerFormat = errors.New("a file may have the format of a newer Kafka")

// markNewerFormats changes the findings that may be a format of a newer Kafka to "unsupported". It also
// drops the findings that may only follow from them, because a batch that kafsck can't read looks like
// lost records, a wrong index and a log that startup truncates.
func (c *checker) markNewerFormats(u *unitResult) {
	excused := make(map[string]bool) // by file; one finding says all about each
	u.report.drop(func(f *finding.Finding) bool {
		if !c.store.MarkUnsupported(f) { // if it returns true, it has also changed the finding's code
			return false
		}
		again := excused[f.File]
		excused[f.File] = true
		return again
	})
	if len(excused) == 0 || u.dir != nil { // the files of a log dir are checked one by one
		return
	}
	u.report.drop(func(f *finding.Finding) bool { return !isSelfContained(f) })
	if p := u.partition; p != nil {
		p.plan, p.planErr = nil, errNewerFormat
	}
}

// isSelfContained reports whether a finding is true regardless of what the other files contain.
func isSelfContained(f *finding.Finding) bool {
	switch f.Code {
	case finding.BatchCRCMismatch, finding.LogZeroHole, finding.LogZeroTail, finding.SnapshotCRCMismatch, finding.CheckpointMalformed,
		finding.PartitionMetadataMalformed, finding.QuorumStateMalformed, finding.OwnerMismatch, finding.FileLeftover:
		return true
	}
	return f.Code.Unchecked()
}
