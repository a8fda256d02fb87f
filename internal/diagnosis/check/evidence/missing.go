package evidence

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file walks the segments of one replica to find lost offsets before, between and after them. A
// range (Missing) stays "open" while evidence for it is collected, such as an index entry or a
// checkpoint that names an offset in it. The range is closed and reported at the next segment with a
// .log, or at the end of the partition.

// findMissingOffsets finds the offsets that existed and are gone.
func (a *stateBuilder) findMissingOffsets() {
	if a.partition.ParsedName.Marker.IsDeleteOrStray() { // such a directory is never served
		return
	}
	if a.partition.ParsedName.IsMetadata() {
		a.findMissingMetadata()
		return
	}
	compaction := a.logDir.setup.Compaction(a.partition)
	next := int64(-1)          // the offset after the records found so far, −1 if there are none
	var before *logdir.Segment // the last segment so far that has a log
	var open *Missing          // the range that is missing after that log
	for i := range a.partition.Segments {
		s := &a.partition.Segments[i]
		if s.Log == nil {
			open = a.withoutLog(s, open, next, compaction)
			continue
		}
		if before == nil {
			// The leader epochs may show that offsets before the first log are gone.
			open = a.findLostBeginning(s, open)
		}
		if before != nil && next < s.BaseOffset {
			open = a.between(gap{before, s, next}, open, compaction)
		}
		if open != nil {
			a.reportMissing(open, s.BaseOffset-1)
		}
		end := a.SegmentEnds[s.BaseOffset]
		before = s
		next = max(next, end.NextOffset)
		open = nil
		// Index entries past the end of this log open a new range.
		if evidence := a.indexEvidence(s, end); len(evidence) > 0 {
			open = a.gapAt(end.NextOffset)
			open.Evidence = evidence
		}
	}
	a.findLostEnd(open, next)
}

// withoutLog handles a segment that has indexes but no log. It adds their evidence to open, the
// missing range so far, which may be nil.
func (a *stateBuilder) withoutLog(s *logdir.Segment, open *Missing, next int64, c Compaction) *Missing {
	evidence := a.indexEvidence(s, logcheck.NewMap(s.BaseOffset))
	if len(evidence) == 0 || a.partition.WasBeingRemoved(s.BaseOffset) {
		return open
	}
	if open == nil {
		open = &Missing{First: s.BaseOffset, File: a.logAt(s.BaseOffset), Position: -1}
		// Without compaction, offsets are consecutive, so the loss begins right after the previous log.
		if next >= 0 && c.Policy == PolicyDelete {
			open.First = min(open.First, next)
		}
	}
	open.Evidence = append(open.Evidence, evidence...)
	return open
}

// between adds the evidence of a gap between two logs to open, the missing range so far, which may be nil. g has
// the segments before and after the gap, and the first offset that is absent.
func (a *stateBuilder) between(g gap, open *Missing, c Compaction) *Missing {
	// first is the first offset of the gap that neither compaction nor the log start offset explains, and evidence is
	// nil if the whole gap is normal. A caveat says why the evidence doesn't prove a loss.
	first, evidence, caveat := a.weigh(g, c)
	switch {
	case evidence == nil:
		return open
	case caveat != "":
		if open == nil { // otherwise other evidence has already opened a range for this gap
			a.reportUnverified(a.gapAt(first), evidence, caveat)
		}
		return open
	case open == nil:
		open = a.gapAt(first)
	}
	open.First = min(open.First, first)
	open.Evidence = append(open.Evidence, evidence...)
	return open
}

// gapAt returns a new missing range that begins at the offset next. If a log ends at next, and no segment was
// rolled there, the range's File and Position are the end of that log. Otherwise File is the log that should begin at
// next, and Position is −1.
func (a *stateBuilder) gapAt(next int64) *Missing {
	m := &Missing{First: next, File: a.logAt(next), Position: -1, DirectoryMissing: a.isAbsent}
	if i, _ := a.partition.FindSegment(next); i > 0 && !a.rolledAt(next) {
		if s := &a.partition.Segments[i-1]; s.Log != nil && a.SegmentEnds[s.BaseOffset].NextOffset == next {
			m.File, m.Position = s.Log.Path, a.SegmentEnds[s.BaseOffset].Position
		}
	}
	return m
}

