package survey

// This file turns lost offsets into a number of records, for every line of status and repair that has one.

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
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

// Extent returns the Offsets. If none is known, it returns those that the header of a damaged batch declares.
func (l Loss) Extent() offsets.Spans {
	if l.Offsets == nil && l.UnknownFrom != nil {
		return offsets.Between(*l.UnknownFrom, *l.UnknownFrom+l.Records)
	}
	return l.Offsets
}

// StartupLoss describes the records that a replica had, and that consumers can't get from it after a startup with its files as
// they are. The records after a damaged batch only count if startup removes them.
type StartupLoss struct {
	Loss
	// Removed are those in the parts of the log that startup removes.
	Removed Loss
	// Avoidable counts the Removed records that are intact, or can be corrected.
	Avoidable facts.RecordCount
	// ReusesOffsets means that the log ends before some of the records, so that new ones get their offsets.
	ReusesOffsets bool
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
	reachesLostTail := p.Verdict != nil && p.Verdict.TailLost && loss.Offsets.End() >= p.Verdict.End
	loss.MayBeMore = loss.MayBeMore || reachesLostTail || p.EndIsTorn()
	var unproven offsets.Spans
	for _, r := range p.Local() {
		unproven = unproven.Plus(r.restOfGaps(loss.Offsets))
	}
	for _, r := range p.Replicas {
		unproven = unproven.Minus(r.PresentOffsets())
	}
	return loss.withUnproven(unproven)
}

// LossIn counts all records that a replica in the given log dirs lacks, whether or not a repair brings them back.
func (p *Partition) LossIn(r *Replica) Loss {
	loss := LossOfOffsets(p.Name.String(), p.lackedBy(r))
	loss.AtEnd = r.LostEnd()
	loss.MayBeFewer = p.mayHaveOffsetsWithoutRecords(loss) || p.StartUnknownIn(r)
	hasUncountedTail := r.hasUnreadableEnd() && r.IntactEnd() == r.HighestKnownEnd()
	hasUncountedDamage := !p.isCompared(r) && r.hasUnboundedDamage()
	loss.MayBeMore = r.EndUnknown || hasUncountedTail || r.mayLackMoreAtEnd() || hasUncountedDamage
	return loss.withUnproven(r.restOfGaps(loss.Offsets))
}

// LossAfterStartup adds what startup removes from a replica or sets aside to what it lacks already, and to the records that no copy has.
//
// Each damaged or missing offset counts as one record, whereas intact records are counted by their batches. For example, a
// deleted segment had the offsets 10 to 18, and startup truncates the offsets 40 to 99, of which compaction has left 12
// records. That makes up to 21 records.
func (p *Partition) LossAfterStartup(r *Replica, inNoCopy Loss) StartupLoss {
	lacked := p.LossIn(r).with(inNoCopy)
	existed := p.existedIn(r).Plus(inNoCopy.Extent())
	removal := r.CheckResult.RemovedByStartup()
	cut := removal.Offsets.Intersect(existed)
	uncounted := lacked.Offsets.Plus(removal.Expired)
	intact := cut.Minus(uncounted)
	intactAnd := func(further offsets.Spans) Loss {
		loss := lacked
		loss.Offsets = intact.Plus(further)
		loss.Records = min(intact.Count(), removal.IntactRecords) + further.Count()
		// The headers of the damaged batches that startup removes may confirm that each of their offsets had a record.
		isConfirmed := further.Minus(cut) == nil && further.Count() <= removal.DamagedRecords
		loss.MayBeFewer = p.MayLoseMarkers || lacked.MayBeFewer && !isConfirmed
		return loss
	}

	all := intactAnd(uncounted)
	removed := intactAnd(uncounted.Intersect(cut).Plus(removal.Expired))
	removed.MayBeMore = all.MayBeMore && removed.Offsets.End() >= all.Offsets.End()
	avoidable := intactAnd(r.Healed().Intersect(cut).Plus(removal.Expired.Minus(lacked.Offsets))).RecordCount
	avoidable.Bounds = facts.Bounds{MayBeFewer: removed.MayBeFewer}
	if stored, isSetAside := r.CheckResult.SetAsideByStartup(); isSetAside { // consumers don't get the rest of the log either
		rest := existed.Minus(uncounted)
		all.Offsets = rest.Plus(uncounted)
		all.Records = rest.Count() + uncounted.Count()
		if stored >= 0 {
			all.Records = min(all.Records, stored+uncounted.Count())
		}
	}
	return StartupLoss{Loss: all, Removed: removed, Avoidable: avoidable, ReusesOffsets: r.reusesOffsets(existed.Plus(lacked.Offsets).End())}
}

