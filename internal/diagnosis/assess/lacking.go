package assess

import (
	"cmp"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// If a segment was deleted, or a log was cut between two batches, every remaining batch is intact.
// Only the other files of the partition show the loss. This file gives a command that reads single
// segments the same answer as a check of the whole partition.

// Lacks are findings about offsets that a partition has lost or may have lost, in the order of their offsets.
type Lacks []finding.Finding

// Proved returns the findings about offsets that are known to be lost.
func (l Lacks) Proved() (proved Lacks) {
	for _, f := range l {
		if f.Code.IsProvedLack() {
			proved = append(proved, f)
		}
	}
	return proved
}

// overlapping uses a binary search, because callers ask once for each gap, and a partition may have lost thousands of segments.
func (l Lacks) overlapping(span offsets.Span) Lacks {
	rest := l[sort.Search(len(l), func(i int) bool { return l[i].LastOffset >= span.First }):]
	return append(Lacks(nil), rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Offset > span.Last })]...)
}

// MissingIn returns the findings with which sanity-check fails because a partition lacks offsets in a range. It reads
// the cluster's metadata and the end of every log, so call it only for offsets that no batch has.
func (a Assessor) MissingIn(p *logdir.Partition, span offsets.Span) Lacks {
	return a.lacksIn(lacksKey{path: p.Path}, span)
}

func (a Assessor) lacksIn(key lacksKey, span offsets.Span) Lacks {
	found := a.lacksOf(key)
	if found.unexplained.Touches(span) { // only these need a search for traces of compaction
		key.withDoubts = true
		found = a.lacksOf(key)
	}
	return found.lacks.overlapping(span)
}

// LogEnd is what a reader knows about the end of a log.
type LogEnd struct {
	// Offset is the one after the last batch.
	Offset int64
	// Open may be nil. In a compacted topic, a lost marker of these transactions can be the only proof that a gap is a loss.
	Open evidence.OpenTransactions
}

// MissingBeside returns what is missing of the wanted offsets next to a log that was read up to its end. If all logs of a
// partition are read, each finding is returned once. It costs nothing unless there is a gap.
func (a Assessor) MissingBeside(p *logdir.Partition, log *logdir.Entry, end LogEnd, wanted offsets.Span) Lacks {
	return append(a.missingBefore(p, log, wanted), a.missingAfter(p, log, end, wanted)...)
}

// missingBefore returns what is missing before the first log of a partition, and nil for any other log.
func (a Assessor) missingBefore(p *logdir.Partition, log *logdir.Entry, wanted offsets.Span) Lacks {
	gap, exists := evidence.GapBefore(p, log.ParsedName.BaseOffset)
	if !exists || a.store.IsNamed(log) || !isServed(p, log) {
		return nil
	}
	return a.missingInGap(p, lacksKey{path: p.Path}, gap, wanted)
}

// missingAfter returns what is missing between the end of a log and the next one, or the end of the partition.
func (a Assessor) missingAfter(p *logdir.Partition, log *logdir.Entry, end LogEnd, wanted offsets.Span) Lacks {
	base := log.ParsedName.BaseOffset
	gap, exists := evidence.GapAfter(p, base, max(base, end.Offset))
	if !exists || !gap.Overlaps(wanted) || !isServed(p, log) {
		return nil
	}
	segment := p.SegmentOf(log)
	key := lacksKey{path: p.Path, withMarkers: evidence.MayLackMarker(p, &segment, end.Open)}
	if a.store.IsNamed(log) {
		return a.lostByNamedLog(p, key, &segment, gap, wanted)
	}
	isOfEarlierLog := func(f finding.Finding) bool { return max(f.Offset, wanted.First) < base }
	return slices.DeleteFunc(a.missingInGap(p, key, gap, wanted), isOfEarlierLog)
}

// lostByNamedLog returns the proved losses in the gap after a named log. A later segment that is missing only counts if
// the run crosses it, or wants nothing else. For example, if 100.log is gone, 0.log passes, but not together with 200.log.
func (a Assessor) lostByNamedLog(p *logdir.Partition, key lacksKey, segment *logdir.Segment, gap, wanted offsets.Span) Lacks {
	if !key.withMarkers && evidence.IsLeftByCleaner(p, segment, gap, a.store.Compaction(p)) { // saves reading the other logs
		return nil
	}
	next, hasNext := p.FindSegment(p.NextBaseOffset(segment.BaseOffset))
	isCrossed := hasNext && a.store.IsNamed(p.Segments[next].Log)
	return slices.DeleteFunc(a.missingInGap(p, key, gap, wanted).Proved(), func(loss finding.Finding) bool {
		hasAllWanted := loss.Offset <= wanted.First && wanted.Last <= loss.LastOffset
		return !isLossOf(p, segment, &loss) && !isCrossed && !hasAllWanted
	})
}

