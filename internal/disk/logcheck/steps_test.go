package logcheck

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// disk counts the bytes that are read, and fails from a position on.
type disk struct {
	data     []byte
	badFrom  int64
	received atomic.Int64
}

func (d *disk) ReadAt(p []byte, position int64) (int, error) {
	if position+int64(len(p)) > d.badFrom {
		return 0, io.ErrClosedPipe
	}
	n, err := bytes.NewReader(d.data).ReadAt(p, position)
	d.received.Add(int64(n))
	return n, err
}

func (d *disk) walk(t *testing.T) *Walk {
	return NewWalk(t.Context(), Log{Next: -1, Reader: d, Size: int64(len(d.data))})
}

func TestGapsMakeAWalkReadLittleAhead(t *testing.T) {
	var firsts []int64
	for i := range int64(30_000) {
		firsts = append(firsts, 3*i)
	}
	data, _ := logOf(firsts...)
	d := &disk{data: data, badFrom: 1 << 40}
	w := d.walk(t)
	if m, err := w.Finish(w.Steps()); err != nil || m.Holes != nil || m.Batches != int64(len(firsts)) {
		t.Errorf("%+v, %v", m, err)
	}
	if share := float64(d.received.Load()) / float64(len(data)); share > 1.2 {
		t.Errorf("the log was read %.2f times", share)
	}
}

func TestAReadErrorIsNoHole(t *testing.T) {
	data, _ := logOf(0, 2, 4)
	for _, steps := range []func(*Walk) iter.Seq2[*Step, error]{(*Walk).Steps, (*Walk).Headers} {
		w := (&disk{data: data, badFrom: 1}).walk(t)
		if m, err := w.Finish(steps(w)); !errors.Is(err, io.ErrClosedPipe) || m.Holes != nil {
			t.Errorf("%+v, %v", m, err)
		}
	}
}

// The header has the base offset 10.
func TestWhichHeadersNeedNoChecksum(t *testing.T) {
	for _, c := range []struct {
		name         string
		magic        int8
		delta, count int32
		next         int64
		want         bool
	}{
		{"a record for each offset", 2, 4, 5, 15, true},
		{"fewer records", 2, 4, 1, 15, true},
		{"more records", 2, 4, 6, 16, false},
		{"a negative last offset", 2, -1, 0, 15, false},
		{"one offset", 2, 0, 1, 11, true},
		{"it overlaps the next batch", 2, 4, 5, 14, false},
		{"an old message has no counts", 1, -1, 7, 11, true},
	} {
		header := &recordbatch.Batch{Offset: 10, Magic: c.magic, LastOffsetDelta: c.delta, Count: c.count}
		if agrees(header, c.next) != c.want {
			t.Errorf("%s: want %v", c.name, c.want)
		}
	}
}

func TestAFindingSaysWhatElseItCovers(t *testing.T) {
	spoiled := logBytes(2)
	spoiled[len(spoiled)-2]++
	for _, c := range []struct {
		data   []byte
		ending string
	}{
		{slices.Concat(logBytes(0), spoiled, make([]byte, 100), logBytes(8)), "and the next 100 bytes are not a batch either (100 of them are zeros)"},
		{slices.Concat(logBytes(0), spoiled, make([]byte, 100)), "(100 of them are zeros)"},
		{logBytes(0, 2, 2, 4), "the same batch is there twice"},
		{logBytes(0, 2, 0, 4), "the previous batch ends with offset 3"},
	} {
		if _, found := walkOver(t, Segment{Next: 10}, c.data, 0); len(found) != 1 || !strings.HasSuffix(found[0].Message, c.ending) {
			t.Errorf("%+v should end with %q", found, c.ending)
		}
	}
	if _, found := walkOver(t, Segment{Next: -1}, slices.Concat(logBytes(0), spoiled, logBytes(4)), 0); strings.Contains(found[0].Message, "either") {
		t.Error(found[0].Message)
	}
}

func TestAFindingKeepsTheOffsetOfAWrongHeader(t *testing.T) {
	data, positions := wrappersOf(0, 100, 105, 110)
	data[positions[1]+7]++
	_, found := walkOver(t, Segment{Base: 100, Next: -1}, data, 0)
	if declared := found[0].Internal.DeclaredOffset; declared == nil || *declared != 110 {
		t.Errorf("%+v", found)
	}
}

