package merge

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// This file chooses the copy from which a repaired replica gets each offset. The copies are the replica itself
// (own, or Target.Copy), the other replicas, and backups. One copy, the base, supplies the compacted part of the
// log, because mixing differently compacted copies can bring back deleted keys. Any copy may supply the
// uncompacted part. The result is a Target: a list of pieces, each a range of offsets from one copy.

// draft is a Target under construction. The repaired log must reach the offset End: a follower only needs what it had,
// but a replica that may be elected needs all that may have been acknowledged. The replica's own batches are dropped
// from DropFrom on. Every set of offsets is nil if it is empty.
type draft struct {
	Target
	m *merger // the result of comparing all copies, and the operator's options
	// stillNeeded starts as all offsets that the repaired replica should have, and shrinks as pieces are taken.
	stillNeeded offsets.Spans
	// joined means that the log combines the compacted parts of several copies.
	joined bool
	// mixed counts the offsets that such a log takes from a copy that is compacted differently. Each of them may bring
	// back a deleted key. merger.join sets it, and Risk returns it.
	mixed int64
}

// grade ranks the sources of a batch, the best first. A healed batch was damaged and can be corrected,
// and a remote one must be fetched from another machine.
type grade int

const (
	localIntact grade = iota
	localHealed
	remoteIntact
	remoteHealed
	standIn // a transaction marker that an earlier repair wrote in place of a lost one
)

var anyGrade = []grade{localIntact, localHealed, remoteIntact, remoteHealed, standIn}

// gradeOf returns the grade of a run, which is a series of intact or healed batches in the segment s.
func gradeOf(c *verdict.Copy, s *inventory.Segment, run inventory.Run) grade {
	if run.SubstitutesLostData {
		return standIn
	}
	g := localIntact
	if c.RemoteSegments[s.Base] {
		g = remoteIntact
	}
	if run.Healed {
		g++ // localHealed or remoteHealed
	}
	return g
}

// draftWithBase chooses the pieces of a log whose compacted part comes from base.
func (m *merger) draftWithBase(base *verdict.Copy) *draft { return m.draftWithHead(nil, 0, base) }

// draftWithHead is like draftWithBase, but takes the offsets below upTo from the copy head, which may be nil. That
// closes holes in the base's compacted part. For example, if the base is compacted up to offset 900, and its last hole
// ends at 500:
//
//	0 to 499     come from head
//	500 to 899   come from the base
//	900 and on   come from the replica itself where it is intact, and otherwise from any copy
func (m *merger) draftWithHead(head *verdict.Copy, upTo int64, base *verdict.Copy) *draft {
	own := m.own
	f := &draft{m: m, Copy: own, BaseCopy: base, Head: head, BaseFrom: upTo, End: m.end(), DropFrom: m.limit()}
	// first is the first offset that the replica should have. Offsets below deletedBelow were deleted on purpose:
	// the replica may keep the ones that it has, but the other copies aren't searched for the rest.
	first := m.First(own)
	deletedBelow := m.LogStart       // the highest checkpointed log start offset of the copies
	if own.PresentOffsets() == nil { // the replica holds no intact batch
		first = m.firstSegment()
		deletedBelow = first
	}
	// If that part comes from another copy, drop the replica's records from before that copy's start. Retention may
	// have deleted their tombstones there, so they could bring deleted keys back. m.Start is m.LogStart, or higher if
	// some replica's first segment begins later.
	if base != own && base.CleanedEnd() > 0 {
		first = max(first, min(base.Start(), m.Start))
	}
	first = max(first, m.Begin)
	// A segment's name says where its records begin. If the log begins at offset 2, inside another copy's 0.log, that
	// name would make 0 and 1 look lost. Only the log start offset explains such a gap.
	if first > m.LogStart {
		first = m.batchBoundary(first)
		deletedBelow = min(deletedBelow, first)
		f.lowestBase = first // no segment of the repaired log may be named after a lower offset
	}
	f.stillNeeded = offsets.Between(first, f.End)

	if head != nil {
		f.joined = true
		f.take(head, offsets.Between(0, upTo), anyGrade...)
		f.stillNeeded = f.stillNeeded.Minus(offsets.Between(0, upTo))
	}

	// Take the compacted part from the base. The gaps that compaction left there need no filling.
	compactedEnd := min(base.CleanedEnd(), f.limitOf(base))
	// uncleaned returns the offsets that c may supply: all from the end of both the base's compacted part and its own.
	uncleaned := func(c *verdict.Copy) offsets.Spans { return verdict.Onward(max(compactedEnd, c.CleanedEnd())) }
	taken := f.take(base, offsets.Between(0, compactedEnd), anyGrade...)
	// From UnconfirmedFrom on, a later leader may have replaced a copy's records. If the replica gets any of those,
	// they are noted as Unconfirmed, so that the repair asks the operator before it copies them.
	if unconfirmed := taken.Intersect(verdict.Onward(base.UnconfirmedFrom)); unconfirmed != nil && base != own {
		f.Unconfirmed = unconfirmed
		f.UnconfirmedCopy = base
	}
	f.stillNeeded = f.stillNeeded.Minus(base.Compacted().Intersect(offsets.Between(0, compactedEnd)))

	// Keep the replica's own intact batches, unless the operator wants the base's batches instead.
	if m.Overwrite {
		f.take(base, uncleaned(base), anyGrade...)
	}
	f.take(own, uncleaned(own), localIntact, remoteIntact)
	f.stillNeeded = f.stillNeeded.Minus(offsets.Between(0, deletedBelow))

	f.takeRest(uncleaned)
	return f
}

