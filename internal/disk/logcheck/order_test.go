package logcheck

import (
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// full returns a batch with a record for each offset.
func full(first, last int64) Batch {
	return Batch{First: first, Last: last, stored: first, Records: last - first + 1, crc: uint32(first), producerID: -1, baseSequence: -1}
}

// tens returns batches of ten records.
func tens(firsts ...int64) (batches []Batch) {
	for i, first := range firsts {
		b := full(first, first+9)
		b.crc = uint32(i + 1000)
		batches = append(batches, b)
	}
	return batches
}

// compactedTo returns a batch with fewer records than offsets.
func compactedTo(first, last, records int64) Batch {
	b := full(first, last)
	b.Records = records
	return b
}

func never() bool { return false }

func TestOrder(t *testing.T) {
	const limit = 100 + math.MaxInt32
	newest, rolled := Segment{Base: 100, Next: -1}, Segment{Base: 100, Next: 200}
	none := offsets.Span{First: -1, Last: -1}
	span := func(first, last int64) offsets.Span { return offsets.Span{First: first, Last: last} }
	for _, c := range []struct {
		name     string
		segment  Segment
		previous int64
		batch    Batch
		ahead    []Batch
		fault    Fault
		code     finding.Code
		affected offsets.Span
	}{
		{name: "first batch", segment: newest, previous: -1, batch: full(100, 109), ahead: tens(110)},
		{name: "after a gap", segment: newest, previous: 109, batch: full(150, 159), ahead: tens(160)},
		{name: "the next batch goes back", segment: newest, previous: 109, batch: full(110, 119), ahead: tens(114)},
		{name: "the next batch goes back after a gap", segment: newest, previous: 109, batch: full(150, 159), ahead: tens(114, 170)},
		{name: "the next batch leaves no room for this one", segment: newest, previous: 109, batch: full(150, 159), ahead: tens(110)},
		{name: "the records overlap the next batch too", segment: newest, previous: 109, batch: compactedTo(110, 125, 11), ahead: tens(120)},
		{name: "the next batch may have been moved into spare offsets", segment: newest, previous: 109, batch: compactedTo(110, 125, 3), ahead: tens(120, 140)},
		{name: "the last batch may belong after one that follows a gap", segment: newest, previous: 104, batch: compactedTo(110, 111, 1), ahead: tens(111)},
		{name: "the last batch may belong after spare offsets", segment: newest, previous: 109, batch: compactedTo(110, 115, 1), ahead: tens(112)},
		{name: "the next batch has just enough room later", segment: newest, previous: 109, batch: compactedTo(110, 111, 1), ahead: tens(111, 122)},
		{name: "the next batch has the same offset", segment: newest, previous: 109, batch: compactedTo(110, 111, 0), ahead: tens(110, 112)},
		{name: "the last offset that an index can store", segment: newest, previous: limit - 1, batch: full(limit, limit)},
		{name: "ends before the next segment", segment: rolled, previous: 189, batch: full(190, 199)},

		{"below the base offset", newest, -1, full(36, 45), tens(110), BelowBase, finding.OffsetBelowBase, span(100, 109)},
		{"a file with the wrong name", newest, -1, full(0, 9), tens(10), BelowBase, finding.OffsetBelowBase, span(0, 9)},
		{"repeats the last offset", newest, 109, full(109, 118), tens(120), GoesBack, finding.OffsetNotIncreasing, span(110, 119)},
		{"goes back in a log with gaps", newest, 129, full(100, 109), tens(150), GoesBack, finding.OffsetNotIncreasing, span(130, 149)},
		{"is one batch too many", newest, 129, full(100, 109), tens(130), GoesBack, finding.OffsetNotIncreasing, none},
		{"goes back at the end of a segment", rolled, 189, full(126, 135), nil, GoesBack, finding.OffsetNotIncreasing, span(190, 199)},
		{"jumps by one", newest, 109, full(111, 120), tens(120), Jumps, finding.OffsetNotIncreasing, span(110, 119)},
		{"jumps as the first batch", newest, -1, full(101, 110), tens(110), Jumps, finding.OffsetNotIncreasing, span(100, 109)},
		{"jumps together with the next", newest, 109, full(1110, 1119), tens(1120, 130, 140), Jumps, finding.OffsetNotIncreasing, span(110, 129)},
		{"jumps in a log with gaps", newest, 109, full(174, 183), tens(125, 140), Jumps, finding.OffsetNotIncreasing, span(110, 124)},
		{"is stored too early", newest, 109, full(130, 139), tens(110, 120, 140), Jumps, finding.OffsetNotIncreasing, span(130, 139)},
		{"has the offsets of a later batch", newest, 109, full(130, 139), tens(110, 120, 130, 140), Jumps, finding.OffsetNotIncreasing, none},
		{"jumps out of the index's range", newest, 109, full(1<<40, 1<<40+9), tens(120), Jumps, finding.OffsetOverflow, span(110, 119)},
		{"jumps into the next segment", rolled, 189, full(191, 200), nil, JumpsOut, finding.OffsetOverlapsNextSegment, span(190, 199)},
		{"jumps past all segments", rolled, 189, full(1<<40, 1<<40+9), nil, JumpsOut, finding.OffsetOverflow, span(190, 199)},
		{"jumps at the end of a lone file", newest, 109, full(1<<40, 1<<40+9), nil, JumpsOut, finding.OffsetOverflow, span(110, 119)},
		{"claims offsets of the next batch", newest, 109, compactedTo(110, 125, 10), tens(120, 130), LastTooHigh, finding.BatchLastOffsetMismatch, span(110, 119)},
		{"claims offsets of the last batch", newest, 109, compactedTo(110, 111, 1), tens(111), LastTooHigh, finding.BatchLastOffsetMismatch, span(110, 110)},
		{"leaves the next batch no room later", newest, 109, compactedTo(110, 111, 1), tens(111, 121), LastTooHigh, finding.BatchLastOffsetMismatch, span(110, 110)},
		{"grows past the index's range", newest, limit - 1, full(limit, limit+1), nil, Overflows, finding.OffsetOverflow, span(limit, limit+1)},
		{"was compacted past the index's range", newest, 109, full(1<<32, 1<<32+9), tens(1<<32 + 50), Overflows, finding.OffsetOverflow, span(1<<32, 1<<32+9)},
		{"grows into the next segment", rolled, 190, full(191, 200), nil, InNextSegment, finding.OffsetOverlapsNextSegment, span(191, 200)},
		{"goes on in the next segment", rolled, 150, full(210, 219), tens(230), InNextSegment, finding.OffsetOverlapsNextSegment, span(210, 219)},
	} {
		w := &Window{Previous: c.previous, Batch: &c.batch, Ahead: c.ahead, Complete: true, MayBeCompacted: never}
		fault := c.segment.Order(w)
		if fault != c.fault {
			t.Errorf("%s: fault %d, want %d", c.name, fault, c.fault)
		}
		if fault == InOrder {
			continue
		}
		f := c.segment.Describe(fault, w)
		if f.Code != c.code || span(f.Offset, f.LastOffset) != c.affected || f.Detail.OtherPosition != nil || strings.Contains(f.Message, " -1") {
			t.Errorf("%s: %+v, want %s for %v", c.name, f, c.code, c.affected)
		}
	}
}

// A follower whose log starts at 100 has stored the whole wrapper with that offset.
func TestFirstWrapperMayBeginBelowTheBase(t *testing.T) {
	s := Segment{Base: 100, Next: -1}
	for _, c := range []struct {
		position, last int64
		fault          Fault
	}{{0, 104, InOrder}, {0, 100, InOrder}, {0, 99, BelowBase}, {70, 104, BelowBase}} {
		b := full(c.last, c.last)
		b.Position, b.legacy, b.hidesFirst = c.position, true, true
		b.stored = c.last
		b.SetContent(Content{First: 95, Last: c.last, Records: c.last - 94}, s.Base)
		if fault := s.Order(&Window{Previous: -1, Batch: &b, Complete: true}); fault != c.fault {
			t.Errorf("%+v: fault %d", c, fault)
		}
	}
}

// Callers skip Order if Continues is true, so that must never hide a fault, whatever follows.
func TestContinuesHidesNoFault(t *testing.T) {
	for _, s := range []Segment{{Base: 2, Next: -1}, {Base: 2, Next: 5}, {Base: 4 - math.MaxInt32, Next: -1}} {
		for previous := int64(-1); previous < 7; previous++ {
			for first := range int64(8) {
				for last := first; last < 8; last++ {
					for next := range int64(8) {
						b := full(first, last)
						fault := s.Order(&Window{Previous: previous, Batch: &b, Ahead: tens(next, next+10), MayBeCompacted: never})
						want := fault == InOrder && first == max(s.Base, previous+1)
						if got := s.Continues(previous, &b); got != want {
							t.Errorf("%+v: %d to %d after %d: %v, want %v", s, first, last, previous, got, want)
						}
					}
				}
			}
		}
	}
}

func TestLastBatchOfThePartition(t *testing.T) {
	p := &logdir.Partition{Path: t.TempDir()}
	newest := Segment{Base: 0, Next: -1, Partition: p}
	at := func(first, last int64) *Batch { return new(full(first, last)) }
	legacy := at(74, 74)
	legacy.legacy = true
	produced := func(first, last int64, sequence int32) *Batch {
		b := at(first, last)
		b.producerID, b.baseSequence = 7, sequence
		return b
	}
	for _, c := range []struct {
		name      string
		segment   Segment
		window    Window
		compacted bool
		misplaced bool
	}{
		{name: "one bit explains the gap", segment: newest, window: Window{Batch: at(74, 83)}, misplaced: true},
		{name: "the sequence goes on", segment: newest, window: Window{Before: produced(0, 9, 0), Batch: produced(74, 83, 10)}, misplaced: true},
		{name: "the sequence shows lost batches", segment: newest, window: Window{Before: produced(0, 9, 0), Batch: produced(74, 83, 74)}},
		{name: "compaction explains the gap", segment: newest, window: Window{Batch: at(74, 83)}, compacted: true},
		{name: "damage explains the gap", segment: newest, window: Window{Batch: at(74, 83), AfterFault: true}},
		{name: "no gap", segment: newest, window: Window{Batch: at(10, 19)}},
		{name: "a batch follows", segment: newest, window: Window{Batch: at(74, 83), Ahead: tens(84)}},
		{name: "a segment follows", segment: Segment{Next: 90, Partition: p}, window: Window{Batch: at(74, 83)}},
		{name: "a file outside the log", segment: Segment{Next: -1}, window: Window{Batch: at(74, 83)}},
		{name: "an old format", segment: newest, window: Window{Batch: legacy}},
	} {
		w := &c.window
		w.Previous = 9
		w.Complete = true
		w.MayBeCompacted = func() bool { return c.compacted }
		fault := c.segment.Order(w)
		first, known := c.segment.TrueFirst(fault, w)
		if (fault == JumpsAtEnd) != c.misplaced || known != c.misplaced || known && first != 10 {
			t.Errorf("%s: fault %d, belongs at %d", c.name, fault, first)
		}
	}
}

// Whatever the offsets are, those that a walk keeps rise.
func FuzzOrder(f *testing.F) {
	f.Add([]byte{1, 2, 3})
	f.Add([]byte{5, 0, 9, 0, 2, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		var all []Batch
		for i := 0; i+1 < len(data) && len(all) < 200; i += 2 {
			first := int64(int8(data[i]))
			all = append(all, compactedTo(first, first+int64(data[i+1]%8), int64(data[i+1]/8%8)))
		}
		s, previous := Segment{Next: 100}, int64(-1)
		for i := range all {
			w := &Window{Previous: previous, Batch: &all[i], Ahead: all[i+1:], Complete: true, MayBeCompacted: never}
			fault := s.Order(w)
			if fault != InOrder {
				if f := s.Describe(fault, w); f.LastOffset >= 0 && f.LastOffset < f.Offset {
					t.Fatalf("batch %d: %+v", i, f)
				}
			}
			if fault.Misplaced() {
				continue
			}
			if all[i].First <= previous {
				t.Fatalf("batch %d is kept after offset %d", i, previous)
			}
			previous = all[i].Last
		}
	})
}

func TestOnlyAConfirmedLastOffsetContinuesALog(t *testing.T) {
	s := Segment{Next: -1}
	for name, change := range map[string]func(*Batch){
		"it lacks records":                func(b *Batch) { b.Records-- },
		"it is a wrapper, not decoded":    func(b *Batch) { b.hidesFirst = true },
		"its messages contradict it":      func(b *Batch) { b.contradictsHeader = true },
		"it begins below the base offset": func(b *Batch) { b.belowBase = 1 },
	} {
		b := full(10, 19)
		if change(&b); s.Continues(9, &b) {
			t.Errorf("%s, but it continues the log", name)
		}
	}
}