// rolledAt reports whether a segment began at the offset: the broker writes a
// producer snapshot when it starts a segment.
func (a *stateBuilder) rolledAt(offset int64) bool {
	snapshot := logcheck.SnapshotFrom(a.partition, offset)
	return snapshot != nil && snapshot.ParsedName.BaseOffset == offset
}

// logAt returns the path of the log with a base offset, whether it exists or
// not.
func (a *stateBuilder) logAt(base int64) string {
	if i, found := a.partition.FindSegment(base); found {
		if s := &a.partition.Segments[i]; s.Log != nil {
			return s.Log.Path
		} else if a.partition.Remote != nil && s.Index != nil { // its name has the segment's id
			return logdir.SiblingPath(s.Index.Path, logdir.KindLog)
		}
	}
	return filepath.Join(a.partition.Path, logdir.FileName(base, logdir.KindLog))
}

// findLostEnd looks for lost offsets at the end of the partition, and reports them. No later segment can show such a
// loss, so the evidence is in indexes, producer snapshots, leader epochs and the log dir's checkpoints. For example,
// if the last record has offset 99 and a snapshot was written at 120, the offsets 100 to 119 are lost. m is the range
// that is still open, or nil. next is the offset after the last record, or −1 if there is no log.
func (a *stateBuilder) findLostEnd(m *Missing, next int64) {
	if next < 0 {
		next = a.firstOffsetWithoutLogs()
		if m != nil {
			m.First = min(m.First, next)
		}
	}
	if m == nil {
		m = a.gapAtEnd(next)
	}
	end := max(next, m.First)
	snapshots, outdated := a.snapshotsPast(end)
	outdated = a.olderThanLog(outdated)
	proofs := a.olderThanLog(slices.Concat(m.Evidence, snapshots, a.uploadsPast(end)))
	epochs := a.olderThanLog(logcheck.VotesOf(a.partition, logdir.KindLeaderEpochCheckpoint).ClaimsPast(end))
	m.Evidence = slices.Concat(proofs, epochs)
	// caveat says why the checkpoints don't prove a loss, for example because a follower may have truncated its log since.
	evidence, caveat := a.checkpointed(end)
	evidence = a.olderThanLog(evidence)
	onlyEpochs := epochs != nil && proofs == nil && evidence == nil
	switch {
	case onlyEpochs && a.partition.ParsedName.Marker == logdir.Future && !a.endsInDamage():
		// A fetch whose append fails leaves its epochs for good. Until the move ends, the other directory has the records.
		a.reportUnverified(m, m.Evidence, "the move between log dirs may not have copied them yet")
		return
	case onlyEpochs && a.mayHaveCrashedBeforeGap():
		a.reportUnverified(m, m.Evidence, "the follower may have crashed while it fetched a gap of a compacted log")
		return
	case caveat == "":
		m.Evidence = append(m.Evidence, evidence...)
	case evidence != nil && m.Evidence == nil:
		a.reportUnverified(m, evidence, caveat)
		return
	}
	if m.Evidence != nil {
		m.Evidence = append(m.Evidence, outdated...)
	} else if outdated != nil {
		a.reportUnverified(m, outdated, "with a message format before Kafka 0.11, a follower keeps its snapshots when it truncates its log")
	}
	a.reportMissing(m, math.MaxInt64)
}

// gapAtEnd returns a new missing range after the newest log.
func (a *stateBuilder) gapAtEnd(next int64) *Missing {
	m := a.gapAt(next)
	if newest := a.partition.Newest(); newest != nil {
		m.File, m.Position = newest.Log.Path, a.SegmentEnds[newest.BaseOffset].Position
	}
	return m
}

