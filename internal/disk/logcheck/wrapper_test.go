package logcheck

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// wrappersOf returns a log with a wrapper of five messages at each offset, and the position of each wrapper.
func wrappersOf(magic int8, firsts ...int64) (data []byte, positions []int64) {
	for _, first := range firsts {
		var messages []batchtest.Message
		for offset := first; offset < first+5; offset++ {
			messages = append(messages, batchtest.V1(offset, 1000+offset, nil, []byte("a")))
		}
		positions = append(positions, int64(len(data)))
		data = batchtest.NewWrapper(magic, batchtest.Gzip, batchtest.Compression{}, messages...).Append(data)
	}
	return data, positions
}

// The header of each wrapper gets each offset around the segment, and the extremes.
func TestWalkBlamesTheWrapperWithTheWrongOffset(t *testing.T) {
	s := Segment{Base: 100, Next: 120}
	values := []int64{math.MinInt64, -1, 0, 3, 1 << 40, math.MaxInt64}
	for value := int64(90); value < 130; value++ {
		values = append(values, value)
	}
	for magic := range int8(2) {
		intact, positions := wrappersOf(magic, 100, 105, 110, 115)
		for i, position := range positions {
			first := int64(100 + 5*i)
			for _, value := range values {
				data := bytes.Clone(intact)
				binary.BigEndian.PutUint64(data[position:], uint64(value))
				_, found := walkOver(t, s, data, 0)
				want := fmt.Sprintf("#%d %d-%d then %d", position, first, first+4, first+5)
				if value == first+4 {
					want = ""
				}
				if got := summary(found, 1); got != want {
					t.Errorf("v%d, wrapper %d with offset %d: %q, want %q", magic, i, value, got, want)
				}
			}
		}
	}
}

