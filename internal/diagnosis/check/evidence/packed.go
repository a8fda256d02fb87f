package evidence

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// An archive of a running broker is checked like that broker, except for what the broker can do between the reading of
// two files. It can append to a log and its other files, delete whole segments, and replace segments with compacted
// ones. This file decides which missing offsets that explains, and packedindexes.go does so for the indexes.

// changedWhilePacked explains a finding that may only exist in the archive.
const changedWhilePacked = "the broker may have changed these segments while they were packed; check its own files"

func isPackedRunning(p *logdir.Partition) bool {
	return situation.PlaceOf(p).Value == situation.PackedRunning
}

// ArchiverMayHaveSkipped reports whether an archive has the directory of a partition, but none of its files, although
// its broker hadn't shut down. bsdtar records all directories of a log dir before their files. If one has vanished by
// then, it skips the remaining ones, and still ends the archive properly.
func ArchiverMayHaveSkipped(p *logdir.Partition) bool {
	logDir := p.LogDir()
	mayHaveRun := logDir != nil && !logDir.Clean()
	return mayHaveRun && p.FS().InArchive(p.Path) && len(p.Issues) == 0 && len(p.Files()) == 0
}

// predatesCopy reports whether a file, which may be nil, had its content before the archiver read any log. The times
// in an archive are coarse, so an equal one doesn't show that.
func predatesCopy(p *logdir.Partition, file *logdir.Entry) bool {
	return file != nil && file.ModTime.Before(p.LogDir().PackingBegan())
}

// predatesLogs is predatesCopy for a file that may be an index. The offset and time indexes of an active segment are
// mapped into memory, so their times don't show the last change.
func predatesLogs(p *logdir.Partition, file *logdir.Entry) bool {
	if !predatesCopy(p, file) {
		return false
	}
	if kind := file.ParsedName.Kind; kind != logdir.KindOffsetIndex && kind != logdir.KindTimeIndex {
		return true
	}
	i, found := p.FindSegment(file.ParsedName.BaseOffset)
	return found && p.WasClosedBeforePacking(&p.Segments[i])
}

// olderThanLog returns the claims about the end of the log without those that an archive may have from a later moment.
func (a *stateBuilder) olderThanLog(claims []finding.Claim) (older []finding.Claim) {
	p := a.partition
	if len(claims) == 0 || !isPackedRunning(p) || a.lacksNewestLog() {
		return claims
	}
	files := p.Files()
	// A checkpoint's line belongs to an earlier topic of the same name if the partition was created during the copy.
	if isNew := p.Metadata != nil && !predatesCopy(p, p.Metadata); !isNew {
		files = append(files, p.LogDir().Files()...)
	}
	for _, claim := range claims {
		i := slices.IndexFunc(files, func(e logdir.Entry) bool { return e.Path == claim.File })
		if i >= 0 && predatesLogs(p, &files[i]) {
			older = append(older, claim)
		}
	}
	return older
}

// mayBeMissingOnlyInArchive reports whether the broker's own files may have the offsets, or lack them on purpose.
func (a *stateBuilder) mayBeMissingOnlyInArchive(m *Missing) bool {
	p := a.partition
	if !isPackedRunning(p) {
		return false
	}
	if leftBroker(p) {
		return true
	}
	// If the newest segment has its log, only files from before the copy can have proved a loss at the end.
	if n := len(p.Segments); n > 0 && p.Segments[n-1].Log != nil && m.First >= p.Segments[n-1].BaseOffset {
		return false
	}
	if before := a.logBefore(m.First); before != nil {
		switch {
		case p.WasActiveWhilePacked(before.BaseOffset):
			return true
		case a.isCutShort(before): // retention only deletes whole files
			return a.logDir.mayHaveCompacted(p)
		}
	}
	return a.logDir.mayHaveRemoved(p, m.Last)
}

// reportNotPacked reports offsets that may only be missing from the archive of a running broker.
func (a *stateBuilder) reportNotPacked(m *Missing) {
	a.NotPacked = append(a.NotPacked, offsets.Span{First: m.First, Last: m.Last})
	f := m.uncertainFinding(changedWhilePacked)
	if !a.wasChangedWhilePacked(m) {
		f.Severity = finding.Warning
	}
	a.Findings = append(a.Findings, f)
}