// with adds the offsets and the bounds of another loss.
func (l Loss) with(other Loss) Loss {
	l.RecordCount = l.Plus(other.RecordCount)
	l.Offsets = l.Offsets.Plus(other.Extent())
	l.Records = l.Offsets.Count()
	l.UnknownFrom = cmp.Or(l.UnknownFrom, other.UnknownFrom)
	return l
}

// reusesOffsets reports whether the log ends too early after startup, given the highest end that it is known to have had.
func (r *Replica) reusesOffsets(knownEnd int64) bool {
	logEnd := r.CheckResult.LogEndAfterStartup()
	cutsUnreadableEnd := r.hasUnreadableEnd() && logEnd == r.IntactEnd()
	return logEnd < knownEnd || cutsUnreadableEnd
}

// hasUnreadableEnd reports whether the bytes after the last intact batch may have been records.
func (r *Replica) hasUnreadableEnd() bool { return r.TailDamaged || r.CheckResult.EndIsTorn }

func (p *Partition) isCompared(r *Replica) bool {
	return p.Verdict != nil && slices.Contains(p.Replicas, r)
}

// existedIn returns the offsets from the log start to the highest end that a replica is known to have had.
func (p *Partition) existedIn(r *Replica) offsets.Spans {
	switch {
	case p.isCompared(r):
		return offsets.Between(p.Verdict.LogStart, r.HighestKnownEnd())
	case r.State == nil:
		return nil
	}
	return offsets.Between(situation.LogStartOf(r.Listing).DeletedBelow(), r.State.EndOffset)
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
		if r.CheckResult.Problem() != nil {
			removal := r.CheckResult.RemovedByStartup()
			affected = affected.Plus(p.lackedBy(r)).Plus(removal.Offsets.Intersect(p.existedIn(r))).Plus(removal.Expired)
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

// lackedBy returns the offsets from the log start on that a replica had, and that are damaged or gone. That includes the
// batches that a repair can correct.
func (p *Partition) lackedBy(r *Replica) offsets.Spans {
	if p.isCompared(r) {
		return r.Missing.Plus(r.Healed()).Plus(p.lackedInComparison(r)).Intersect(verdict.Onward(p.Verdict.LogStart))
	}
	// Without a comparison, as for a running broker, only the findings show them.
	var lacked []offsets.Span
	for _, f := range r.CheckResult.Findings {
		if span, isKnown := offsetsOf(f); costsRecords(f) && isKnown {
			lacked = append(lacked, span)
		}
	}
	return offsets.Union(lacked...).Intersect(verdict.Onward(situation.LogStartOf(r.Listing).DeletedBelow()))
}

// hasUnboundedDamage reports whether a finding leaves open which offsets it costs.
func (r *Replica) hasUnboundedDamage() bool {
	return slices.ContainsFunc(r.CheckResult.Findings, func(f *finding.Finding) bool {
		_, isKnown := offsetsOf(f)
		return costsRecords(f) && !isKnown
	})
}

func costsRecords(f *finding.Finding) bool {
	lacksBatches := f.Code == finding.RecordsMissing || f.Code.Class() == finding.BrokenBytes
	return lacksBatches && f.Severity == finding.Error && !f.Detail.BeforeLogStart
}

// offsetsOf returns the offsets of a fault. If its bytes don't show the last one, the next intact batch does.
func offsetsOf(f *finding.Finding) (span offsets.Span, isKnown bool) {
	span = offsets.Span{First: f.Offset, Last: f.LastOffset}
	if next := f.Detail.ContinueOffset; span.Last < 0 && next != nil {
		span.Last = *next - 1
	}
	return span, span.First >= 0 && span.Last >= 0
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
	isCorrectable := last.Last < r.IntactEnd()
	return last.MayBeMore && last.Last >= r.State.EndOffset && !isCorrectable
}