func TestWalkInsideAFileKnowsWhereADamagedWrapperBegins(t *testing.T) {
	data, positions := wrappersOf(1, 100, 105, 110)
	data[positions[2]-1] ^= 1
	_, found := walkOver(t, Segment{Base: 100, Next: -1}, data, positions[1])
	if got, want := summary(found, 1), fmt.Sprintf("#%d 105-109 then 110", positions[1]); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestOffsetsOfAnIncompleteEnd(t *testing.T) {
	wrappers, positions := wrappersOf(1, 100, 105)
	batches, size := logOf(100, 102, 104)
	for _, c := range []struct {
		name     string
		next     int64
		data     []byte
		position int64
		want     string
	}{
		{"the newest segment", -1, batches[:2*size-1], size, " 102-103"},
		{"a closed segment", 106, batches[:2*size-1], size, " 102-105 then 106"},
		{"a cut header", 106, batches[:size+9], size, " 102-105 then 106"},
		{"zeros instead of batches", 106, slices.Concat(batches[:size], make([]byte, 200)), size, " 102-105 then 106"},
		{"zeros after all batches", 106, slices.Concat(batches, make([]byte, 200)), 3 * size, " then 106"},
		{"a wrapper", -1, wrappers[:len(wrappers)-1], positions[1], " 105-109"},
	} {
		_, found := walkOver(t, Segment{Base: 100, Next: c.next}, c.data, 0)
		if got, want := summary(found, 1), fmt.Sprint("#", c.position, c.want); got != want {
			t.Errorf("%s: %q, want %q", c.name, got, want)
		}
	}
}

func TestMovables(t *testing.T) {
	span := func(first, last int64) offsets.Span { return offsets.Span{First: first, Last: last} }
	for _, c := range []struct {
		name   string
		next   int64
		firsts []int64
		rooms  []offsets.Span
	}{
		{"no gap", 106, []int64{100, 102, 104}, nil},
		{"no gap in the newest segment", -1, []int64{100, 102, 104}, nil},
		{"a gap has two neighbours", 112, []int64{100, 102, 108, 110}, []offsets.Span{span(102, 107), span(104, 109)}},
		{"a gap at the beginning", 107, []int64{103, 105}, []offsets.Span{span(100, 104)}},
		{"a gap at the end", 110, []int64{100, 102}, []offsets.Span{span(102, 109)}},
	} {
		data, _ := logOf(c.firsts...)
		w, _ := walkOver(t, Segment{Base: 100, Next: c.next}, data, 0)
		var rooms []offsets.Span
		for m := range w.Movables() {
			rooms = append(rooms, m.Room)
			fitsBothEnds := m.MayBeginAt(m.Room.First) && m.MayEndAt(m.Room.Last)
			if sticksOut := m.MayBeginAt(m.Room.Last) || m.MayEndAt(m.Room.First); sticksOut || !fitsBothEnds {
				t.Errorf("%s: wrong places for %+v", c.name, m)
			}
		}
		if !slices.Equal(rooms, c.rooms) {
			t.Errorf("%s: %v, want %v", c.name, rooms, c.rooms)
		}
	}
}

func TestWhichContentIsPossible(t *testing.T) {
	for _, c := range []struct {
		first, last, records int64
		want                 bool
	}{
		{0, 0, 1, true}, {5, 9, 2, true}, {0, offsetsPerSegment - 1, 2, true},
		{-1, 4, 2, false}, {5, 4, 2, false}, {5, 9, 0, false}, {0, offsetsPerSegment, 2, false},
	} {
		if content := (Content{offsets.Span{First: c.first, Last: c.last}, c.records}); content.IsPossible() != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// The segment 103 begins with a wrapper of the offsets 100 to 104. A follower may have stored that, unless the previous
// segment has one of these offsets too.
func TestTheFirstWrapperMayOnlyRepeatOffsetsThatTheLogLacks(t *testing.T) {
	data, _ := wrappersOf(1, 100, 105)
	for previousLast, isMisplaced := range map[int64]bool{-1: false, 99: false, 100: true, 102: true, 103: false} {
		dir := filepath.Join(t.TempDir(), "t-0")
		files := map[string][]byte{batchtest.FileName(103, ".log"): data}
		if previousLast >= 0 {
			files[batchtest.FileName(0, ".log")] = batchtest.V1(previousLast, 1000, nil, make([]byte, 50)).Append(nil)
		}
		if _, err := (&batchtest.Partition{Topic: "t", Files: files}).Write(filepath.Dir(dir)); err != nil {
			t.Fatal(err)
		}
		view(t, dir, func(v *logdir.View) {
			if _, found := walkOver(t, SegmentOf(v.Newest().Log, v.Partition), data, 0); (found != nil) != isMisplaced {
				t.Errorf("after offset %d: %+v", previousLast, found)
			}
		})
	}
}

// The wrapper of ten records in the segment 100 ends at 105, and would fit exactly before the batch at 110.
func TestAGapAfterTheFirstWrapperIsOnlyAFaultWithoutCompaction(t *testing.T) {
	s := Segment{Base: 100, Next: -1}
	for name, c := range map[string]struct {
		window Window
		want   Fault
	}{
		"it is the only gap":  {Window{Ahead: tens(110, 120)}, BelowBase},
		"another gap follows": {Window{Ahead: tens(110, 130)}, InOrder},
		"a compacted batch":   {Window{Ahead: []Batch{compactedTo(110, 119, 2)}}, InOrder},
		"the gap is wider":    {Window{Ahead: tens(111, 121)}, InOrder},
	} {
		b := oldMessage(105)
		b.hidesFirst = true
		b.SetContent(Content{offsets.Span{First: 96, Last: 105}, 10}, s.Base)
		c.window.Previous = -1
		c.window.Batch = &b
		if got := s.Order(&c.window); got != c.want {
			t.Errorf("%s: fault %d, want %d", name, got, c.want)
		}
	}
}

func TestAMovableBatchStaysBetweenItsNeighbours(t *testing.T) {
	m := Movable{First: 14, Last: 16, Room: offsets.Span{First: 10, Last: 19}}
	for offset := range int64(25) {
		mayBegin := offset >= 10 && offset <= 17
		mayEnd := offset >= 12 && offset <= 19
		if m.MayBeginAt(offset) != mayBegin || m.MayEndAt(offset) != mayEnd {
			t.Errorf("offset %d: want %v and %v", offset, mayBegin, mayEnd)
		}
	}
}
