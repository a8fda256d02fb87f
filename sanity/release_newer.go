package sanity

import (
	"errors"

	"github.com/kafsck/kafsck/internal/finding"
)

var errNewerFormat = errors.New("a file may have the format of a newer Kafka")

// markNewerFormats handles the files of a cluster that runs a newer Kafka than kafsck knows. There, what looks
// like damage may be a new format, so such findings are changed to "unsupported". It also drops the findings that
// may only follow from them, because a batch that kafsck can't read looks like lost records, a wrong index and a
// log that startup truncates. u has the findings of one unit of work: a file, a partition, or a log dir's own
// files.
func (c *checker) markNewerFormats(u *unitResult) {
	excused := make(map[string]bool) // the files with such a finding; only the first of each is kept
	u.report.drop(func(f *finding.Finding) bool {
		if !c.store.MarkUnsupported(f) { // if it returns true, it has also changed the finding's code
			return false
		}
		again := excused[f.File]
		excused[f.File] = true
		return again
	})
	if len(excused) == 0 || u.dir != nil { // a log dir's own files are checked independently of each other
		return
	}
	u.report.drop(func(f *finding.Finding) bool { return !isSelfContained(f) })
	if p := u.partition; p != nil {
		// Discard the simulation of the broker's startup too.
		p.prediction, p.predictionErr = nil, errNewerFormat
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