// WithLostEnd returns a copy of a partition's state, with a loss at the end of the log that only another partition proves.
func (d *Dir) WithLostEnd(p *logdir.Partition, state *PartitionState, proof finding.Claim) *PartitionState {
	a := d.resume(p, state)
	m := a.gapAtEnd(a.EndOffset)
	m.Evidence = []finding.Claim{proof}
	a.reportMissing(m, math.MaxInt64)
	return a.PartitionState
}

// resume returns a builder that adds losses to a copy of a partition's state.
func (d *Dir) resume(p *logdir.Partition, state *PartitionState) *stateBuilder {
	a := &stateBuilder{PartitionState: new(*state), logDir: d, partition: p.AfterSwaps(), swaps: p.Swapped(), headerMaps: map[string]logcheck.Map{}}
	a.Missing = slices.Clone(a.Missing)
	a.Uncertain = slices.Clone(a.Uncertain)
	a.Findings = slices.Clone(a.Findings)
	a.Proofs = maps.Clone(a.Proofs)
	return a
}

// mayHaveCrashedBeforeGap reports whether some leader epochs past the end of the log may belong to
// batches that were never appended. A follower records the epochs of a fetch first. If its log
// ends at 108 and the leader's cleaner has left nothing before 138, an epoch begins at 138.
func (a *stateBuilder) mayHaveCrashedBeforeGap() bool {
	// This needs a crash and a topic that may be compacted. Damage at the end of the log would confirm a loss. The
	// caller has found no high watermark past the end, which only shows something if the checkpoint lists the
	// partition.
	crashedWithoutSignOfLoss := !a.logDir.CleanShutdown && !a.endsInDamage() && hasWatermark(a.partition)
	return crashedWithoutSignOfLoss && a.partition.Newest() != nil && a.logDir.setup.Compaction(a.partition).Policy != PolicyDelete
}

// firstOffset returns the offset at which the log should begin, according to the leader epochs and the
// checkpointed log start.
func (a *stateBuilder) firstOffset() int64 {
	if len(a.Epochs) > 0 {
		return max(a.Epochs[0].StartOffset, a.logStart())
	}
	return a.logStart()
}

// firstOffsetWithoutLogs returns the first offset of a partition that has lost all its logs. The offsets before its oldest
// index, or else its oldest snapshot, only count in a broker's log dir, because a copy may never have had the older segments.
// Before an index, they also need a file which shows that the log began earlier.
func (a *stateBuilder) firstOffsetWithoutLogs() int64 {
	known := situation.Of(a.partition)
	isRecorded := len(a.Epochs) > 0 || known.LogStart.HasLine()
	if snapshots := a.partition.Snapshots; len(a.partition.Segments) == 0 && len(snapshots) > 0 && known.InCopy() {
		return max(a.firstOffset(), snapshots[0].ParsedName.BaseOffset)
	}
	if len(a.partition.Segments) == 0 || isRecorded && !known.InCopy() {
		return a.firstOffset()
	}
	return max(a.firstOffset(), a.partition.Segments[0].BaseOffset)
}

// logStart returns the offset below which records were deleted on purpose, or 0.
func (a *stateBuilder) logStart() int64 { return situation.LogStartOf(a.partition).DeletedBelow() }

// limitToEvidence limits m to the offsets from the log start to the last one that its evidence names, but not past
// maxOffset. It reports whether any remain.
func (a *stateBuilder) limitToEvidence(m *Missing, maxOffset int64) bool {
	m.First, m.Last = max(m.First, a.logStart()), -1
	for _, c := range m.Evidence {
		m.Last = max(m.Last, min(maxOffset, c.LastOffset))
	}
	return m.First <= m.Last
}

