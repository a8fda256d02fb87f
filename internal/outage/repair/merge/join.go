package merge

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
)

// The compacted part of a log is the part that the log cleaner has processed. It ends at CleanedEnd, and differs
// between the copies (replicas and backups) of a partition. So one copy, the base, normally supplies the whole
// compacted part of a repaired log. If that part is damaged in every copy, the operator can choose a base, whose
// holes are then filled from the other copies. This is called a join.
//
// Mixing copies can bring back a deleted key. For example, the base has a key's value at offset 2, and its tombstone
// at offset 7 is damaged. A copy that is compacted further has removed both. If that copy's gap replaces the damage
// at offset 7, the base keeps the value without its tombstone.

// Risk returns how many offsets a join on a base takes from a copy that is compacted differently.
// Each may bring back a deleted key. v is the result of comparing all copies.
func Risk(v *verdict.Verdict, base *verdict.Copy) int64 {
	return (&merger{Verdict: v, own: base}).join(base).mixed
}

// join returns a draft of the repaired log, with the holes in the compacted part of base filled from the other copies.
//
// A copy that is compacted further may supply everything up to the last hole of the base, because
// it has removed each value whose tombstone the base lacks. Otherwise the holes are filled one by
// one, and what the other cleaners have removed there counts as lost, because it may have been a
// tombstone.
//
// In the drawings, a is the base. Each column is an offset: 0 is a record, x is damage, a dot is a compacted record,
// and | separates segments. The last row names the source of each offset, with ? for a loss. On the left, b supplies
// everything up to the hole. On the right it can't, because it is damaged at the first offset:
//
//	a  00x0|000|0      a  00x0|000|0
//	b  .0.0|0x.|0      b  x0.0|0..|0
//	   .b.a|aaa|a         aa?a|aaa|a
func (m *merger) join(base *verdict.Copy) *draft {
	// Begin with a draft whose compacted part comes only from base. OnlyInOtherCompactedParts has the holes that other
	// copies could fill. Like every set of offsets here, it is nil if it is empty.
	plan := m.draftWithBase(base)
	if plan.OnlyInOtherCompactedParts == nil {
		return plan
	}
	// The closer two copies are in how far they are compacted, the safer it is to mix them.
	distance := func(c *verdict.Copy) int64 {
		return max(c.CleanedEnd()-base.CleanedEnd(), base.CleanedEnd()-c.CleanedEnd())
	}
	// A copy is Distrusted if it has missed tombstones, or if a repair based on it has failed its final check.
	sources := plan.sources()
	slices.SortStableFunc(sources, func(a, b *verdict.Copy) int {
		return cmp.Or(order.TrueFirst(!a.Distrusted(), !b.Distrusted()), cmp.Compare(distance(a), distance(b)))
	})
	for _, c := range sources {
		// c must cover everything from the first offset that is still needed (m.Start) to the end of the last hole.
		intactUpToLastHole := offsets.Between(m.Start, plan.OnlyInOtherCompactedParts.End()).Minus(c.PresentOrCompacted()) == nil
		compactedAsFar := c.CleanedEnd() >= base.CleanedEnd() && !c.Distrusted()
		// From UnconfirmedFrom on, a later leader may have replaced the records of c.
		confirmed := c.UnconfirmedFrom >= plan.OnlyInOtherCompactedParts.End()
		if intactUpToLastHole && compactedAsFar && confirmed {
			return m.draftWithHead(c, plan.OnlyInOtherCompactedParts.End(), base) // c supplies everything up to the end of the last hole
		}
	}
	// No single copy qualifies, so fill the holes one by one. A distrusted copy only supplies what no trusted copy
	// covers.
	plan.joined = true
	var coveredByTrusted offsets.Spans
	for _, c := range sources {
		usable := plan.OnlyInOtherCompactedParts.Intersect(offsets.Between(0, c.UnconfirmedFrom))
		if c.Distrusted() {
			usable = usable.Minus(coveredByTrusted)
		} else {
			coveredByTrusted = coveredByTrusted.Plus(usable.Intersect(c.PresentOrCompacted()))
		}
		// stillNeeded has the offsets that no copy has supplied yet, and mixed is the count that Risk returns.
		if compactedDifferently := distance(c) > 0; compactedDifferently {
			plan.mixed += plan.stillNeeded.Intersect(usable).Intersect(c.PresentOrCompacted()).Count()
		}
		plan.stillNeeded = plan.stillNeeded.Minus(usable.Intersect(harmlessGaps(c, base)))
		plan.take(c, usable, anyGrade...) // adds any batch that c has there, even a corrected one
	}
	// Give up what is left of the holes.
	plan.Lost = plan.Lost.Plus(plan.OnlyInOtherCompactedParts.Intersect(plan.stillNeeded))
	plan.OnlyInOtherCompactedParts = nil
	return plan
}

// harmlessGaps returns the offsets that compaction has removed from source (Compacted), and that don't count as
// losses when source fills holes in base.
func harmlessGaps(source, base *verdict.Copy) offsets.Spans {
	equallyClean := source.CleanedEnd() == base.CleanedEnd()
	lessClean := source.CleanedEnd() < base.CleanedEnd() && !source.Distrusted()
	switch {
	case equallyClean, lessClean: // the base is compacted at least as far, so it had these gaps too
		return source.Compacted()
	case base.Transactional: // the gaps may have had commit or abort markers for transactions in the base
		return nil
	}
	// A gap may have had a tombstone that the base needs, so only the gaps at offsets that the base never had are
	// harmless.
	return source.Compacted().Intersect(verdict.Onward(base.HighestKnownEnd()))
}