// wasChangedWhilePacked reports whether the archive shows the broker at work on the offsets, whereas
// mayBeMissingOnlyInArchive also accepts a mere possibility. The offsets then only get a note.
func (a *stateBuilder) wasChangedWhilePacked(m *Missing) bool {
	p := a.partition
	before := a.logBefore(m.First)
	switch {
	case leftBroker(p), p.ParsedName.IsMetadata(): // a gap in the metadata log is only excused if a snapshot covers it
		return true
	case before != nil && p.WasActiveWhilePacked(before.BaseOffset):
		return true
	case before != nil && a.logDir.mayHaveCompacted(p):
		checkpoint := p.LogDir().CleanerOffsets
		hasFinishedPass := checkpoint != nil && checkpoint.ModTime.After(p.LogDir().PackingBegan())
		return hasFinishedPass || slices.ContainsFunc(p.Leftovers, isDeleted) || p.HasOutputOfCleaner()
	}
	return a.logDir.vanished(p, m.Last).hasExpired()
}

// logBefore returns the last segment with a log that begins at or before an offset, or nil.
func (a *stateBuilder) logBefore(offset int64) *logdir.Segment {
	for i := len(a.partition.Segments) - 1; i >= 0; i-- {
		if s := &a.partition.Segments[i]; s.Log != nil && s.BaseOffset <= offset {
			return s
		}
	}
	return nil
}

// isCutShort reports whether a segment's own files show that its log was longer.
func (a *stateBuilder) isCutShort(s *logdir.Segment) bool {
	end := a.SegmentEnds[s.BaseOffset]
	return s.Log.Size == 0 || len(end.Trailing()) > 0 || len(a.indexEvidence(s, end)) > 0
}

// leftBroker reports whether the partition was deleted or moved away before the copy ended, so that any of its files
// may have vanished.
func leftBroker(p *logdir.Partition) bool {
	watermarks := p.LogDir().Checkpoint(logdir.KindHighWatermarks)
	_, isListed := p.Checkpointed(logdir.KindHighWatermarks)
	isUnlisted := watermarks.OK() && !isListed && !p.ParsedName.IsMetadata()
	return isUnlisted || p.ParsedName.Marker == logdir.Delete
}

// mayHaveCompacted reports whether the cleaner works on a partition. It always leaves a log.
func (d *Dir) mayHaveCompacted(p *logdir.Partition) bool {
	if p.ParsedName.IsMetadata() || p.Newest() == nil {
		return false
	}
	return p.Cleaned() || d.setup.Compaction(p).Policy == PolicyCompact
}

// mayHaveRemoved reports whether the broker may have deleted the files of the segment with an offset, after the archiver
// had listed them.
func (d *Dir) mayHaveRemoved(p *logdir.Partition, offset int64) bool {
	// The cleaner gives its result the name of the first segment that it replaces, so the oldest log stays.
	isBeforeOldestLog := offset < p.NextBaseOffset(-1)
	if leftBroker(p) || !isBeforeOldestLog && d.mayHaveCompacted(p) {
		return true
	}
	if p.ParsedName.IsMetadata() {
		snapshots := p.KRaftSnapshots
		return len(snapshots) > 0 && offset < snapshots[len(snapshots)-1].ParsedName.BaseOffset
	}
	return d.vanished(p, offset).mayHaveExpired()
}

// vanished describes the segment with an offset that an archive lacks.
func (d *Dir) vanished(p *logdir.Partition, offset int64) vanishedSegment {
	logStart := situation.LogStartOf(p).Checkpointed()
	if epochs := p.ValidEpochs(); len(epochs) > 0 {
		logStart = max(logStart, epochs[0].StartOffset)
	}
	settings := d.setup.Settings(p)
	segment := vanishedSegment{
		retention:     settings.Retention,
		topicKnown:    settings.TopicKnown,
		belowLogStart: offset < logStart,
		closed:        p.NextBaseOffset(offset) >= 0,
		oldest:        offset < p.NextBaseOffset(-1),
		shortened:     logStart > 0,
		deleting:      slices.ContainsFunc(p.Leftovers, isDeleted),
		logBytes:      sizeOfLogs(p),
	}
	if timestamp, dated := timeUpTo(p, offset); dated {
		segment.age = new(lastPacked(p).Sub(time.UnixMilli(timestamp)))
	}
	return segment
}

