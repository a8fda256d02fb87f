package evidence

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// If somebody renames a segment of a compacted log, the gap looks like compaction as soon as its indexes are gone too, and
// startup deletes indexes that have no log. This file finds the renamed logs themselves.

// LogInGap is a file such as 450.log.1, whose offsets are in a gap between two segments that isn't a proved loss.
type LogInGap struct {
	logdir.Entry
	// Offsets are those that it may have.
	Offsets offsets.Span
	// MayBeOldCopy means that the replica's own cleaner may have made the gap, so that only the file's keys can show a loss.
	MayBeOldCopy bool
}

// IsMarkedDeleted reports whether startup removes the file.
func (l *LogInGap) IsMarkedDeleted() bool { return logdir.ParseName(l.Name).Suffix == logdir.Deleted }

// findLogsInGaps needs the results of findMissingOffsets.
func (a *stateBuilder) findLogsInGaps() {
	p := a.partition
	if a.logDir.BrokerRunning || p.ParsedName.Marker != logdir.NoMarker || p.ParsedName.IsMetadata() || p.Remote != nil {
		return
	}
	logs := slices.Concat(p.FormerLogs(), p.LogsLeftToRestore())
	slices.SortStableFunc(logs, func(a, b logdir.Entry) int {
		return cmp.Or(cmp.Compare(a.ParsedName.BaseOffset, b.ParsedName.BaseOffset), cmp.Compare(a.Size, b.Size))
	})
	missing, uncertain := a.Missing.Offsets(), a.Uncertain.Offsets()
	for i, log := range logs {
		base := log.ParsedName.BaseOffset
		g, isInGap := a.gapForLogAt(base)
		if !isInGap {
			continue
		}
		span := offsets.Span{First: base, Last: g.last()}
		if next := slices.IndexFunc(logs[i:], func(e logdir.Entry) bool { return e.ParsedName.BaseOffset > base }); next >= 0 {
			span.Last = min(span.Last, logs[i+next].ParsedName.BaseOffset-1)
		}
		if span.Last < a.logStart() || missing.Touches(span) || a.wasGivenUp(g) {
			continue
		}
		found := LogInGap{Entry: log, Offsets: span}
		cleanerExplainsGap := a.logDir.setup.Compaction(p).Policy == PolicyCompact && !uncertain.Touches(span)
		found.MayBeOldCopy = cleanerExplainsGap || found.IsMarkedDeleted()
		a.LogsInGaps = append(a.LogsInGaps, found)
	}
}

// gapForLogAt returns the gap that a log with this base offset would join without replacing any bytes.
func (a *stateBuilder) gapForLogAt(base int64) (g gap, exists bool) {
	before := a.partition.SegmentFor(base)
	next := a.partition.NextBaseOffset(base)
	if before == nil || next < 0 {
		return g, false
	}
	after, _ := a.partition.FindSegment(next)
	g = gap{before: before, after: &a.partition.Segments[after], first: a.SegmentEnds[before.BaseOffset].NextOffset}
	isNameTaken := before.BaseOffset == base && before.Log.Size > 0
	return g, g.has(base) && !isNameTaken
}
