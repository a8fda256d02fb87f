package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// ForDeletedLog returns the step for a running broker that lacks a .log, or the zero Step. It comes before any advice
// that stops the broker, whose open file may be the last copy of those records.
func ForDeletedLog(s *store.Store, findings []*finding.Finding) advice.Step {
	if !slices.ContainsFunc(findings, func(f *finding.Finding) bool { return mayBeStillOpen(s, f) }) {
		return advice.Step{}
	}
	// Linux shows an open file that was deleted as a link to "PATH (deleted)", through which it can still be read.
	copyBack := advice.Run("find").With(advice.Placeholder("/proc/PID/fd")).
		Args("-lname", "*/0*.log (deleted)", "-exec", "sh", "-c", `l=$(readlink "$0"); cp -pn "$0" "${l% *}"`, "{}", ";")
	why := "if somebody has deleted a .log, the broker still has it open, and stopping it destroys that copy. " +
		"The command below needs root on the broker's machine, and PID is the broker's process id"
	if slices.ContainsFunc(findings, func(f *finding.Finding) bool { return mayBeStillOpen(s, f) && lacksPartition(s, f) }) {
		why += ". First create each missing partition directory, as the broker's user"
	}
	return because(why, advice.Do("keep the broker running, and copy any deleted logs back", copyBack))
}

func lacksPartition(s *store.Store, f *finding.Finding) bool {
	p, _ := partitionAndLogDir(s, f.File)
	return p == nil
}

// mayBeStillOpen reports whether a finding shows that a whole .log is gone from the log dir of a running broker.
func mayBeStillOpen(s *store.Store, f *finding.Finding) bool {
	isAboutLoss := f.Code == finding.RecordsMissing || f.Code == finding.RecordsUncertain || f.Code == finding.FileOrphan
	if !isAboutLoss || f.Severity == finding.Info || f.Detail.Baseline {
		return false
	}
	p, logDir := partitionAndLogDir(s, f.File)
	if p == nil { // the whole directory is gone
		return f.Code != finding.FileOrphan && logDir != nil && situation.PlaceOfDir(logDir).Value.Live()
	}
	if !situation.PlaceOf(p).Value.Live() {
		return false
	}
	// Old indexes can outlive their log, but those of the newest segment can't.
	if f.Code == finding.FileOrphan {
		return p.IsInNewestSegment(f.File)
	}
	namesAbsentLog := f.Position < 0
	lacksItsLog := func(segment logdir.Segment) bool {
		return segment.Log == nil && f.Offset <= segment.BaseOffset && segment.BaseOffset <= f.LastOffset
	}
	return namesAbsentLog || slices.ContainsFunc(p.Segments, lacksItsLog)
}
