package logdir

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// IgnoredLogs returns the names of the files that may have the missing offsets from first to
// last, but that a broker doesn't load because somebody has compressed or renamed them. For
// example, a rule of logrotate for *.log turns a segment into 00000000000000000450.log.gz.
func (p *Partition) IgnoredLogs(first, last int64) (names []string) {
	for _, e := range p.FormerLogs() {
		if p.mayFillGap(e.ParsedName.BaseOffset, first, last) {
			names = append(names, e.Name)
		}
	}
	return names
}

// FormerLogs returns the files that a broker doesn't load, but that are named after a log, such as NAME.log.1 and
// NAME.log.gz. Each has the ParsedName of that log.
func (p *Partition) FormerLogs() (logs []Entry) {
	for _, e := range slices.Concat(p.OtherFiles, p.Leftovers) {
		if base, ok := e.FormerBaseOffset(); ok && e.Size > 0 {
			logs = append(logs, e.asLog(base))
		}
	}
	return logs
}

// LogsDeletedByHand is like FormerLogs, for the .log.deleted files that Kafka can't have left. Retention and truncation only
// delete segments at the ends of the log, the cleaner has a .swap file until it is done, and all rename the indexes too.
func (p *Partition) LogsDeletedByHand() (logs []Entry) {
	live := p.Logs()
	if len(live) == 0 || len(p.Swapped()) > 0 {
		return nil
	}
	for _, e := range p.Leftovers {
		base := e.ParsedName.BaseOffset
		isInMiddle := live[0].ParsedName.BaseOffset < base && base < p.NewestBase()
		i, found := p.FindSegment(base)
		lacksLog := found && p.Segments[i].Log == nil
		if e.isDeletedLog() && isInMiddle && lacksLog && p.deletedFile(base, KindOffsetIndex) == nil {
			logs = append(logs, e.asLog(base))
		}
	}
	return logs
}

// LogsReplacedByLostOnes is like FormerLogs, for the .log.deleted files whose offsets now belong to a closed segment with an
// empty or missing log. The cleaner keeps the logs that it has merged under such names for a minute.
func (p *Partition) LogsReplacedByLostOnes() (logs []Entry) {
	for _, e := range p.Leftovers {
		base := e.ParsedName.BaseOffset
		next := slices.IndexFunc(p.Segments, func(s Segment) bool { return s.BaseOffset > base })
		if e.isDeletedLog() && next > 0 && p.hasLostLog(&p.Segments[next-1]) {
			logs = append(logs, e.asLog(base))
		}
	}
	return logs
}

// LogsLeftToRestore is like FormerLogs, for the .log.deleted files of a compacted log that no result of the cleaner visibly
// replaces. For example, 0.log was lost just after the cleaner had merged it from two segments, and somebody has restored
// 0.log.deleted, but not 100.log.deleted.
func (p *Partition) LogsLeftToRestore() (logs []Entry) {
	for _, e := range p.Leftovers {
		if !e.isDeletedLog() {
			continue
		}
		s := p.SegmentFor(e.ParsedName.BaseOffset)
		if s != nil && s.Log.Size > 0 && !p.isFreshlyCleaned(s) && p.Cleaned() {
			logs = append(logs, e.asLog(e.ParsedName.BaseOffset))
		}
	}
	return logs
}

// isFreshlyCleaned reports whether a segment's log has just replaced another one, of which it is no copy.
func (p *Partition) isFreshlyCleaned(s *Segment) bool {
	old := p.deletedFile(s.BaseOffset, KindLog)
	return old != nil && old.Size != s.Log.Size
}

func (p *Partition) hasLostLog(s *Segment) bool {
	if s.Log == nil {
		return p.hasDeletedPredecessor(s.BaseOffset)
	}
	return s.Log.Size == 0
}

func (e *Entry) isDeletedLog() bool {
	return e.ParsedName.Suffix == Deleted && e.ParsedName.Kind == KindLog && e.Size > 0
}

