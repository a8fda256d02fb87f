package crash

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// Sentence describes the event for people, given the number of logs that have lost their ends.
func Sentence(logs int) string {
	incomplete := "the end of a log is incomplete"
	if logs > 1 {
		incomplete = "the ends of " + text.Count(logs, "log") + " are incomplete"
	}
	return incomplete + " after an unclean shutdown, which is normal for a power cut, a crash or a copy of a running broker"
}

// IsLostEnd reports whether a finding only says that a crash has taken the end of a partition's log. p may be nil.
func IsLostEnd(p *logdir.Partition, f *finding.Finding) bool {
	if !MayBeLostEnd(f) || !situation.HasCrashed(p) || len(p.Segments) == 0 {
		return false
	}
	if f.Code == finding.RecordsMissing && p.WasMovedHere() { // the broker went on writing to the old files
		return false
	}
	// If the last segment has only indexes, somebody has deleted its log.
	newest := p.Segments[len(p.Segments)-1]
	if newest.Log == nil || !Recovers(p, newest.Log.Path) {
		return false
	}
	unflushedFrom := max(newest.BaseOffset, situation.RecoveryPointOf(p).Value)
	if f.Code == finding.RecordsMissing {
		// Raft flushes the metadata log before it acknowledges a record.
		wasUnflushed := !p.ParsedName.IsMetadata() && f.Offset >= unflushedFrom
		lost := offsets.Span{First: f.Offset, Last: f.LastOffset}
		return wasUnflushed && len(p.IgnoredLogs(lost.First, lost.Last)) == 0 && LostPeriod(p, lost) <= longestLostPeriod
	}
	wasFlushed := f.Offset >= 0 && f.Offset < unflushedFrom
	if wasFlushed || filepath.Base(f.File) != newest.Log.Name {
		return false
	}
	return f.Code.IsTail() || isPartlyUnwritten(newest.Log, f)
}

// MayBeLostEnd is the part of IsLostEnd that needs no files, for callers that would have to list the partition first.
func MayBeLostEnd(f *finding.Finding) bool {
	mayBePartlyUnwritten := f.Code == finding.BatchCRCMismatch || f.Code == finding.BatchBadSize
	isOfEnd := f.Code == finding.RecordsMissing || f.Code.IsTail() || mayBePartlyUnwritten
	logGoesOn := f.Detail.ContinueOffset != nil
	return isOfEnd && !logGoesOn && f.Count() == 1 && !finding.OnlyUnchecked(f)
}

// MayBeFromLiveCopy reports whether a finding could also come from copying a running broker's files one after the
// other. Such a copy looks like a crash, and its newest segments disagree with the other files. p may be nil.
func MayBeFromLiveCopy(p *logdir.Partition, f *finding.Finding) bool {
	disagrees := f.Code == finding.RecordsMissing || f.Code.IsTail() || f.Code.Area() == finding.AreaIndex
	return disagrees && situation.HasCrashed(p) && p.IsInNewestSegment(f.File)
}

// Recovers reports whether the next startup recovers the segment of a file because of a crash. That rebuilds the
// segment's indexes, unless a fault of them [OutlastsRecovery]. p may be nil.
func Recovers(p *logdir.Partition, file string) bool {
	name := logdir.ParseName(filepath.Base(file))
	isLoaded := name.Kind.IsSegment() && name.HasOffset && !name.Renamed && name.Suffix == logdir.NoSuffix
	return isLoaded && situation.HasCrashed(p) && situation.Of(p).Recovers(p.NextBaseOffset(name.BaseOffset))
}

// OutlastsRecovery reports whether a fault of an index remains although startup would recover its segment. Either startup
// fails before that, or the entry may show a misplaced batch, which is a fault of the log.
func OutlastsRecovery(f finding.Finding) bool {
	return f.Does(finding.StartupFails) || f.Detail.BatchPosition != nil
}

// UnflushedSnapshot returns the note about a producer snapshot that is empty as a crash leaves it, and nil for any other file.
// A broker flushes a snapshot before it moves the recovery point past it.
func UnflushedSnapshot(known situation.Facts, e *logdir.Entry, size int64) *finding.Finding {
	isEmptySnapshot := e.ParsedName.Kind == logdir.KindProducerSnapshot && size == 0
	mayBeUnflushed := known.Open() && known.RecoveryPoint.Known() && e.ParsedName.BaseOffset >= known.RecoveryPoint.Value
	if !isEmptySnapshot || !mayBeUnflushed {
		return nil
	}
	f := finding.About(finding.SnapshotSize, e.Subject())
	f.Severity = finding.Info
	f.Message = "the file is empty: the broker hadn't flushed it before its crash"
	return &f
}
