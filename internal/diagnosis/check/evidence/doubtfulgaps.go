package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Without the topic's settings, a gap of whole segments may be a loss or the result of compaction. A cleaner hardly ever
// leaves nothing but such gaps, so they are in doubt unless something else shows compaction. An empty log counts as a missing one.

// findUnexplainedGaps sets Unexplained, and with Known.Doubts reports those gaps unless the partition shows compaction.
func (a *stateBuilder) findUnexplainedGaps() {
	if a.partition.ParsedName.IsMetadata() { // it has its own finding
		return
	}
	gaps := a.gapsBeforeLogs()
	if gaps == nil || a.logDir.setup.Compaction(a.partition).Policy != PolicyUnknown {
		return
	}
	reported, logStart := a.Missing.Offsets().Plus(a.NotPacked), a.logStart()
	var doubts []finding.Finding
	for _, g := range gaps {
		span := offsets.Span{First: g.first, Last: g.last()}
		if span.Last >= logStart && !reported.Touches(span) && !a.wasGivenUp(g) {
			a.Unexplained.Add(span)
			doubts = append(doubts, g.doubt())
		}
	}
	if doubts != nil && a.known.Doubts && !a.showsCompaction() {
		a.Doubtful = a.Unexplained
		a.Findings = append(a.Findings, doubts...)
	}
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

// doubt returns the warning about a gap, which belongs to the log after it.
func (g gap) doubt() finding.Finding {
	f := finding.About(finding.OffsetGap, g.after.Log.Subject())
	if g.after.Log.Size > 0 {
		f.Position, f.EndPosition = 0, 0
	}
	f.Severity = finding.Warning
	f.Offset, f.LastOffset = g.first, g.last()
	f.Message = fmt.Sprintf("no batch has the offsets %d to %d, and nothing shows that the topic is compacted", f.Offset, f.LastOffset)
	f.Broker = f.Readers().Name + " skip the gap. Unless compaction has left it, at least one segment is lost"
	return f
}