// takeRest fills the offsets that are still needed from any copy, the best grade first. uncleaned returns the
// offsets that a copy may supply. Records that a later leader may have replaced are the last resort.
func (f *draft) takeRest(uncleaned func(*verdict.Copy) offsets.Spans) {
	sources := f.sources()
	for _, g := range anyGrade {
		for _, c := range sources {
			f.take(c, uncleaned(c).Intersect(offsets.Between(0, c.UnconfirmedFrom)), g)
		}
	}
	for _, c := range sources {
		f.takeUnconfirmed(c, uncleaned(c))
	}
	if len(sources) == 1 { // there is no other compacted part
		return
	}
	// If an offset is still needed although a copy has it, or has lost it only to compaction, it is in a compacted
	// part. Taking it would mix compacted parts, so it is only noted. The caller then looks for a better base. Without
	// one, the operator must choose between mixing the parts and losing the records.
	for _, c := range sources {
		known := c.PresentOrCompacted().Intersect(offsets.Between(f.m.Start, c.UnconfirmedFrom))
		f.OnlyInOtherCompactedParts = f.OnlyInOtherCompactedParts.Plus(f.stillNeeded.Intersect(known))
	}
}

// firstSegment returns the offset at which an empty replica begins. That is m.Start, unless m.Start is the
// checkpointed log start offset and lies inside a segment of some copy. The replica then gets that whole segment,
// because its transactions may have begun before the log start offset.
func (m *merger) firstSegment() int64 {
	for _, c := range m.Copies {
		for _, s := range c.Segments {
			if s.Base <= m.Start && m.Start < s.End && m.Start == m.LogStart {
				return s.Base
			}
		}
	}
	return m.Start
}

// batchBoundary returns the nearest offset, at or below the given one, that is known not to be inside a batch. If a
// replica has lost its first segment, its start comes from a checkpoint, which DeleteRecords can set to any offset.
func (m *merger) batchBoundary(offset int64) int64 {
	var boundaries []int64
	for _, c := range m.Copies {
		if slices.ContainsFunc(c.Segments, func(s inventory.Segment) bool { return s.Base == offset }) {
			return offset
		}
		for run := range c.Runs() {
			if run.Has(offset) && offset < c.DivergesAt {
				boundaries = append(boundaries, run.First)
			}
		}
	}
	if boundaries == nil {
		return offset
	}
	return slices.Max(boundaries)
}

// sources returns all copies in the order in which they supply batches of one grade.
func (f *draft) sources() []*verdict.Copy {
	return slices.SortedStableFunc(slices.Values(f.m.Copies), func(a, b *verdict.Copy) int {
		return cmp.Or(
			order.TrueFirst(a == f.Copy, b == f.Copy),
			order.TrueFirst(a == f.m.Preferred, b == f.m.Preferred),
			order.TrueFirst(a == f.BaseCopy, b == f.BaseCopy),
			order.TrueFirst(!a.Backup, !b.Backup),
			cmp.Compare(a.Node, b.Node))
	})
}

// takeUnconfirmed fills what is left with records that a later leader may have replaced. The replica always keeps
// its own. Those of another copy are given up if the operator accepts a loss; otherwise they are taken, and noted
// as Unconfirmed.
func (f *draft) takeUnconfirmed(c *verdict.Copy, allowed offsets.Spans) {
	unconfirmed := allowed.Intersect(verdict.Onward(c.UnconfirmedFrom))
	if c == f.Copy {
		f.take(c, unconfirmed, anyGrade...)
	}
	switch {
	case f.m.AcceptLoss:
		f.Lost = f.Lost.Plus(f.stillNeeded.Intersect(unconfirmed).Intersect(c.PresentOrCompacted()))
	case c != f.Copy:
		if taken := f.take(c, unconfirmed, anyGrade...); taken != nil {
			f.Unconfirmed = f.Unconfirmed.Plus(taken)
			f.UnconfirmedCopy = c
		}
	}
}

// limitOf returns the offset from which a copy supplies nothing. That is normally where it diverges from the
// partition's leader epoch history. The replica's own limit differs if the operator has accepted the loss of offsets at
// which it still has records. Those may be a former leader's obsolete writes, so its log is dropped from the first of
// them on.
func (f *draft) limitOf(source *verdict.Copy) int64 {
	if source == f.Copy {
		return f.DropFrom
	}
	return source.DivergesAt
}

