// Package checks has what kafsck's own commands pass to a check of the package sanity, and what they get back.
package checks

import (
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// ErrOutdated means that a running broker has changed what the check of a segment rests on, so that it has no result.
var ErrOutdated = errors.New("the broker has changed the segment during its check")

// Indexes is the result of checking the indexes of one segment. A field is nil
// if its file wasn't requested, doesn't exist or can't be read.
type Indexes struct {
	Offsets  *indexcheck.Offsets
	Times    *indexcheck.Times
	Txns     *indexcheck.Txns
	Log      *logdir.Entry     // nil if the segment has none
	LogSize  int64             // bytes; −1 without a log
	Findings []finding.Finding // about the indexes
	Damage   []finding.Finding // of the log, and what could not be read
	// Lost has the records that are missing next to an intact log. Only CheckWholeSegment sets it,
	// and not for a log that the user has named by itself.
	Lost []finding.Finding
}

// Faults returns the warnings and errors among the findings.
func (x *Indexes) Faults() []finding.Finding {
	return slices.DeleteFunc(slices.Clone(x.Findings), func(f finding.Finding) bool { return f.Severity == finding.Info })
}

// Missing returns the errors about the indexes that a segment lacks.
func (x *Indexes) Missing(segment *logdir.Segment) []finding.Finding {
	return slices.DeleteFunc(x.Faults(), func(f finding.Finding) bool {
		exists := slices.ContainsFunc(segment.Indexes(), func(e *logdir.Entry) bool { return e.Path == f.File })
		return exists || f.Severity != finding.Error
	})
}