func sizeOfLogs(p *logdir.Partition) (bytes int64) {
	for _, log := range p.Logs() {
		bytes += log.Size
	}
	return bytes
}

func isDeleted(e logdir.Entry) bool { return e.ParsedName.Suffix == logdir.Deleted }

// timeUpTo returns the newest timestamp that the files show for the segments up to an offset.
func timeUpTo(p *logdir.Partition, offset int64) (timestamp int64, dated bool) {
	for _, s := range slices.Backward(p.Segments) {
		if s.BaseOffset > offset || s.TimeIndex == nil {
			continue
		}
		for entry, err := range indexcheck.TimeEntriesIn(s.TimeIndex, s.BaseOffset) {
			if err != nil || entry.Timestamp <= timestamp {
				break
			}
			timestamp = entry.Timestamp
		}
		if timestamp > 0 {
			return timestamp, true
		}
	}
	return 0, false
}

// lastPacked returns the latest time among the files of a partition and of its log dir.
func lastPacked(p *logdir.Partition) (latest time.Time) {
	for _, file := range append(p.Files(), p.LogDir().Files()...) {
		if file.ModTime.After(latest) {
			latest = file.ModTime
		}
	}
	return latest
}

// vanishedSegment describes a segment whose files an archive lacks, in a log that isn't compacted.
type vanishedSegment struct {
	retention Retention
	// topicKnown means that a source shows the topic's own settings, so that only the broker's defaults may be unknown.
	topicKnown bool
	// belowLogStart means that the broker has moved the start of the log past the segment.
	belowLogStart bool
	// closed means that a later segment has its log, and oldest that no earlier one has.
	closed, oldest bool
	// shortened means that the broker has deleted records of this log before, and deleting that it has just done so.
	shortened, deleting bool
	// age is that of its records at the end of the copy, or nil if no file shows it.
	age      *time.Duration
	logBytes int64
}

// mayHaveExpired reports whether retention can have deleted the segment during the copy.
func (s vanishedSegment) mayHaveExpired() bool {
	r := s.retention
	switch {
	case s.belowLogStart, r.Tiered && s.closed:
		return true
	case !r.Deletes:
		return false
	case s.isOverAge():
		return true
	case !s.closed: // a broker never deletes so much that less than retention.bytes remains
		return r.Bytes == 0
	case r.Bytes >= 0 && s.logBytes >= r.Bytes:
		return true
	case r.MsKnown && r.Ms >= 0 && r.Bytes < 0: // the known limit explains earlier deletions, and wasn't reached
		return false
	}
	// A limit that kafsck hasn't seen may be at work, or a client that deletes records.
	return s.shortened || s.deleting || s.oldest && !s.topicKnown
}

// hasExpired is mayHaveExpired without its guesses. Retention begins with the oldest segment, so no log precedes one that
// it has deleted.
func (s vanishedSegment) hasExpired() bool {
	r := s.retention
	isOverAge := r.MsKnown && s.age != nil && s.isOverAge()
	isOverSize := r.BytesKnown && r.Bytes >= 0 && s.logBytes >= r.Bytes
	isDue := r.Deletes && (isOverAge || isOverSize)
	isRetentionAtWork := s.deleting || r.Tiered || isDue
	return s.belowLogStart || s.oldest && isRetentionAtWork
}

// isOverAge reports whether the segment had reached retention.ms by the end of the copy.
func (s vanishedSegment) isOverAge() bool {
	// The archiver may have gone on for a while after the last time that the files show.
	const unrecorded, longestDelay = 5 * time.Minute, time.Hour
	r := s.retention
	if r.Ms < 0 || s.age == nil {
		return r.Ms >= 0 && r.MsKnown
	}
	overdueMs := (*s.age + unrecorded).Milliseconds() - r.Ms
	// An assumed limit is wrong if the broker would have deleted the segment long before the copy.
	return overdueMs > 0 && (r.MsKnown || overdueMs < longestDelay.Milliseconds())
}
