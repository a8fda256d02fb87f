package survey

// This file turns lost offsets into a number of records, for every line of status and repair that has one.

import (
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/replicas/verdict"
	"github.com/kafsck/kafsck/internal/situation"
)

// Loss describes records of a partition that are damaged or gone.
type Loss struct {
	Partition string
	facts.RecordCount
	// Offsets are those that are known, or nil if there is only a count.
	Offsets offsets.Spans
	// UnknownFrom is the offset from which an unknown number of records is lost, or nil.
	UnknownFrom *int64
	// AtEnd means that a crash has taken them from the end of the log.
	AtEnd bool
}

// LossOfOffsets counts offsets of which nothing else is known. A span whose Last is negative has no known end.
func LossOfOffsets(partition string, lost offsets.Spans) Loss {
	loss := Loss{Partition: partition, Offsets: offsets.Union(lost...)}
	loss.Records = loss.Offsets.Count()
	loss.MayBeFewer = loss.Records > 0
	if i := slices.IndexFunc(lost, func(s offsets.Span) bool { return s.Last < 0 }); i >= 0 {
		loss.MayBeMore = true
		loss.UnknownFrom = new(lost[i].First)
	}
	return loss
}

// LossOf counts the records at offsets that no copy has intact. A span whose Last is negative has no known end.
func (p *Partition) LossOf(lost offsets.Spans) Loss {
	loss := LossOfOffsets(p.Name.String(), lost)
	if len(lost) == 0 {
		return loss
	}
	loss.AtEnd = p.LostInCrash(lost[0].First)
	if loss.Records == 0 {
		loss.Records = p.declaredAt(lost[0].First)
		loss.MayBeFewer = loss.Records > 0
		return loss
	}
	loss.MayBeFewer = p.mayHaveOffsetsWithoutRecords(loss) || p.StartUnknown()
	if p.Verdict != nil && p.Verdict.TailLost && loss.Offsets.End() >= p.Verdict.End {
		loss.MayBeMore = true
	}
	var unproven offsets.Spans
	for _, r := range p.Local() {
		unproven = unproven.Plus(r.restOfGaps(loss.Offsets))
	}
	for _, r := range p.Replicas {
		unproven = unproven.Minus(r.PresentOffsets())
	}
	return loss.withUnproven(unproven)
}

// LossIn counts all records that a replica in the given log dirs lacks, whether or not another copy has them.
func (p *Partition) LossIn(r *Replica) Loss {
	loss := LossOfOffsets(p.Name.String(), p.lackedBy(r))
	loss.AtEnd = r.LostEnd()
	loss.MayBeFewer = p.mayHaveOffsetsWithoutRecords(loss) || p.StartUnknownIn(r)
	hasUncountedTail := r.TailDamaged && r.IntactEnd() == r.HighestKnownEnd()
	loss.MayBeMore = r.EndUnknown || hasUncountedTail || r.mayLackMoreAtEnd()
	return loss.withUnproven(r.restOfGaps(loss.Offsets))
}

// withUnproven accounts for offsets that the log lacks too, although no file proves that they had records. For example, a
// deleted segment began at 0, its index ends at 62, and the next segment begins at 67. Then at least 63 records are lost.
// If some of those offsets may have been markers, the only true bound is "up to 67".
func (l Loss) withUnproven(unproven offsets.Spans) Loss {
	switch {
	case unproven == nil:
	case l.MayBeFewer:
		l.Offsets = l.Offsets.Plus(unproven)
		l.Records = l.Offsets.Count()
	default:
		l.MayBeMore = true
	}
	return l
}

// StartUnknownIn reports whether retention may have deleted some of the offsets that a replica lacks.
func (p *Partition) StartUnknownIn(r *Replica) bool {
	othersBeginLater := p.Verdict != nil && p.Verdict.Start > 0
	return r.StartUnknown() && (p.StartUnknown() || othersBeginLater)
}