// UnnumberedLogs is like FormerLogs, for files such as saved.bin, of which only the content shows that they are logs.
func (p *Partition) UnnumberedLogs() (logs []Entry) {
	for _, e := range p.OtherFiles {
		_, isNumbered := offsetInName(e.Name)
		isCheckpoint := strings.Contains(e.Name, KindKRaftCheckpoint.String()) // it consists of batches too
		_, isFormerLog := e.FormerBaseOffset()
		hasTellingName := isNumbered || isFormerLog || e.ParsedName.HasOffset || isCheckpoint || e.isDiscarded() || e.ParsedName.Kind.IsOffsetCheckpoint()
		// A name such as .nfs0001 replaces that of a deleted log, and doesn't show who has deleted it.
		hasLostItsName := deletedOpenName.MatchString(e.Name)
		if hasTellingName && !hasLostItsName || p.FS().Head(e.Path).Content != sniff.Batches {
			continue
		}
		if first := e.FirstHeader(); first != nil && first.BaseOffset() >= 0 {
			logs = append(logs, e.asLog(first.BaseOffset()))
		}
	}
	return logs
}

func (e *Entry) asLog(base int64) Entry {
	log := *e
	log.ParsedName = ParseName(FileName(base, KindLog))
	return log
}

// Rotations groups former logs whose names differ only in the offset, such as all NAME.log.1. They were probably made
// together, so they continue each other.
func Rotations(logs []Entry) (rotations [][]Entry) {
	indexes := make(map[string]int)
	for _, log := range logs {
		digits := strings.TrimSuffix(FileName(log.ParsedName.BaseOffset, KindLog), KindLog.String())
		pattern := strings.Replace(log.Name, digits, "/", 1)
		i, known := indexes[pattern]
		if !known {
			i = len(rotations)
			indexes[pattern] = i
			rotations = append(rotations, nil)
		}
		rotations[i] = append(rotations[i], log)
	}
	return rotations
}

// WithOnly returns a listing of the same partition that has only these logs, and no log dir. Its path is that of the
// first log.
func (p *Partition) WithOnly(logs []Entry) *Partition {
	l := listing{fs: p.FS(), files: slices.Clone(logs)}
	if p.Metadata != nil {
		l.files = append(l.files, *p.Metadata)
	}
	other := newPartition(logs[0].Path, l)
	other.copyName(p)
	return other
}

// isDiscarded reports whether a file was deleted on purpose or never finished, even if it was renamed afterwards.
func (e *Entry) isDiscarded() bool {
	isInName := func(s Suffix) bool { return strings.Contains(e.Name, KindLog.String()+"."+string(s)) }
	wasMarkedByBroker := slices.ContainsFunc([]Suffix{Deleted, Cleaned, Swap}, isInName)
	return wasMarkedByBroker || e.ParsedName.Suffix == Rebuilding || IsIncidental(e.Name)
}

// FormerBaseOffset returns the base offset of the segment whose log a file was, if its name shows that.
func (e *Entry) FormerBaseOffset() (base int64, ok bool) {
	switch {
	case e.ParsedName.RemoteID != "": // a file of tiered storage, not a local segment
		return 0, false
	case e.isDiscarded():
		return 0, false
	case e.ParsedName.Kind == KindLog && e.ParsedName.HasOffset: // 450.log, ignored in favor of a log with the 20-digit name
		return e.ParsedName.BaseOffset, true
	case kindInNumberedName(e.Name) == KindLog:
		return offsetInName(e.Name)
	}
	// The extension may have been replaced, as in NAME.bak. Only the content then tells a log from an index.
	digits := offsetPattern.FindStringSubmatch(e.Name)
	if _, kind, _ := CutAtExtension(e.Name); digits != nil && kind == KindUnknown && e.FS().Head(e.Path).Content == sniff.Batches {
		return parseOffset(digits[1])
	}
	return 0, false
}

// mayFillGap reports whether a log with this base offset would have some of the offsets from
// first to last, and can join the partition without replacing any records.
func (p *Partition) mayFillGap(base, first, last int64) bool {
	for _, log := range p.Logs() {
		at := log.ParsedName.BaseOffset
		nameIsTaken := at == base && log.Size > 0
		// A file that begins below the gap only counts if it would be the oldest segment. For example, 100.log.gz can
		// fill the gap from a log start offset of 150 up to 200.log. But 0.log.gz can't fill the gap of an empty
		// 100.log, because its records end where that segment begins.
		precedesGap := base < first && at != base && at <= first
		if nameIsTaken || precedesGap {
			return false
		}
	}
	return base <= last
}
