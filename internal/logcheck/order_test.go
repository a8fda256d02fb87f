package logcheck

import (
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

func span(first, last int64) *Batch {
	return &Batch{First: first, Last: last, LastRecord: -1, Magic: 2, ProducerID: -1, BaseSequence: -1}
}

func decoded(first, last, lastRecord int64) *Batch {
	b := span(first, last)
	b.LastRecord = lastRecord
	return b
}

func TestOrder(t *testing.T) {
	const limit = 100 + math.MaxInt32
	newest, rolled := Segment{Base: 100, Next: -1}, Segment{Base: 100, Next: 200}
	for _, c := range []struct {
		name        string
		segment     Segment
		previous    int64
		batch, next *Batch
		fault       Fault
		code        finding.Code
		after       int64
	}{
		{"first batch", newest, -1, span(100, 109), span(110, 119), InOrder, "", 109},
		{"first batch after the previous segment", newest, 99, span(100, 109), nil, InOrder, "", 109},
		{"next batch", newest, 109, span(110, 119), span(120, 129), InOrder, "", 119},
		{"after a gap", newest, 109, span(150, 159), span(160, 169), InOrder, "", 159},
		{"below the base offset", newest, -1, span(99, 108), nil, BelowBase, finding.OffsetBelowBase, -1},
		{"repeats the last offset", newest, 109, span(109, 118), span(120, 129), GoesBack, finding.OffsetNotIncreasing, 118},
		{"repeats offset 0", Segment{Next: -1}, 0, span(0, 0), nil, GoesBack, finding.OffsetNotIncreasing, 0},
		{"goes far back", newest, 129, span(100, 109), span(140, 149), GoesBack, finding.OffsetNotIncreasing, 129},
		{"goes back and overlaps the next", newest, 109, span(109, 118), span(118, 119), GoesBack, finding.OffsetNotIncreasing, 109},
		{"jumps by one, and fits between its neighbours", newest, 109, span(111, 120), span(120, 129), Jumps, finding.OffsetNotIncreasing, 109},
		{"jumps as the first batch", newest, -1, span(101, 110), span(110, 119), Jumps, finding.OffsetNotIncreasing, -1},
		{"jumps past the next batch in a log with gaps", newest, 109, span(174, 183), span(125, 173), Jumps, finding.OffsetNotIncreasing, 109},
		{"jumps out of the index's range", newest, 109, span(1<<40, 1<<40+9), span(120, 129), Jumps, finding.OffsetOverflow, 109},
		{"the next batch goes back", newest, 109, span(110, 119), span(114, 123), InOrder, "", 119},
		{"the next batch goes back after a gap", newest, 109, span(150, 159), span(141, 150), InOrder, "", 159},
		{"the next batch leaves no room for this one", newest, 109, span(150, 159), span(110, 119), InOrder, "", 159},
		{"the header claims offsets of the next batch", newest, 109, decoded(110, 125, 119), span(120, 129), LastTooHigh, finding.BatchLastOffsetMismatch, 119},
		{"the header of one record claims more", newest, 109, decoded(110, 111, 110), span(111, 111), LastTooHigh, finding.BatchLastOffsetMismatch, 110},
		{"the records overlap the next batch too", newest, 109, decoded(110, 125, 120), span(120, 129), InOrder, "", 125},
		{"compaction removed the last records", newest, 109, decoded(110, 119, 115), span(120, 129), InOrder, "", 119},
		{"the last offset that an index can store", newest, limit - 1, span(limit, limit), nil, InOrder, "", limit},
		{"one offset more", newest, limit - 1, span(limit, limit+1), nil, Overflows, finding.OffsetOverflow, limit + 1},
		{"ends before the next segment", rolled, 189, span(190, 199), nil, InOrder, "", 199},
		{"has the base offset of the next segment", rolled, 189, span(190, 200), nil, InNextSegment, finding.OffsetOverlapsNextSegment, 199},
	} {
		w := Window{Previous: c.previous, Batch: c.batch, Next: c.next}
		fault, after := c.segment.Order(w)
		if code := c.segment.Describe(fault, w).Code; fault != c.fault || after != c.after || code != c.code {
			t.Errorf("%s: fault %d (%s), then previous %d; want %d (%s), %d", c.name, fault, code, after, c.fault, c.code, c.after)
		}
		if message := c.segment.Describe(fault, w).Message; strings.Contains(message, " -1") {
			t.Errorf("%s: shows a missing offset as a number: %s", c.name, message)
		}
	}
}

// Callers skip Order if Continues is true, so that must never hide a fault.
func TestContinuesHidesNoFault(t *testing.T) {
	for _, s := range []Segment{{Base: 2, Next: -1}, {Base: 2, Next: 5}, {Base: 4 - math.MaxInt32, Next: -1}} {
		for previous := int64(-1); previous < 7; previous++ {
			for first := range int64(8) {
				for last := first; last < 8; last++ {
					fault, _ := s.Order(Window{Previous: previous, Batch: span(first, last)})
					want := fault == InOrder && first == max(s.Base, previous+1)
					if got := s.Continues(previous, first, last); got != want {
						t.Errorf("%+v: %d to %d after %d: %v, want %v", s, first, last, previous, got, want)
					}
				}
			}
		}
	}
}

func TestRepeatedBatchIsNamed(t *testing.T) {
	s := Segment{Next: -1}
	for before, want := range map[Batch]bool{
		{First: 5, End: 70, CRC: 9}: true,
		{First: 4, End: 70, CRC: 9}: false,
		{First: 5, End: 60, CRC: 9}: false,
		{First: 5, End: 70, CRC: 8}: false,
	} {
		f := s.Describe(GoesBack, Window{Previous: 5, Before: &before, Batch: &Batch{Position: 70, First: 5, Last: 5, CRC: 9}})
		if got := strings.Contains(f.Message, "twice"); got != want {
			t.Errorf("after %+v: %s", before, f.Message)
		}
	}
}

func TestMisplacedLast(t *testing.T) {
	p := &logdir.Partition{Path: t.TempDir()}
	newest := Segment{Base: 0, Next: -1, Partition: p}
	legacy := span(74, 74)
	legacy.Magic = 1
	produced := func(first, last int64, sequence int32) *Batch {
		b := span(first, last)
		b.ProducerID, b.BaseSequence = 7, sequence
		return b
	}
	for _, c := range []struct {
		name      string
		segment   Segment
		window    Window
		compacted bool
		misplaced bool
	}{
		{name: "one bit explains the gap", segment: newest, window: Window{Batch: span(74, 83)}, misplaced: true},
		{name: "the sequence goes on", segment: newest, window: Window{Before: produced(0, 9, 0), Batch: produced(74, 83, 10)}, misplaced: true},
		{name: "the sequence shows lost batches", segment: newest, window: Window{Before: produced(0, 9, 0), Batch: produced(74, 83, 74)}},
		{name: "compaction explains the gap", segment: newest, window: Window{Batch: span(74, 83)}, compacted: true},
		{name: "no gap", segment: newest, window: Window{Batch: span(10, 19)}},
		{name: "too low", segment: newest, window: Window{Batch: span(8, 17)}},
		{name: "a batch follows", segment: newest, window: Window{Batch: span(74, 83), Next: span(84, 90)}},
		{name: "a segment follows", segment: Segment{Next: 90, Partition: p}, window: Window{Batch: span(74, 83)}},
		{name: "a file outside the log", segment: Segment{Next: -1}, window: Window{Batch: span(74, 83)}},
		{name: "an old format", segment: newest, window: Window{Batch: legacy}},
		{name: "an overflow, which Order reports", segment: newest, window: Window{Batch: span(1<<40+10, 1<<40+19)}},
	} {
		c.window.Previous = 9
		f := c.segment.MisplacedLast(c.window, func() bool { return c.compacted })
		if (f != nil) != c.misplaced || f != nil && (f.Offset != 10 || f.LastOffset != 19) {
			t.Errorf("%s: %+v", c.name, f)
		}
	}
}