func (p *Partition) mayHaveOffsetsWithoutRecords(loss Loss) bool {
	// Compacted leaves out the replicas of a running broker.
	isCompacted := p.Compacted() || slices.ContainsFunc(p.InGivenLogDirs, (*Replica).mayBeCompacted)
	// The cleaner hasn't reached the last seconds before a crash.
	return p.MayLoseMarkers || isCompacted && !loss.AtEnd
}

// noteLostMarkers sets MayLoseMarkers. That can't wait until a loss is printed, because a repair replaces the files that
// show it.
func (p *Partition) noteLostMarkers() {
	var affected offsets.Spans
	for _, r := range p.InGivenLogDirs {
		problem := r.CheckResult.Problem()
		if problem == nil {
			continue
		}
		affected = affected.Plus(p.lackedBy(r))
		if problem.TruncatedAtStartup || problem.Code.Class().HarmsLog() {
			affected = affected.Plus(offsets.Between(max(0, problem.FirstOffset), problem.LastOffset+1))
		}
	}
	isKnown := false
	for _, r := range p.Replicas {
		p.MayLoseMarkers = p.MayLoseMarkers || r.Transactional
		isKnown = isKnown || r.LogDir == nil && len(r.Segments) > 0
	}
	for _, r := range p.InGivenLogDirs {
		shows, known := r.CheckResult.ShowsTransactions(affected)
		p.MayLoseMarkers = p.MayLoseMarkers || shows
		isKnown = isKnown || known
	}
	p.MayLoseMarkers = p.MayLoseMarkers || !isKnown
}

// lackedBy returns the offsets from the log start on that a replica had, and that are damaged or gone.
func (p *Partition) lackedBy(r *Replica) offsets.Spans {
	if p.Verdict != nil && slices.Contains(p.Replicas, r) {
		return r.Missing.Intersect(verdict.Onward(p.Verdict.LogStart))
	}
	// It wasn't compared, for example because its broker is running.
	var lacked []offsets.Span
	for _, f := range r.CheckResult.Findings {
		costsRecords := f.Code == finding.RecordsMissing || f.Code.Class() == finding.BrokenBytes
		if costsRecords && f.Severity == finding.Error && f.Offset >= 0 {
			lacked = append(lacked, offsets.Span{First: f.Offset, Last: f.LastOffset})
		}
	}
	return offsets.Union(lacked...).Intersect(verdict.Onward(situation.LogStartOf(r.Listing).DeletedBelow()))
}

// declaredAt returns the number of records in the header of a damaged batch at an offset, or 0.
func (p *Partition) declaredAt(offset int64) (records int64) {
	for _, r := range p.Local() {
		for _, f := range r.CheckResult.Findings {
			if f.Code.Class() == finding.BrokenBytes && f.Offset == offset && f.LastOffset >= offset {
				records = max(records, f.Records())
			}
		}
	}
	return records
}

// restOfGaps returns the offsets between some lost ones and the replica's next log, if its files only prove a part of that gap.
func (r *Replica) restOfGaps(lost offsets.Spans) offsets.Spans {
	if !r.State.MayLackMore() {
		return nil
	}
	var rest []offsets.Span
	bases := slices.Sorted(maps.Keys(r.State.SegmentEnds))
	for _, m := range r.State.Missing {
		next, _ := slices.BinarySearch(bases, m.Last+1)
		if m.MayBeMore && next < len(bases) && lost.Touches(offsets.Span{First: m.First, Last: m.Last}) {
			rest = append(rest, offsets.Span{First: m.Last + 1, Last: bases[next] - 1})
		}
	}
	return offsets.Union(rest...).Minus(lost)
}

// mayLackMoreAtEnd reports whether the replica lacks its last records, and no file shows how many.
func (r *Replica) mayLackMoreAtEnd() bool {
	if !r.State.MayLackMore() {
		return false
	}
	last := r.State.Missing[len(r.State.Missing)-1]
	return last.MayBeMore && last.Last >= r.State.EndOffset
}
