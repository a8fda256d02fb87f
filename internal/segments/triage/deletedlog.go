package triage

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

// ForDeletedLog returns the step for a running broker that lacks a .log, or the zero Step. It comes before any advice
// that stops the broker, whose open file may be the last copy of those records. What the broker of one of the log dirs
// has open decides. Where the system doesn't show that, the findings about missing records do.
func ForDeletedLog(s *store.Store, logDirs []*logdir.Dir, findings []*finding.Finding) (step advice.Step) {
	for _, logDir := range logDirs {
		if deleted := lastCopies(s, logDir, findings); len(deleted) > 0 {
			return rescueIn(logDir, deleted)
		}
	}
	if step := forWipedLogDir(s); !step.IsZero() {
		return step
	}
	for _, f := range findings {
		if !IsAboutLoss(f) {
			continue
		}
		p, logDir := partitionAndLogDir(s, f.File)
		switch {
		case !mayBeStillOpen(f, p, logDir):
		case mayOnlyBeInArchive(s, f, p):
			step = because("the files may only be missing from the archive. But if somebody has deleted a .log, stopping the broker destroys its last copy",
				advice.Do("keep the broker running, and check its own files"))
		case !logDir.Locked(): // an archive shows neither what is open, nor where the log dir is
			return rescueUnseenLogs(advice.Placeholder("LOGDIR"), p)
		case !logDir.OpenLogs().Known || len(logDir.OpenLogs().Deleted) > 0:
			return rescueUnseenLogs(advice.Path(logDir.Path), p)
		case !step.IsZero():
		case logDir.OpenLogs().IsLinkedCopy(logDir.Path):
			step = forLinkedCopy(logDir)
		default:
			step = moveBack(s, f, p, logDir)
		}
	}
	return step
}

// PutDeletedLogFirst moves the loss that a deleted log causes to the front of a list of faults, if the next step is to save that
// log. Any other fault can wait, because the broker must keep running.
func PutDeletedLogFirst(s *store.Store, list []faults.Fault) {
	if ForDeletedLog(s, s.Dirs(), slices.Concat(list...)).IsZero() {
		return
	}
	partitions := WithDeletedLogs(s)
	isOfDeletedLog := func(f *finding.Finding) bool {
		return IsAboutLoss(f) && slices.Contains(partitions, f.DirName)
	}
	if !faults.PutFirst(list, isOfDeletedLog) { // the system may not show what the broker has open
		faults.PutFirst(list, IsAboutLoss)
	}
}

// WithDeletedLogs returns the names of the partitions of which a running broker is known to have deleted logs open.
func WithDeletedLogs(s *store.Store) (partitions []string) {
	for _, logDir := range s.Dirs() {
		if logDir.Locked() {
			partitions = append(partitions, logDir.OpenLogs().PartitionsWithDeleted()...)
		}
	}
	return partitions
}

// BeforeStoppingBroker is ForDeletedLog for a command without findings whose result only a stopped broker can use.
func BeforeStoppingBroker(s *store.Store) advice.Step {
	for _, logDir := range s.Dirs() {
		if deleted := logDir.OpenLogs().Deleted; len(deleted) > 0 {
			return rescueIn(logDir, deleted)
		}
	}
	return advice.Step{}
}

// lastCopies returns the deleted logs that the broker of a log dir has open, if they call for a rescue. No finding needs
// to show them. For example, the loss of the oldest segments looks like retention.
func lastCopies(s *store.Store, logDir *logdir.Dir, findings []*finding.Finding) []logdir.DeletedLog {
	if logDir == nil || s.FS().InArchive(logDir.Path) {
		return nil
	}
	mayLeadToStop := func(f *finding.Finding) bool { return f.Severity != finding.Info && !f.Detail.Baseline }
	hasFault := slices.ContainsFunc(findings, mayLeadToStop)
	// Somebody who only reads one intact partition isn't told about the others, and so needn't wait for the broker's files.
	if !hasFault && !s.IsTarget(logDir) {
		return nil
	}
	// A complete copy of a closed log is as good as the original. But if the broker is to be stopped for a fault anyway, the
	// rescue also proves that the copy is one.
	deleted := logDir.OpenLogs().Deleted
	lacksCopy := func(log logdir.DeletedLog) bool { return !log.MayHaveCopy() }
	if hasFault || slices.ContainsFunc(deleted, lacksCopy) {
		return deleted
	}
	return nil
}

// pathForRescue returns the path of a log dir that the broker itself uses.
func pathForRescue(logDir *logdir.Dir) string {
	if open := logDir.OpenLogs(); open.IsLinkedCopy(logDir.Path) {
		return open.LogDirs[0]
	}
	return logDir.Path
}

