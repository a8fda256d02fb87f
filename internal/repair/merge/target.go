package merge

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/repair/inventory"
)

// Target is what one replica must hold, and what has to change for that.
type Target struct {
	Copy *Copy
	// Pieces are its whole log, in order. End is the offset after them.
	Pieces []Piece
	End    int64
	// Writes are the segments to write, and Removes the base offsets of those that go first.
	Writes  []Segment
	Removes []int64
	// Gains are the offsets that it gets back; Dropped those of another history.
	Gains, Dropped inventory.Spans
	// CleanedTo is the offset up to which the result may count as compacted.
	CleanedTo int64
	// Recleaned is the offset below which all of it comes from a log that is surely compacted.
	Recleaned int64
	// Stale are offsets that only StaleSource has, which is compacted differently. They
	// would bring back deleted keys, so the target isn't complete.
	Stale       inventory.Spans
	StaleSource *Copy
}

// Piece stands for the batches of one segment that have an offset in a span.
type Piece struct {
	inventory.Span
	// From is nil for a hole: no copy has these offsets.
	From    *Copy
	Segment *inventory.Segment
	Healed  bool
}

// Changes reports whether a log of the replica has to change.
func (t *Target) Changes() bool { return len(t.Writes)+len(t.Removes) > 0 }

// filling is a target under construction.
type filling struct {
	Target
	need inventory.Spans
	// cleaner is a source from which everything below cleanerEnd has to come.
	cleaner    *Copy
	cleanerEnd int64
}

func (m *merger) target(c *Copy) *Target {
	held := c.Held()
	f := m.fill(c, m.Prefer, math.MaxInt64)
	if source, upTo := f.cleaner, f.cleanerEnd; source != nil && m.Prefer == nil {
		needed := inventory.Between(m.start, upTo)
		if source.covers(needed) {
			f = m.fill(c, source, upTo)
			f.Recleaned = min(upTo, source.CleanedTo-source.CleanedByGaps)
		} else {
			f.Stale, f.StaleSource = needed.Minus(held).Minus(c.Compacted()), source
		}
	}
	for _, hole := range f.need {
		f.Pieces = append(f.Pieces, Piece{Span: hole})
	}
	slices.SortFunc(f.Pieces, func(a, b Piece) int { return cmp.Compare(a.First, b.First) })
	for _, p := range f.Pieces {
		if p.Healed || p.From != nil && p.From != c {
			f.Gains = append(f.Gains, p.Span)
		}
	}
	f.Gains = inventory.Union(f.Gains...)
	f.Dropped = held.Minus(inventory.Between(0, c.Limit))
	if c.MayLead || c.Damaged() || c.Missing != nil || f.Gains != nil || c.Limit < c.HighWatermark {
		f.layOut(m.Lost)
	} else {
		f.Dropped = nil // a follower truncates what was never committed
	}
	return &f.Target
}

