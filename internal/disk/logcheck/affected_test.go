package logcheck

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// newestWithSnapshot returns the newest segment of a partition that has a producer snapshot at an offset.
func newestWithSnapshot(t *testing.T, offset int64) Segment {
	snapshot := logdir.Entry{ParsedName: logdir.Name{BaseOffset: offset}}
	return Segment{Next: -1, Partition: &logdir.Partition{Path: t.TempDir(), Snapshots: []logdir.Entry{snapshot}}}
}

func oldMessage(offset int64) Batch {
	b := full(offset, offset)
	b.legacy = true
	return b
}

func whole(header Batch) Damage { return Damage{Header: &header, Framed: true, Whole: true} }

// The log has reached offset 9, and goes on at 30.
func TestOffsetsOfDamageBetweenBatches(t *testing.T) {
	for _, c := range []struct {
		name        string
		window      Window
		damage      Damage
		first, last int64
	}{
		{"no header", Window{}, Damage{}, 10, 29},
		{"another damaged batch follows", Window{}, Damage{NextFirst: 20}, 10, 19},
		{"its offset is too low", Window{}, Damage{NextFirst: 10}, 10, 29},
		{"its offset is too high", Window{}, Damage{NextFirst: 31}, 10, 29},
		{"one whole batch", Window{}, whole(full(10, 19)), 10, 19},
		{"more than that batch", Window{}, Damage{Header: new(full(10, 19)), Framed: true}, 10, 29},
		{"its counts disagree", Window{}, whole(compactedTo(10, 19, 3)), 10, 29},
		{"it ends too late", Window{}, whole(full(10, 30)), 10, 29},
		{"it begins too early", Window{}, whole(full(9, 19)), 10, 29},
		{"it follows a gap", Window{}, whole(full(15, 19)), 15, 29},
		{"its length is wrong, and so may its offset be", Window{}, Damage{Header: new(full(15, 19))}, 10, 29},
		{"earlier gaps", Window{SawGaps: true}, whole(full(10, 19)), 10, 29},
		{"later gaps", Window{Ahead: tens(30, 50)}, whole(full(10, 19)), 10, 29},
		{"a whole batch fills a compacted log", Window{SawGaps: true}, whole(full(10, 29)), 10, 29},
		{"an old header has the last offset", Window{SawGaps: true}, whole(oldMessage(15)), 10, 15},
		{"so may a header after an old message", Window{Before: new(oldMessage(9))}, whole(full(15, 15)), 10, 15},
		{"or before one", Window{Ahead: []Batch{oldMessage(30)}}, whole(full(15, 15)), 10, 15},
	} {
		w := &c.window
		w.Previous = 9
		w.MayBeCompacted = never
		if w.Ahead == nil {
			w.Ahead = tens(30, 40)
		}
		s := Segment{Next: -1}
		if got, want := s.Lost(w, c.damage), (Affected{c.first, c.last, 30}); got != want {
			t.Errorf("%s: %+v, want %+v", c.name, got, want)
		}
	}
}

func TestOffsetsOfDamageAtTheBeginning(t *testing.T) {
	s := Segment{Next: -1}
	for next, want := range []Affected{{-1, -1, 0}, {0, 0, 1}, {0, 1, 2}} {
		if got := s.Lost(&Window{Previous: -1, Ahead: tens(int64(next)), Complete: true}, Damage{}); got != want {
			t.Errorf("before offset %d: %+v, want %+v", next, got, want)
		}
	}
}