// forLinkedCopy returns the step for a hard-linked copy that lacks a log. The broker's own log is where it belongs.
func forLinkedCopy(logDir *logdir.Dir) advice.Step {
	return because("the broker doesn't use "+logDir.Path+", which only shares files with its log dir, as after cp -al",
		advice.Do("keep the broker running, and make a new copy without hard links"))
}

// forWipedLogDir returns the step for a PATH that is empty or gone although its broker runs, as after rm -r data/*.
func forWipedLogDir(s *store.Store) advice.Step {
	for _, err := range s.PathErrors() {
		failed, _ := errors.AsType[*store.PathError](err)
		isWiped := errors.Is(err, logdir.ErrEmpty) || errors.Is(err, fs.ErrNotExist)
		if !isWiped {
			continue
		}
		open := s.FS().OpenLogs(failed.Path)
		if len(open.Deleted) > 0 {
			return rescueOpenLogs(failed.Path, open.Deleted, false /* mayBeIntended */)
		}
		if s.FS().Locked(failed.Path) && !open.Known {
			return rescueUnseenLogs(advice.Path(failed.Path), nil /* all partitions are gone */)
		}
	}
	return advice.Step{}
}

// rescueIn is rescueOpenLogs for a log dir that still exists. It also says why a file such as NAME.log.gz is no substitute.
func rescueIn(logDir *logdir.Dir, deleted []logdir.DeletedLog) advice.Step {
	step := rescueOpenLogs(pathForRescue(logDir), deleted, logDir.OpenLogs().OnlyOldestAreDeleted())
	if file := replacementOf(logDir, deleted); file != "" {
		step.Why = "whatever wrote " + file + " has deleted the original log, and no broker loads such a file. " + text.Capitalized(step.Why)
	}
	return step
}

// replacementOf returns the first file that is named after one of the deleted logs, with its partition, or "".
func replacementOf(logDir *logdir.Dir, deleted []logdir.DeletedLog) string {
	var p *logdir.Partition
	for _, log := range deleted {
		partition := filepath.Base(filepath.Dir(log.Place))
		if path := filepath.Join(logDir.Path, partition); p == nil || p.Path != path {
			p, _ = logDir.FS().Partition(path) // the listing is empty if the whole directory is gone
		}
		for _, former := range p.FormerLogs() {
			if former.ParsedName.BaseOffset == log.BaseOffset {
				return filepath.Join(partition, former.Name)
			}
		}
	}
	return ""
}

// rescueOpenLogs returns the step for deleted logs that the broker is known to have open. mayBeIntended means that an
// operator may have deleted them to make room.
func rescueOpenLogs(logDir string, deleted []logdir.DeletedLog, mayBeIntended bool) advice.Step {
	var partitions []string
	for _, log := range deleted {
		partitions = append(partitions, filepath.Base(filepath.Dir(log.Place)))
	}
	slices.Sort(partitions)
	logs := text.Count(len(deleted), "deleted log") + " of " + text.FirstFew(slices.Compact(partitions))
	step := rescue("the broker has the last copy of "+logs+", which stopping it would destroy", advice.Path(logDir))
	if mayBeIntended {
		step.More = []advice.Step{advice.Do("to see which logs these are, leave out --apply and --keep-in. If you have deleted them on purpose, they need no rescue")}
	}
	return step
}

// rescueUnseenLogs returns the step for a broker whose open files kafsck can't see. p lacks records, and may be nil.
func rescueUnseenLogs(logDir advice.Word, p *logdir.Partition) advice.Step {
	danger := "if somebody has deleted a .log, the broker has the last copy, which stopping it would destroy"
	if p != nil {
		danger = "a segment of " + p.ParsedName.String() + " seems to be gone. " + text.Capitalized(danger)
	}
	step := rescue(danger, logDir)
	step.Instruction += ". Run this with the broker's user and group, on its machine or in its container"
	return step
}

func rescue(danger string, logDir advice.Word) advice.Step {
	const noPlainCopy = "A plain cp isn't enough, because the broker keeps writing to a deleted file"
	return because(danger+". "+noPlainCopy+". "+text.Capitalized(advice.RescueIsUrgent),
		advice.Do("keep the broker running, and start the rescue, which tells you when to stop the broker", advice.RescueDeletedLogs(logDir)))
}

// moveBack returns the step for a log that the broker has open in another place, or the zero Step. p may be nil. The step
// has no command, because all partitions use the same names, so the file may belong to another partition.
func moveBack(s *store.Store, f *finding.Finding, p *logdir.Partition, logDir *logdir.Dir) advice.Step {
	dir := f.Dir()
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

// IsAboutLoss reports whether a finding may come from a deleted log.
func IsAboutLoss(f *finding.Finding) bool {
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