// reportMissing ends a range at the last offset that its evidence names, and reports the range unless it is
// empty. maxOffset is the offset before the next log, or math.MaxInt64 at the end of the partition.
func (a *stateBuilder) reportMissing(m *Missing, maxOffset int64) {
	if !a.limitToEvidence(m, maxOffset) {
		return
	}
	if a.mayBeMissingOnlyInArchive(m) {
		a.reportNotPacked(m)
		return
	}
	// An index has no entry for the last batches, so it may only prove a part of the gap before the next log. At the
	// end of the partition, only the recovery point of a clean shutdown shows exactly where the log ended.
	atEnd := maxOffset == math.MaxInt64
	m.MayBeMore = m.Last < maxOffset
	if atEnd {
		_, isExact := situation.Of(a.partition).ClosedEnd()
		m.MayBeMore = !isExact
	}
	a.Missing = append(a.Missing, *m)
	if a.Proofs == nil {
		a.Proofs = make(map[string]bool)
	}
	for _, c := range m.Evidence {
		a.Proofs[c.File] = true
	}
	if a.isReportedAsDamage(m) {
		return
	}
	f := m.finding(finding.RecordsMissing)
	// The records may still be in a segment that somebody has compressed or renamed, such as a .log.gz.
	ignored := a.partition.IgnoredLogs(m.First, m.Last)
	unreadable := a.unreadableLog(m)
	f.Internal.UnreadLog = unreadable
	f.Internal.MayLackMore = m.MayBeMore
	state := "lost"
	switch {
	case unreadable != "":
		state = "unchecked"
	case len(ignored) > 0:
		state = "missing"
	case a.mayBeUploaded(m):
		state = "missing from this disk (remote storage may have a copy)"
	}
	lost := "1 offset is " + state
	if n := f.Records(); n > 1 {
		lost = fmt.Sprintf("%s%s offsets are %s", m.countPrefix(), text.Number(n), state)
	}
	switch {
	case m.MayBeMore && atEnd:
		lost += ", and perhaps later ones"
	case m.MayBeMore && unreadable == "":
		lost = "at least " + lost
	}
	// The message only names the evidence if there is neither a visible cause nor a file that may still have the records.
	switch {
	case unreadable != "":
		f.Message = fmt.Sprintf("kafsck can't read %s, so at least %s", unreadable, lost)
	case len(ignored) > 0:
		f.Message = fmt.Sprintf("%s; the records may be in %s, which a broker ignores because of its name", lost, ignored[0])
	default:
		f.Message = lost + cmp.Or(a.visibleCause(m), " (evidence in "+m.FurthestEvidence()+")")
	}
	f.Internal.InCopy = situation.PlaceOf(a.partition).Value == situation.Copy
	// The usual consequence applies to a loss at the end of the partition.
	switch {
	case unreadable != "":
		f.Broker = "kafsck can't tell whether they are lost"
	case a.partition.Remote != nil:
		f.Broker = "if remote storage lacks them too, " + f.Readers().Name + " can't read these offsets once the local segments have expired"
	case maxOffset < a.StartOffset: // before the first log; once this replica leads, its followers delete the offsets too
		f.Broker = followersDeleteToo
	case maxOffset < math.MaxInt64 && a.followsDamage(m): // the finding about that damage says what consumers get
		f.Broker = "replication never fills the gap"
	case maxOffset < math.MaxInt64: // between two logs
		f.Broker = "the broker doesn't notice: " + f.Readers().Name + " skip the gap, and replication never fills it"
	case f.Internal.InCopy:
		f.Broker = "this copy ends too early, so its readers don't get these records"
	}
	a.Findings = append(a.Findings, f)
}

// followsDamage reports whether a log has bytes after its last intact batch, where a missing range begins.
func (a *stateBuilder) followsDamage(m *Missing) bool {
	if m.Position < 0 {
		return false
	}
	i, found := a.partition.FindSegment(logdir.ParseName(filepath.Base(m.File)).BaseOffset)
	return found && a.partition.Segments[i].Log != nil && a.partition.Segments[i].Log.Size > m.Position
}