// isLossOf reports whether lost records were in a segment, and not in a missing one after it.
func isLossOf(p *logdir.Partition, segment *logdir.Segment, loss *finding.Finding) bool {
	isOwnFile := func(claim finding.Claim) bool {
		return slices.ContainsFunc(segment.Indexes(), func(index *logdir.Entry) bool { return index.Path == claim.File })
	}
	if loss.Offset <= segment.BaseOffset || slices.ContainsFunc(loss.Detail.Evidence, isOwnFile) {
		return true
	}
	// A roll ends the .timeindex with the newest record, so it would be among the evidence if the log had been cut since.
	isConfirmedByIndex := p.NextBaseOffset(segment.BaseOffset) >= 0 && segment.TimeIndex != nil && segment.TimeIndex.Size > 0
	return loss.File == segment.Log.Path && !isConfirmedByIndex
}

// isServed reports whether a broker would serve a file as a log of the partition, unlike a .deleted one, for example.
func isServed(p *logdir.Partition, log *logdir.Entry) bool {
	i, found := p.FindSegment(log.ParsedName.BaseOffset)
	return found && p.Segments[i].Log != nil && p.Segments[i].Log.Name == log.Name
}

func (a Assessor) missingInGap(p *logdir.Partition, key lacksKey, gap, wanted offsets.Span) Lacks {
	if !gap.Overlaps(wanted) {
		return nil
	}
	lacks := a.lacksIn(key, offsets.Span{First: max(gap.First, wanted.First), Last: min(gap.Last, wanted.Last)})
	return slices.DeleteFunc(lacks, func(f finding.Finding) bool { return a.hasSkippedLogOf(p, &f) })
}

// hasSkippedLogOf reports whether the missing records may be in a compressed log of a copy, which only a run that writes in place
// leaves packed. Its coverage names that file.
func (a Assessor) hasSkippedLogOf(p *logdir.Partition, lack *finding.Finding) bool {
	return a.store.Scope().InPlace && situation.Of(p).InCopy() && len(p.IgnoredLogs(lack.Offset, lack.LastOffset)) > 0
}

// lacksKey names a partition, and the searches that are worth the headers of all its batches.
type lacksKey struct {
	path        string
	withDoubts  bool
	withMarkers bool
}

// partitionLacks is what is remembered of an evidence.PartitionState.
type partitionLacks struct {
	lacks       Lacks
	unexplained offsets.Spans
}

func (a Assessor) lacksOf(key lacksKey) partitionLacks {
	return a.store.Remember(key, func() partitionLacks { return a.findLacks(key) })
}

// findLacks uses a listing and a view of its own, because a view repeats its function if a running broker changes the files,
// and the caller may have printed output already. Files that can't be read prove no loss.
func (a Assessor) findLacks(key lacksKey) (found partitionLacks) {
	p, err := a.store.FS().Partition(key.path)
	if err != nil {
		return found
	}
	err = p.View(a.store.Context(), func(v *logdir.View) error {
		known := evidence.Known{Doubts: key.withDoubts}
		if key.withMarkers {
			known.MissingMarkers = func() evidence.MarkerProofs { return a.missingMarkers(v) }
		}
		state, _ := a.store.Evidence(v.Partition).Partition(v.Partition, known)
		for i := range state.MetadataGaps {
			a.Rate(v.Partition, nil, &state.MetadataGaps[i])
		}
		found = partitionLacks{slices.DeleteFunc(append(state.Findings, state.MetadataGaps...), isNoLack), state.Unexplained}
		if len(found.lacks) == 0 {
			return nil
		}
		return v.Confirm()
	})
	if err != nil {
		return partitionLacks{}
	}
	slices.SortStableFunc(found.lacks, func(a, b finding.Finding) int { return cmp.Compare(a.Offset, b.Offset) })
	return found
}

// markersKey names the partition whose evidence.MarkerProofs are remembered.
type markersKey struct{ path string }

func (a Assessor) missingMarkers(v *logdir.View) evidence.MarkerProofs {
	return a.store.Remember(markersKey{v.Path}, func() evidence.MarkerProofs { return evidence.MissingMarkers(a.store.Context(), v) })
}

func isNoLack(f finding.Finding) bool {
	return !f.Code.IsLack() || finding.OutcomeOf(&f) == outcome.Fine
}
