package logcheck

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Each batch has two records.
func TestFewestFaultsWin(t *testing.T) {
	for _, c := range []struct {
		name    string
		next    int64
		offsets []int64
		want    string
	}{
		{"only the second has room", -1, []int64{0, 10, 3, 14, 16}, "#2 12-13 then 14"},
		{"only the first has room", -1, []int64{0, 10, 8, 12, 14}, "#1 2-7 then 8"},
		{"the next segment leaves no room", 12, []int64{0, 10, 8}, "#1 2-7 then 8"},
		{"a tie", 30, []int64{0, 10, 8}, "#2 2-29 or #1 then 30"},
		{"no gap is left", -1, []int64{0, 66, 4}, "#1 2-3 then 4"},
		{"two wrong offsets", -1, []int64{0, 18, 36, 6, 8}, "#1 2-5 then 6"},
		{"a moved batch is one fault", 8, []int64{0, 2, 6, 4}, "#3 4-5 then 8"},
		{"a copy after a gap", -1, []int64{0, 4, 4, 6}, "#2 then 6"},
		{"a moved batch at the beginning", 8, []int64{2, 0, 4, 6}, "#1 0-1 then 4"},
		{"a batch of the next segment", 6, []int64{0, 2, 12}, "#2 4-5 then 6"},
		{"batches that go on in the next segment", 8, []int64{0, 2, 12, 14}, "#2 12-13, #3 14-15"},
		{"a tie after an earlier gap", 18, []int64{0, 4, 12, 9, 16}, "#3 6-15 or #2 then 16"},
		{"a leap", -1, []int64{0, 1 << 40}, "#1 2-3"},
	} {
		data, size := logOf(c.offsets...)
		if _, found := walkOver(t, Segment{Next: c.next}, data, 0); summary(found, size) != c.want {
			t.Errorf("%s: %s, want %s", c.name, summary(found, size), c.want)
		}
	}
}

// In a closed segment without gaps, one or two flipped offsets never make an intact batch look misplaced.
func TestNoIntactBatchIsBlamed(t *testing.T) {
	const batches = 8
	original := []int64{0, 2, 4, 6, 8, 10, 12, 14}
	intact, size := logOf(original...)
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		data := slices.Clone(intact)
		offsets := slices.Clone(original)
		flipped := random.Perm(batches)[:1+random.IntN(2)]
		for _, i := range flipped {
			offsets[i] ^= 1 << random.IntN([]int{6, 62}[random.IntN(2)])
			binary.BigEndian.PutUint64(data[int64(i)*size:], uint64(offsets[i]))
		}
		if looksMoved := slices.Equal(slices.Sorted(slices.Values(offsets)), original); looksMoved {
			continue
		}
		_, found := walkOver(t, Segment{Next: 2 * batches}, data, 0)
		if len(found) == 0 {
			t.Errorf("%v: no finding", offsets)
		}
		for _, f := range found {
			isRight := slices.Contains(flipped, int(f.Position/size))
			namesRight := f.Detail.OtherPosition != nil && slices.Contains(flipped, int(*f.Detail.OtherPosition/size))
			if !isRight && !namesRight {
				t.Errorf("%v: %s", offsets, summary(found, size))
			}
		}
	}
}

// In 0-9, 30-39, 20-29, either of the last two batches may be wrong, but only one explanation leaves no gap.
func TestGapsOnlyBreakATieWithoutSignsOfCompaction(t *testing.T) {
	s := Segment{Next: -1}
	for name, c := range map[string]struct {
		window Window
		isTie  bool
	}{
		"no sign":                     {Window{Batch: new(full(30, 39)), Ahead: tens(20)}, false},
		"an earlier gap":              {Window{Batch: new(full(30, 39)), Ahead: tens(20), SawGaps: true}, true},
		"the batch lacks records":     {Window{Batch: new(compactedTo(30, 39, 2)), Ahead: tens(20)}, true},
		"a later batch lacks records": {Window{Batch: new(full(30, 39)), Ahead: []Batch{compactedTo(20, 29, 2)}}, true},
		"a gap either way":            {Window{Batch: new(full(30, 39)), Ahead: tens(25)}, true},
	} {
		c.window.Previous = 9
		if s.isTie(&c.window) != c.isTie {
			t.Errorf("%s: want %v", name, c.isTie)
		}
	}
}