func TestWhatAHeaderShowsAboutItsBatch(t *testing.T) {
	marker := batchtest.Marker(0, 1000, 7, 0, true, 0).Encode()
	wrapper, _ := wrappersOf(1, 0)
	plain, _ := logOf(0)
	type traits struct{ complete, wrapper, old bool }
	for name, c := range map[string]struct {
		header *recordbatch.Batch
		want   traits
	}{
		"a batch":            {headerOf(plain), traits{complete: true}},
		"a marker":           {headerOf(marker), traits{complete: true}},
		"a compressed batch": {&recordbatch.Batch{Magic: 2, Count: 1, Attributes: 1}, traits{complete: true}},
		"a placeholder":      {headerOf(EmptyPlaceholder(0, 0, 1000)), traits{}},
		"no offset":          {&recordbatch.Batch{Magic: 2, LastOffsetDelta: -1}, traits{}},
		"an old message":     {headerOf(batchtest.V1(0, 1000, nil, make([]byte, 50)).Append(nil)), traits{old: true}},
		"a wrapper":          {headerOf(wrapper), traits{wrapper: true, old: true}},
	} {
		m := NewMap(0)
		m.Count(c.header)
		if got := (traits{IsComplete(c.header), IsWrapper(c.header), m.Legacy}); got != c.want || m.V2 == m.Legacy {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// Only a header that leaves a doubt makes the walk verify checksums.
func TestWhenAWalkOverHeadersReadsWholeBatches(t *testing.T) {
	wrappers, _ := wrappersOf(1, 0, 5)
	compacted := batchtest.NewBatch(2, 1000, batchtest.KV("k", "v")).Encode()
	compacted[26]++ // its last offset
	overfull := logBytes(2)
	overfull[26]--
	for _, c := range []struct {
		name          string
		data          []byte
		next          int64
		skipsWrappers bool
		want          string // the batches that were read whole
	}{
		{"the newest segment", logBytes(0, 2, 4), -1, false, "..."},
		{"a closed segment", logBytes(0, 2, 4), 6, false, "..."},
		{"it reaches the next segment", logBytes(0, 2, 4), 5, false, "..a"},
		{"two headers overlap", logBytes(0, 2, 3, 6), -1, false, ".aaa"},
		{"nothing confirms the last offset", slices.Concat(logBytes(0), compacted), -1, false, ".a"},
		{"the last one has too many records", slices.Concat(logBytes(0), overfull), -1, false, ".a"},
		{"the next segment does", slices.Concat(logBytes(0), compacted), 4, false, ".."},
		{"wrappers", wrappers, -1, false, "aa"},
		{"wrappers that are skipped", wrappers, -1, true, ".."},
		{"no batch", nil, -1, false, ""},
	} {
		log := Log{Next: c.next, Reader: bytes.NewReader(c.data), Size: int64(len(c.data)), SkipsWrappers: c.skipsWrappers}
		got := ""
		for step := range NewWalk(t.Context(), log).Headers() {
			if step.Batch.Checked {
				got += "a"
			} else {
				got += "."
			}
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestACallerMayStopAtAnyStep(t *testing.T) {
	data, _ := logOf(append([]int64{0, 2, 3}, make([]int64, 20_000)...)...) // more than one chunk
	for _, steps := range []func(*Walk) iter.Seq2[*Step, error]{(*Walk).Steps, (*Walk).Headers} {
		for want := int64(1); want <= 4; want++ {
			w := (&disk{data: data, badFrom: 1 << 40}).walk(t)
			for range steps(w) {
				if w.Map().Batches == want {
					break
				}
			}
			if got := w.Map().Batches; got != want {
				t.Errorf("%d batches, want %d", got, want)
			}
		}
	}
}

func TestDetailsOfAFinding(t *testing.T) {
	type details struct {
		declared, next *int64
		count          int64
	}
	for _, c := range []struct {
		name string
		data []byte
		next int64
		want details
	}{
		{"one wrong offset", logBytes(0, 66, 4), -1, details{declared: new(int64(66)), next: new(int64(4))}},
		{"two in a row", logBytes(0, 66, 68, 6, 8, 10), -1, details{declared: new(int64(66)), next: new(int64(6)), count: 2}},
		{"a batch before the first", logBytes(66, 0, 2), -1, details{declared: new(int64(66)), next: new(int64(0))}},
		{"a moved batch", logBytes(0, 4, 2, 6), -1, details{next: new(int64(6))}},
		{"zeros at the end", append(logBytes(0), make([]byte, 99)...), -1, details{}},
		{"two below the base offset, and one at it", logBytes(-4, -2, 0), -1, details{next: new(int64(0)), declared: new(int64(-4)), count: 2}},
		{"zeros in a closed segment", append(logBytes(0), make([]byte, 99)...), 2, details{next: new(int64(2))}},
	} {
		_, found := walkOver(t, Segment{Next: c.next}, c.data, 0)
		d, internal := found[0].Detail, found[0].Internal
		if diff := cmp.Diff(c.want, details{internal.DeclaredOffset, d.ContinueOffset, d.Count}, cmp.AllowUnexported(details{})); diff != "" {
			t.Errorf("%s: %s", c.name, diff)
		}
	}
}

// The verdict has the true offsets if only one place is possible, and the log then goes on from there.
func TestWhereALogEnds(t *testing.T) {
	for _, c := range []struct {
		name   string
		firsts []int64
		next   int64
		placed string
		last   int64
		intact bool
	}{
		{"intact", []int64{0, 2}, -1, "", 3, true},
		{"a wrong offset", []int64{0, 66, 4}, -1, "{2 3}", 5, true},
		{"it is the last one", []int64{0, 66}, 4, "{2 3}", 3, false},
		{"it has more room", []int64{0, 66}, 9, "", 1, false},
		{"either of two", []int64{0, 4, 10, 9, 14}, -1, "", 15, true},
		{"the next segment has the last offsets", []int64{0, 2, 4}, 5, "{4 5}", 4, true},
	} {
		data, _ := logOf(c.firsts...)
		w := NewWalk(t.Context(), Log{Next: c.next, Reader: bytes.NewReader(data), Size: int64(len(data))})
		placed := ""
		for step := range w.Steps() {
			if _, isComplete := w.EndOffset(); isComplete && step.Batch.EndPosition() < int64(len(data)) {
				t.Errorf("%s: the log ends at position %d", c.name, step.Batch.EndPosition())
			}
			if step.True != nil {
				placed += fmt.Sprintf("{%d %d}", step.True.First, step.True.Last)
			}
		}
		if end, intact := w.EndOffset(); placed != c.placed || end != c.last+1 || intact != c.intact {
			t.Errorf("%s: placed at %s, and the log ends before %d (%v)", c.name, placed, end, intact)
		}
	}
}

// What the caller has decoded must give the same result as the walk's own decoding.
func TestDecodedWrappersAreJudgedAlike(t *testing.T) {
	for magic := range int8(2) {
		for _, shift := range []byte{0, 2, 64} {
			data, positions := wrappersOf(magic, 100, 105, 110)
			data[positions[1]+7] += shift
			s := Segment{Base: 100, Next: 115}
			_, want := walkOver(t, s, data, 0)
			w := NewWalk(t.Context(), Log{Segment: s, Reader: bytes.NewReader(data), Size: int64(len(data)), MayBeCompacted: never})
			var got []finding.Finding
			for b := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
				var content Content
				for record := range new(recordbatch.Decoder).Records(b) {
					if content.Records == 0 {
						content.First = record.Offset
					}
					content.Last = record.Offset
					content.Records++
				}
				if verdict := w.Decoded(b, content, nil); verdict != nil {
					got = append(got, *verdict.Finding)
				}
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("v%d, shifted by %d: %+v, want %+v", magic, shift, got, want)
			}
		}
	}
}

func TestAFailedAppendNamesBothBatches(t *testing.T) {
	later := full(10, 19)
	later.Position = 200
	refused := func(first int64) *Batch {
		b := full(first, 14)
		b.Position = 100
		b.End = later.Position
		b.crc = later.crc + 1
		return &b
	}
	for name, c := range map[string]struct {
		before *Batch
		ahead  []Batch
		want   bool
	}{
		"the log continues from the later one": {refused(10), tens(20), true},
		"the log has room for both":            {refused(10), tens(25), false},
		"the base offsets differ":              {refused(5), tens(20), false},
		"nothing shows how the log continues":  {refused(10), nil, false},
	} {
		w := &Window{Previous: 14, Before: c.before, Batch: &later, Ahead: c.ahead}
		if got := (&Segment{Next: -1}).mayFollowFailedAppend(w); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