// The log has reached offset 9, and has no more intact batches.
func TestOffsetsOfDamageAtTheEnd(t *testing.T) {
	lone := Segment{Next: -1}
	confirming := func(offset int64) Segment {
		return Segment{Next: -1, Partition: &logdir.Partition{Path: t.TempDir(), Segments: []logdir.Segment{{BaseOffset: offset}}}}
	}
	cut := func(header Batch) Damage { return Damage{Header: &header} }
	for _, c := range []struct {
		name    string
		segment Segment
		damage  Damage
		want    Affected
	}{
		{"nothing shows a record", lone, Damage{}, Affected{-1, -1, -1}},
		{"the next segment", Segment{Next: 30}, Damage{}, Affected{10, 29, 30}},
		{"the next segment leaves no room", Segment{Next: 10}, whole(full(10, 19)), Affected{-1, -1, 10}},
		{"a crash", stoppedAt(t, batchtest.LogDir{}, 50), Damage{}, Affected{-1, -1, -1}},
		{"a clean shutdown", closedAt(t, 50), Damage{}, Affected{10, 49, -1}},
		{"a later snapshot", newestWithSnapshot(t, 25), Damage{}, Affected{10, 24, -1}},
		{"a snapshot at the damage", newestWithSnapshot(t, 10), Damage{}, Affected{-1, -1, -1}},
		{"a header", lone, cut(full(10, 19)), Affected{10, 19, -1}},
		{"a snapshot after that batch", newestWithSnapshot(t, 25), cut(full(10, 19)), Affected{10, 24, -1}},
		{"the damage ends with that batch", newestWithSnapshot(t, 25), whole(full(10, 19)), Affected{10, 19, -1}},
		{"an offset that no index can store", lone, whole(full(1<<31, 1<<31)), Affected{-1, -1, -1}},
		{"its counts disagree", lone, cut(compactedTo(10, 19, 3)), Affected{10, -1, -1}},
		{"a file confirms its last offset", confirming(20), cut(compactedTo(10, 19, 3)), Affected{10, 19, -1}},
		{"a file confirms its records", confirming(13), cut(compactedTo(10, 19, 3)), Affected{10, 12, -1}},
		{"it has no records", confirming(10), cut(compactedTo(10, 19, 0)), Affected{10, -1, -1}},
		{"a file confirms a header that doesn't fit", confirming(21), cut(compactedTo(11, 20, 10)), Affected{-1, -1, -1}},
	} {
		w := &Window{Previous: 9, Complete: true, MayBeCompacted: never}
		if got := c.segment.Lost(w, c.damage); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

// The log has reached offset 39, and then has a batch with the offsets 10-19.
func TestOffsetsOfABatchThatGoesBack(t *testing.T) {
	lone := Segment{Next: -1}
	exactGap := offsets.Span{First: 10, Last: 19}
	wideGap := offsets.Span{First: 10, Last: 29}
	for _, c := range []struct {
		name        string
		segment     Segment
		window      Window
		first, last int64
	}{
		{"it ends the log", lone, Window{Complete: true}, 40, 49},
		{"the end is unknown", lone, Window{}, -1, -1},
		{"it is there twice", lone, Window{Complete: true, Before: new(full(10, 19))}, -1, -1},
		{"the batch before it has the same content", lone, Window{Complete: true, Before: &Batch{First: 30, Last: 39, crc: 10}}, 40, 49},
		{"it continues a misplaced batch", lone, Window{Complete: true, AfterFault: true, Before: new(full(0, 9))}, -1, -1},
		{"it is continued", lone, Window{Complete: true, Ahead: tens(20)}, -1, -1},
		{"another misplaced batch follows", lone, Window{Complete: true, Ahead: tens(25)}, 40, 49},
		{"no gap can precede it", newestWithSnapshot(t, 70), Window{Complete: true}, 40, 49},
		{"a gap may precede it", newestWithSnapshot(t, 70), Window{Complete: true, SawGaps: true}, 40, 69},
		{"so may damage", newestWithSnapshot(t, 70), Window{Complete: true, AfterFault: true, Before: new(full(30, 39))}, 40, 69},
		{"it only has room in a gap", lone, Window{SawGaps: true, LastGap: wideGap, Ahead: tens(40)}, 10, 19},
		{"it has room where it is", lone, Window{SawGaps: true, LastGap: exactGap, Ahead: tens(60)}, 40, 59},
		{"it begins before the gap", lone, Window{SawGaps: true, LastGap: offsets.Span{First: 11, Last: 29}, Ahead: tens(40)}, -1, -1},
		{"it ends after the gap", lone, Window{SawGaps: true, LastGap: offsets.Span{First: 5, Last: 18}, Ahead: tens(40)}, -1, -1},
		{"it ends the log, and fills a gap", lone, Window{Complete: true, SawGaps: true, LastGap: exactGap}, 10, 19},
		{"it ends the log, and only fits a gap", lone, Window{Complete: true, SawGaps: true, LastGap: wideGap}, 40, 49},
	} {
		w := &c.window
		w.Previous = 39
		w.Batch = new(full(10, 19))
		w.MayBeCompacted = never
		if got := c.segment.Displaced(GoesBack, w); got.First != c.first || got.Last != c.last {
			t.Errorf("%s: %+v, want %d to %d", c.name, got, c.first, c.last)
		}
	}
}

// The segment 100 has a batch with the offsets 10-19.
func TestOnlySeveralBatchesShowThatAFileIsMisnamed(t *testing.T) {
	s := Segment{Base: 100, Next: -1}
	for name, c := range map[string]struct {
		window Window
		want   bool
	}{
		"it is the only one":          {Window{}, false},
		"a later one is low too":      {Window{Ahead: tens(30)}, true},
		"a later one is in place":     {Window{Ahead: tens(130)}, false},
		"an earlier one is lower":     {Window{AfterFault: true, Before: new(full(0, 9))}, true},
		"an earlier one overlaps it":  {Window{AfterFault: true, Before: new(full(1, 10))}, false},
		"that one is in another file": {Window{Before: new(full(0, 9))}, false},
		"an earlier one is in place":  {Window{Previous: 100, Ahead: tens(30)}, false},
	} {
		c.window.Batch = new(full(10, 19))
		if s.isMisnamed(&c.window) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

// In 30-39, 20-29, 60-69, either of the first two may be wrong, unless the first one follows its predecessor directly.
func TestOnlyABatchAfterAGapIsARival(t *testing.T) {
	s := Segment{Next: -1}
	for name, c := range map[string]struct {
		floor      int64
		afterFault bool
		want       bool
	}{"after a gap": {10, false, true}, "without a gap": {30, false, false}, "with a fault in between": {10, true, false}} {
		before := full(30, 39)
		before.Place(c.floor)
		w := &Window{Previous: 39, Before: &before, Batch: new(full(20, 29)), Ahead: tens(60), SawGaps: true, AfterFault: c.afterFault}
		if got := s.Rival(GoesBack, w) == &before; got != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestWhichDamageHasAHeader(t *testing.T) {
	log, _ := logOf(10)
	for _, c := range []struct {
		cause             error
		hasHeader, framed bool
	}{
		{recordbatch.ErrTornTail, true, true},
		{recordbatch.ErrBadSize, true, false},
		{recordbatch.ErrChecksum, true, false},
		{recordbatch.ErrGarbage, false, false},
	} {
		d := DamageAt(bytes.NewReader(log), nil, &recordbatch.CorruptError{Err: c.cause})
		if (d.Header != nil) != c.hasHeader || d.Framed != c.framed || d.Whole {
			t.Errorf("%v: %+v", c.cause, d)
		}
	}
}

func TestWhichBytesBelongToTheDamageBeforeThem(t *testing.T) {
	for _, c := range []struct {
		segmentAfter int64
		first, next  finding.Code
		want         bool
	}{
		{-1, finding.BatchCRCMismatch, finding.LogZeroHole, true},
		{-1, finding.BatchBadMagic, finding.LogZeroHole, false},
		{50, finding.BatchCRCMismatch, finding.LogTornTail, false},
		{50, finding.BatchCRCMismatch, finding.LogZeroTail, true},
		{-1, finding.BatchCRCMismatch, finding.LogZeroTail, false},
	} {
		if s := (Segment{Next: c.segmentAfter}); s.SameFault(c.first, c.next) != c.want {
			t.Errorf("%+v", c)
		}
	}
	for _, s := range []Segment{closedAt(t, 50), newestWithSnapshot(t, 50)} {
		if isClosed := situation.Of(s.Partition).Closed(); s.SameFault(finding.BatchCRCMismatch, finding.LogZeroTail) != isClosed {
			t.Errorf("zeros at the end of a log that is closed: %v", isClosed)
		}
	}
}

func TestDamageEndsWithItsSegment(t *testing.T) {
	s := Segment{Next: 20}
	w := &Window{Previous: 9, Ahead: tens(30, 40), Complete: true, MayBeCompacted: never}
	if got, want := s.Lost(w, Damage{}), (Affected{10, 19, 20}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// Nothing precedes the first batch that can be read, if damage comes before it.
func TestAMisplacedBatchAfterDamageAtTheStartOfAFile(t *testing.T) {
	s := Segment{Base: 100, Next: -1}
	w := &Window{Previous: -1, Batch: new(full(4, 13)), AfterFault: true, Complete: true, MayBeCompacted: never}
	if got, want := s.Displaced(BelowBase, w), (Affected{100, 109, unknown}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