// take adds the needed offsets within allowed that source has in one of these grades, and returns
// them.
func (f *draft) take(source *verdict.Copy, allowed offsets.Spans, grades ...grade) offsets.Spans {
	wanted := f.stillNeeded.Intersect(allowed).Intersect(offsets.Between(0, f.limitOf(source)))
	if wanted == nil {
		return nil
	}
	var spans []offsets.Span
	for i := range source.Segments {
		s := &source.Segments[i]
		for _, run := range s.Runs {
			if !slices.Contains(grades, gradeOf(source, s, run)) {
				continue
			}
			for _, span := range wanted.Within(run.Span) {
				f.Pieces = append(f.Pieces, Piece{span, source, s, run.Healed})
				spans = append(spans, span)
			}
		}
	}
	taken := offsets.Union(spans...)
	f.stillNeeded = f.stillNeeded.Minus(taken)
	return taken
}

// finish adds the holes that no copy can fill and any diverged records that stay, and works out
// which segments change.
func (f *draft) finish() {
	own := f.Copy
	for _, hole := range f.stillNeeded {
		f.Pieces = append(f.Pieces, Piece{Span: hole})
	}
	// A hole, which is a piece without a Source, counts as Lost if it was given up (f.Lost), or no copy has it
	// (f.m.Lost).
	f.Lost = f.stillNeeded.Intersect(f.Lost.Plus(f.m.Lost))
	if f.mayKeepTail() {
		f.keepTail()
	}
	if f.m.RoomUpTo > f.End && !f.m.OpenEnd {
		f.Pieces = append(f.Pieces, Piece{First: f.End, Last: f.m.RoomUpTo - 1})
		f.End = f.m.RoomUpTo
	}
	slices.SortFunc(f.Pieces, func(a, b Piece) int { return cmp.Compare(a.First, b.First) })
	if f.m.MustEndInBatch {
		f.omitLostEnd()
	}
	f.reachLogStart()
	var healed, foreign []offsets.Span
	for _, p := range f.Pieces {
		if p.Source == own && p.Healed {
			healed = append(healed, p.Span)
		} else if p.Source != own && p.Source != nil {
			foreign = append(foreign, p.Span)
		}
	}
	// Restored are the offsets that the replica gets back: its own healed batches, and what other copies supply where
	// it had lost records, never had them, or had damaged ones. Dropped are its diverged records that the repair
	// removes.
	lacked := f.m.Holes(own).Plus(verdict.Onward(0).Minus(own.PresentOrCompacted())).Plus(own.Healed())
	f.Restored = offsets.Union(foreign...).Intersect(lacked).Plus(healed)
	f.Dropped = own.PresentOffsets().Intersect(verdict.Onward(f.DropFrom))
	// layOut works out which segments are written and which are removed.
	f.layOut()
	if f.m.MayBeginLater {
		f.omitLostBeginning()
	}
	f.enclose()
	// The replica's old end offset may fall into a compaction gap of the new base. The new log then ends
	// earlier, and the checkpoints must not point past that end.
	if f.BaseCopy != own {
		f.End = min(f.End, f.logEnd())
	}
}

// reachLogStart replaces a log that would end below the log start offset by an empty segment at that offset, as a broker
// does. All its records are deleted, and a log that ended earlier would look like a backup from before their deletion.
func (f *draft) reachLogStart() {
	var end int64
	if n := len(f.Pieces); n > 0 {
		end = f.Pieces[n-1].Last + 1
	}
	keepsEmptySegment := slices.ContainsFunc(f.Copy.Segments, func(s inventory.Segment) bool { return s.Base == f.End })
	if keepsEmptySegment {
		end = f.End
	}
	if end >= f.m.LogStart || f.End > f.m.LogStart {
		return
	}
	f.Pieces = nil
	f.End = f.m.LogStart
	f.lowestBase = f.m.LogStart
}

// mayKeepTail reports whether the replica ends with diverged records that can stay, because they
// are intact and the repair doesn't need their offsets.
func (f *draft) mayKeepTail() bool {
	own := f.Copy
	tail := verdict.Onward(own.DivergesAt)
	intact := !own.EndLost() && own.Missing.Plus(own.Healed()).Intersect(tail) == nil
	// The divergence must be resolved now if the operator has preferred a copy or given up some of this replica's
	// records, or if the next startup would truncate committed records of it (Disputed).
	toBeResolved := f.m.Preferred != nil || slices.Contains(f.m.Disputed, own) || f.m.dropsGivenUp()
	hasIntactTail := own.Diverged() != nil && intact
	needsTheOffsets := f.End > own.DivergesAt
	return hasIntactTail && !needsTheOffsets && !toBeResolved
}

// keepTail appends the replica's diverged records to the pieces, so that none of its batches is dropped.
func (f *draft) keepTail() {
	own := f.Copy
	for i := range own.Segments {
		s := &own.Segments[i]
		for _, run := range s.Runs {
			for _, span := range verdict.Onward(own.DivergesAt).Within(run.Span) {
				f.Pieces = append(f.Pieces, Piece{Span: span, Source: own, Segment: s})
			}
		}
	}
	f.End = own.IntactEnd()
	f.DropFrom = leaderepoch.NoLimit
}