// fill chooses the pieces of a replica. Below upTo, the copy first (if any) comes
// before the replica's own batches.
func (m *merger) fill(c, first *Copy, upTo int64) *filling {
	f := &filling{Target: Target{Copy: c, End: min(c.Reached(), c.Limit, m.End), CleanedTo: c.CleanedTo}}
	if c.MayLead {
		f.End = m.End
	}
	from, deleted := c.Start(), m.LogStart
	for _, o := range m.copies {
		if held := o.Held(); c.HeadGone && len(c.Epochs) > 0 && held != nil {
			from = min(from, max(c.Epochs[0].StartOffset, held[0].First))
		}
	}
	if c.Held() == nil {
		from = m.firstSegment()
		deleted = from
		f.CleanedTo = 0
		for _, o := range m.copies {
			if o.Held() != nil {
				f.CleanedTo = max(f.CleanedTo, o.CleanedTo)
			}
		}
	}
	f.need = inventory.Between(from, f.End)
	if first != nil {
		f.CleanedTo = first.CleanedTo
		f.take(first, inventory.Between(0, upTo), anyGrade...)
	}
	all := inventory.Between(0, math.MaxInt64)
	f.take(c, all, localIntact, remoteIntact)
	f.need = f.need.Minus(inventory.Between(0, deleted))

	// The least compacted source that will do changes the least.
	sources := slices.SortedStableFunc(slices.Values(m.copies), func(a, b *Copy) int {
		return cmp.Or(cmp.Compare(a.CleanedTo, b.CleanedTo), trueFirst(a == c, b == c), trueFirst(b.Backup, a.Backup))
	})
	for grade := localIntact; grade <= standIn; grade++ {
		for _, s := range sources {
			if s.CleanedTo >= f.CleanedTo || s == c {
				f.take(s, all, grade)
			} else {
				f.take(s, inventory.Between(f.CleanedTo, math.MaxInt64), grade)
			}
		}
	}
	// A log may go on less compacted, as when a follower fetches: all tombstones come too.
	tail := inventory.Between(max(from, c.Held().End()), min(f.CleanedTo, f.End))
	for _, s := range slices.Backward(sources) {
		if tail != nil && tail.Minus(f.need) == nil && s.covers(tail) {
			f.take(s, tail, anyGrade...)
			f.CleanedTo = max(tail[0].First, min(s.CleanedTo, f.CleanedTo)) // or its gaps would be holes
		}
	}
	for _, s := range sources {
		if stale := f.need.Intersect(s.Held()).Intersect(inventory.Between(m.start, s.Limit)); stale != nil {
			f.Stale, f.StaleSource = f.Stale.Plus(stale), s
		}
	}
	if m.AcceptLoss {
		m.Lost, f.Stale, f.StaleSource = m.Lost.Plus(f.Stale), nil, nil
	}
	return f
}

// firstSegment returns where an empty replica begins: with the whole segment that holds
// the log start, because its transactions may have begun before that offset.
func (m *merger) firstSegment() int64 {
	for _, c := range m.copies {
		for _, s := range c.Segments {
			if s.Base <= m.start && m.start < s.End && m.start == m.LogStart {
				return s.Base
			}
		}
	}
	return m.start
}

// grade ranks the sources of a batch, the best first.
type grade int

const (
	localIntact grade = iota
	localHealed
	remoteIntact
	remoteHealed
	standIn
)

var anyGrade = []grade{localIntact, localHealed, remoteIntact, remoteHealed, standIn}

// covers reports whether the copy has all that its cleaner has left of these offsets.
func (c *Copy) covers(offsets inventory.Spans) bool {
	return offsets.End() <= c.Limit && offsets.Minus(c.Held()).Minus(c.Compacted()) == nil
}

func (c *Copy) grade(s *inventory.Segment, run inventory.Run) grade {
	if run.StandsIn {
		return standIn
	}
	g := localIntact
	if c.Remote[s.Base] {
		g = remoteIntact
	}
	if run.Healed {
		g++
	}
	return g
}

// take uses the runs of these grades for the needed offsets that are allowed. Offsets
// that the source's cleaner removed are no longer needed.
func (f *filling) take(source *Copy, allowed inventory.Spans, grades ...grade) {
	wanted := f.need.Intersect(allowed).Intersect(inventory.Between(0, source.Limit))
	if wanted == nil {
		return
	}
	taken := source.Compacted().Intersect(wanted)
	for i := range source.Segments {
		s := &source.Segments[i]
		for _, run := range s.Runs {
			if !slices.Contains(grades, source.grade(s, run)) {
				continue
			}
			for _, span := range wanted.Within(run.Span) {
				f.Pieces = append(f.Pieces, Piece{span, source, s, run.Healed})
				taken = append(taken, span)
			}
		}
	}
	taken = inventory.Union(taken...)
	f.need = f.need.Minus(taken)

	// A gap that both have needs nothing.
	taken = taken.Minus(source.Compacted().Intersect(inventory.Between(0, f.Copy.End())).Minus(f.Copy.Missing))
	// A cleaner that is further may have removed a tombstone or a marker here, which
	// earlier batches of the replica still need.
	if end := taken.Intersect(inventory.Between(0, source.CleanedTo)).End(); source != f.Copy && source.CleanedTo > f.CleanedTo &&
		end > f.cleanerEnd && (end > f.CleanedTo || f.Copy.Transactional) {
		f.cleaner, f.cleanerEnd = source, end
	}
}