// The log has reached offset 9, and the first batch ahead is dropped.
func TestOnlyAMovedOrRepeatedBatchNeedsNoRoom(t *testing.T) {
	s := Segment{Next: 100}
	for name, c := range map[string]struct {
		ahead []Batch
		want  int64
	}{
		"it follows the log":            {tens(10, 20), 0},
		"it follows another batch":      {tens(30, 20, 40), 0},
		"it ends the segment":           {tens(90, 80), 0},
		"nothing precedes it":           {tens(30, 40), 10},
		"nothing follows it":            {tens(30, 20), 10},
		"another batch has its offsets": {tens(30, 25, 20, 40), 10},
		"it is there twice":             {[]Batch{full(30, 39), full(30, 39)}, 0},
	} {
		if got := s.newExplainer(&Window{Previous: 9}, c.ahead).needs[0]; got != c.want {
			t.Errorf("%s: it needs %d offsets, want %d", name, got, c.want)
		}
	}
}

func TestCostOfKeepingABatch(t *testing.T) {
	const far = 1 << 31
	confirming := &logdir.Partition{Segments: []logdir.Segment{{BaseOffset: far + 20}}}
	for name, c := range map[string]struct {
		segment         Segment
		previous, first int64
		want            cost
	}{
		"inside":                     {Segment{Next: 100}, 9, 90, cost{}},
		"it enters the next segment": {Segment{Next: 100}, 9, 91, cost{faults: 1, outside: 1}},
		"it goes on there":           {Segment{Next: 100}, 100, 110, cost{outside: 1}},
		"a leap":                     {Segment{Next: -1}, 10, far + 10, cost{faults: 1, outside: 1}},
		"the largest possible gap":   {Segment{Next: -1}, 11, far + 10, cost{outside: 1}},
		"the next name allows it":    {Segment{Next: 2 * far}, 9, far + 10, cost{outside: 1}},
		"another file confirms it":   {Segment{Next: -1, Partition: confirming}, 9, far + 10, cost{outside: 1}},
	} {
		e := c.segment.newExplainer(new(Window), nil)
		if got := e.costOfKeeping(new(full(c.first, c.first+9)), c.previous); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// The last batch of the window has the offsets 20-29, and the batches that are kept end at 39.
func TestCostOfTheEnd(t *testing.T) {
	confirming := &logdir.Partition{Segments: []logdir.Segment{{BaseOffset: 30}}}
	last := dropped{batches: 1, offsets: 10}
	for name, c := range map[string]struct {
		segment  Segment
		complete bool
		dropped  dropped
		want     cost
	}{
		"it fills the segment":     {Segment{Next: 50}, true, last, cost{faults: 1}},
		"it leaves a gap":          {Segment{Next: 51}, true, last, cost{faults: 1, gaps: 1}},
		"it has no room":           {Segment{Next: 49}, true, last, cost{faults: 2}},
		"more batches follow":      {Segment{Next: 51}, false, last, cost{faults: 1}},
		"a file confirms it":       {Segment{Next: -1, Partition: confirming}, true, last, cost{faults: 2}},
		"it isn't the log's last":  {Segment{Next: -1, Partition: confirming}, false, last, cost{faults: 1}},
		"it is confirmed and kept": {Segment{Next: -1, Partition: confirming}, true, dropped{}, cost{}},
	} {
		e := c.segment.newExplainer(&Window{Complete: c.complete}, tens(20))
		if got := e.costOfEnd(39, c.dropped); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// However the offsets are mixed up, the batches that stay in place are in order.
func TestKeptBatchesRise(t *testing.T) {
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 1))
		offsets := make([]int64, 1+random.IntN(8))
		for i := range offsets {
			offsets[i] = []int64{0, 0, 0, 1 << 31, 1 << 62}[random.IntN(5)] + random.Int64N(24)
		}
		data, _ := logOf(offsets...)
		s := Segment{Base: random.Int64N(3), Next: []int64{-1, 12, 30}[random.IntN(3)]}
		previous := s.Base - 1
		for step, err := range NewWalk(t.Context(), Log{Segment: s, Reader: bytes.NewReader(data), Size: int64(len(data))}).Steps() {
			if err != nil {
				t.Fatal(err)
			}
			if !step.InPlace() {
				continue
			}
			if step.Batch.Offset <= previous {
				t.Errorf("%v in %+v: %d is kept after %d", offsets, s, step.Batch.Offset, previous)
			}
			previous = step.Batch.LastOffset()
		}
	}
}
