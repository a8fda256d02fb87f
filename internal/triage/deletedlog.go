package triage

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// ForDeletedLog returns the step for a running broker that lacks a .log, or the zero Step. It comes before any advice
// that stops the broker, whose open file may be the last copy of those records.
func ForDeletedLog(s *store.Store, findings []*finding.Finding) (step advice.Step) {
	var needsRescue, preallocated, lacksTopicID bool
	for _, f := range findings {
		if !isAboutLoss(f) {
			continue
		}
		p, logDir := partitionAndLogDir(s, f.File)
		switch {
		case !mayBeStillOpen(f, p, logDir):
		case mayOnlyBeInArchive(s, f, p):
			step = because("the files may only be missing from the archive. But if somebody has deleted a .log, stopping the broker destroys its last copy",
				advice.Do("keep the broker running, and check its own files"))
		case !logDir.Locked() || logDir.OpenLogs().MayHaveDeleted(): // an archive doesn't show what is open
			needsRescue = true
			if p != nil && s.Config(p).Preallocate.Value {
				preallocated = true
			}
			lacksTopicID = lacksTopicID || losesTopicID(f, p)
		case step.IsZero():
			step = moveBack(s, f, p, logDir)
		}
	}
	if needsRescue {
		return restoreDeletedLogs(preallocated, lacksTopicID)
	}
	return step
}

// losesTopicID reports whether a partition lacks its partition.metadata, which the broker doesn't keep open. p is nil if
// the whole directory is gone.
func losesTopicID(f *finding.Finding, p *logdir.Partition) bool {
	if p == nil {
		return f.Code != finding.MetadataLogMissing
	}
	return !p.ParsedName.IsMetadata() && p.TopicID().Absent()
}

// moveBack returns the step for a log that the broker has open in another place, or the zero Step. p may be nil. The step
// has no command, because all partitions use the same names, so the file may belong to another partition.
func moveBack(s *store.Store, f *finding.Finding, p *logdir.Partition, logDir *logdir.Dir) advice.Step {
	dir := logdir.Parent(f.File)
	logs := []string{f.File}
	if p != nil {
		for _, segment := range p.Segments {
			if segment.Log == nil {
				logs = append(logs, filepath.Join(dir, logdir.FileName(segment.BaseOffset, logdir.KindLog)))
			}
		}
	}
	for _, log := range logs {
		moved := logDir.OpenLogs().MovedAway(log)
		if _, err := s.FS().Stat(log); moved == "" || !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		step := because("the broker has "+moved+" open, which seems to be "+log+". Use mv, because the broker wouldn't write to a copy",
			advice.Do("keep the broker running, and move the files back"))
		step.More = []advice.Step{advice.Do("then repeat this check")}
		return step
	}
	return advice.Step{}
}

// restoreDeletedLogs returns the step with all its conditions. It is the same for closed segments as for the newest,
// because the command also finds the logs of partitions that weren't checked.
func restoreDeletedLogs(preallocated, lacksTopicID bool) advice.Step {
	why := "if somebody has deleted a .log, the broker keeps writing to it, and a shutdown destroys that last copy. " +
		"The command below saves such logs, and then stops the broker. " +
		"Run it as the broker's user, on its machine or in its container. " +
		"The disk needs room for the copies. "
	if lacksTopicID {
		why += "First turn off automatic restarts: without partition.metadata, startup sets a directory aside as -stray"
	} else {
		why += "If you can, first turn off automatic restarts"
	}
	if preallocated { // the command only catches up with such a log after the shutdown, which it may not outlive
		why += ". In a container, you must first stop the producers, because the logs are preallocated"
	}
	step := because(why, advice.Do("keep the broker running, and copy any deleted logs back", advice.RestoreDeletedLogs()))
	step.More = []advice.Step{advice.Do("then repeat this check with the broker stopped, before you start it again")}
	return step
}

func isAboutLoss(f *finding.Finding) bool {
	codes := []finding.Code{finding.RecordsMissing, finding.RecordsUncertain, finding.FileOrphan, finding.MetadataLogMissing}
	return slices.Contains(codes, f.Code) && f.Severity != finding.Info && !f.Detail.Baseline
}

// mayOnlyBeInArchive reports whether the way in which an archive was made can explain a loss. p may be nil.
func mayOnlyBeInArchive(s *store.Store, f *finding.Finding, p *logdir.Partition) bool {
	if !s.FS().InArchive(f.File) {
		return false
	}
	if f.Severity < finding.Error {
		return true
	}
	return p != nil && evidence.ArchiverMayHaveSkipped(p)
}

// mayBeStillOpen reports whether a loss may be that of a whole .log in the log dir of a running broker. p and logDir
// may be nil.
func mayBeStillOpen(f *finding.Finding, p *logdir.Partition, logDir *logdir.Dir) bool {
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
	return namesAbsentLog || slices.ContainsFunc(p.Segments, lacksItsLog) || mayBeReplaced(f.File, logDir)
}

// mayBeReplaced reports whether a log that ends too early may be a copy that somebody has put back, while the broker
// appends to the deleted file.
func mayBeReplaced(log string, logDir *logdir.Dir) bool {
	if !logDir.Locked() {
		return false
	}
	open := logDir.OpenLogs()
	return !open.Known || open.IsReplaced(log)
}