// isReportedAsDamage reports whether the finding about damaged bytes at the end of a log already names all offsets of a
// missing range. An incomplete end of the newest log is different, because its finding may be no error.
func (a *stateBuilder) isReportedAsDamage(m *Missing) bool {
	return slices.ContainsFunc(a.Damage, func(f *finding.Finding) bool {
		namesAll := f.Offset >= 0 && f.Offset <= m.First && m.Last <= f.LastOffset
		endsPartition := f.Code.IsTail() && f.Detail.ContinueOffset == nil
		return namesAll && f.Severity == finding.Error && !endsPartition
	})
}

// unreadableLog returns the name of a log that begins in a missing range but couldn't be listed, such as a
// link to a disk that isn't mounted. It returns "" if there is none.
func (a *stateBuilder) unreadableLog(m *Missing) string {
	for _, issue := range a.partition.UnreadIssues() {
		name := filepath.Base(issue.Path)
		file := logdir.ParseName(name)
		isLog := file.Kind == logdir.KindLog && file.HasOffset
		if isLog && m.First <= file.BaseOffset && file.BaseOffset <= m.Last {
			return name
		}
	}
	return ""
}

// reportUnverified reports missing offsets that some files name, but whose loss isn't proved.
func (a *stateBuilder) reportUnverified(from *Missing, evidence []finding.Claim, why string) {
	m := *from
	m.Evidence = evidence
	if !a.limitToEvidence(&m, math.MaxInt64) {
		return
	}
	a.Uncertain = append(a.Uncertain, m)
	a.Findings = append(a.Findings, m.uncertainFinding(why))
}

// warnOfUncertainGaps raises the notes about offsets that may be missing before the end of the log, if compaction is ruled
// out as their cause.
func (a *stateBuilder) warnOfUncertainGaps() {
	for i := range a.Findings {
		f := &a.Findings[i]
		if a.logDir.setup.NeverCompacted && f.Code == finding.RecordsUncertain && f.LastOffset < a.EndOffset {
			f.Severity = finding.Warning
		}
	}
}

func (m *Missing) uncertainFinding(why string) finding.Finding {
	f := m.finding(finding.RecordsUncertain)
	f.Message = fmt.Sprintf("%s%s may be lost (%s), but %s", m.countPrefix(), text.Count(f.Records(), "offset"), m.FurthestEvidence(), why)
	return f
}

// countPrefix limits the number of offsets of a partition whose directory is gone, because only its own files
// showed how many of them retention had deleted.
func (m *Missing) countPrefix() string {
	if m.DirectoryMissing {
		return "up to "
	}
	return ""
}

// visibleCause returns a clause about what should hold the offsets: a directory that is gone, or a .log that is gone or empty.
func (a *stateBuilder) visibleCause(m *Missing) string {
	i, found := a.partition.FindSegment(m.First)
	switch {
	case isPackedRunning(a.partition) && ArchiverMayHaveSkipped(a.partition):
		return ", unless the archive ended early, which would explain the empty directory"
	case a.isAbsent:
		return ", because the partition's directory is missing"
	case !found || len(a.swaps) > 0: // a .swap file may take the place of that .log
		return ""
	case a.partition.Segments[i].Log == nil && situation.PlaceOf(a.partition).Value == situation.Copy:
		// The reports for CI have no advice, so the finding itself names the usual cause.
		return ", because the segment's .log is missing (is *.log in a .gitignore?)"
	case a.partition.Segments[i].Log == nil:
		return ", because the segment's .log is missing"
	case a.partition.Segments[i].Log.Size == 0:
		return ", because the segment's .log is empty"
	}
	return ""
}

func (m *Missing) finding(code finding.Code) finding.Finding {
	f := finding.At(code, m.File)
	f.Position, f.Offset, f.LastOffset = m.Position, m.First, m.Last
	f.Detail.Evidence = m.Evidence
	f.Detail.DirectoryMissing = m.DirectoryMissing
	return f
}

// FurthestEvidence returns the file that names the highest offset, with what it says.
func (m *Missing) FurthestEvidence() string {
	c := slices.MaxFunc(m.Evidence, func(a, b finding.Claim) int { return cmp.Compare(a.LastOffset, b.LastOffset) })
	return filepath.Base(c.File) + ": " + c.Says
}
