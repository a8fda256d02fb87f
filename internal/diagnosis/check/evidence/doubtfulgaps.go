package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// Without the topic's settings, a gap of whole segments may be a loss or the result of compaction. A cleaner hardly ever
// leaves nothing but such gaps, so they are in doubt unless something else shows compaction. An empty log counts as a missing one.

// findUnexplainedGaps sets Unexplained, and with Known.Doubts reports those gaps unless the partition shows compaction.
func (a *stateBuilder) findUnexplainedGaps() {
	if a.partition.ParsedName.IsMetadata() { // it has its own finding
		return
	}
	gaps := slices.Concat(a.gapsBeforeLogs(), a.gapBeforeMissingEnd())
	if gaps == nil || a.logDir.setup.Compaction(a.partition).Policy != PolicyUnknown {
		return
	}
	var doubts []finding.Finding
	for _, g := range gaps {
		for _, span := range a.unreportedSegments(g) {
			a.Unexplained.Add(span)
			doubts = append(doubts, g.doubt(span))
		}
	}
	if doubts != nil && a.known.Doubts && !a.showsCompaction() {
		a.Doubtful = a.Unexplained
		a.Findings = append(a.Findings, doubts...)
	}
}

// unreportedSegments returns the parts of a gap that consist of whole segments, and that no other finding names.
func (a *stateBuilder) unreportedSegments(g gap) (spans offsets.Spans) {
	whole := offsets.Span{First: g.first, Last: g.last()}
	reported := a.Missing.Offsets().Plus(a.NotPacked)
	// In a log dir, the repair of a proven loss deals with the whole gap around it.
	isPartOfLoss := reported.Touches(whole) && !situation.Of(a.partition).InCopy()
	if isPartOfLoss || g.after.Log != nil && a.wasGivenUp(g) {
		return nil
	}
	for _, span := range offsets.Union(whole).Minus(reported) {
		// An index may only prove the loss of 0-120 in the segment 0-131. The next segment begins at the snapshot for 132.
		if followsLoss := span.First > g.first; followsLoss {
			snapshot := logcheck.SnapshotFrom(a.partition, span.First)
			if snapshot == nil {
				continue
			}
			span.First = snapshot.ParsedName.BaseOffset
		}
		if span.Last >= max(span.First, a.logStart()) {
			spans.Add(span)
		}
	}
	return spans
}

// gapBeforeMissingEnd returns the gap between the newest log and a later segment whose log is lost, if there is one.
func (a *stateBuilder) gapBeforeMissingEnd() []gap {
	newest := a.partition.Newest()
	if newest == nil || len(a.Missing) == 0 || !situation.Of(a.partition).InCopy() {
		return nil
	}
	end := a.SegmentEnds[newest.BaseOffset]
	i, beginsSegment := a.partition.FindSegment(a.Missing[len(a.Missing)-1].First)
	if !beginsSegment || a.partition.Segments[i].BaseOffset <= end.NextOffset || len(end.Trailing()) > 0 {
		return nil
	}
	return []gap{{newest, &a.partition.Segments[i], end.NextOffset}}
}

// gapsBeforeLogs returns the gaps that end where a log begins. It leaves out those next to damage, which has its own finding.
func (a *stateBuilder) gapsBeforeLogs() (gaps []gap) {
	var before *logdir.Segment
	next, newest := a.StartOffset, a.partition.Newest()
	for i := range a.partition.Segments {
		s := &a.partition.Segments[i]
		if s.Log == nil || s.Log.Size == 0 && s != newest {
			continue
		}
		if g := (gap{before, s, next}); next < s.BaseOffset && a.hasIntactBorders(g) {
			gaps = append(gaps, g)
		}
		before = s
		next = max(next, a.SegmentEnds[s.BaseOffset].NextOffset)
	}
	return gaps
}

// hasIntactBorders reports whether the offsets of a gap can be believed. g.before is nil if only empty logs precede it.
func (a *stateBuilder) hasIntactBorders(g gap) bool {
	after := a.SegmentEnds[g.after.BaseOffset]
	beginsInHole := after.Holes != nil && after.Holes[0].Finding.Position == 0
	if beginsInHole || !g.after.Log.ParsedName.Canonical {
		return false
	}
	if g.before == nil {
		return true
	}
	before := a.SegmentEnds[g.before.BaseOffset]
	// The formats v0 and v1 have no placeholder, so a repair that gives up the end of a log leaves this gap.
	mayBeGivenUp := before.Legacy && g.after.Log.Size == 0
	return len(before.Trailing()) == 0 && !mayBeGivenUp
}

// showsCompaction reports whether the partition is in the checkpoint of another replica's cleaner, or has traces in
// any log. Its own checkpoint and a cleaner's files have already made its policy known.
func (a *stateBuilder) showsCompaction() bool {
	if a.logDir.cleanedElsewhereTo(a.partition) > 0 {
		return true
	}
	return slices.ContainsFunc(a.nonEmptyLogs, func(s *logdir.Segment) bool { return a.tracesIn([]*logdir.Segment{s}, 0).any() })
}

// doubt returns the warning about a part of a gap.
func (g gap) doubt(span offsets.Span) finding.Finding {
	f := finding.About(finding.OffsetGap, g.nearestLog().Subject())
	if g.after.Log != nil && g.after.Log.Size > 0 {
		f.Position, f.EndPosition = 0, 0
	}
	f.Severity = finding.Warning
	f.Offset, f.LastOffset = span.First, span.Last
	f.Message = fmt.Sprintf("no batch has the offsets %d to %d, and nothing shows that the topic is compacted", f.Offset, f.LastOffset)
	f.Broker = f.Readers().Name + " skip the gap. Unless compaction has left it, at least one segment is lost"
	return f
}

// nearestLog returns the log after a gap, or the one before it if the other is lost.
func (g gap) nearestLog() *logdir.Entry {
	if g.after.Log == nil {
		return g.before.Log
	}
	return g.after.Log
}
