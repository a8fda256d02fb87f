package logcheck

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// logOf returns a log with a batch of two records at each offset, and the size of one batch.
func logOf(offsets ...int64) (data []byte, size int64) {
	for _, offset := range offsets {
		batch := batchtest.NewBatch(offset, 1000+offset, batchtest.Record{Value: []byte("a")}, batchtest.Record{Value: []byte("b")}).Encode()
		data, size = append(data, batch...), int64(len(batch))
	}
	return data, size
}

// logBytes is logOf without the size.
func logBytes(offsets ...int64) []byte {
	data, _ := logOf(offsets...)
	return data
}

// readers are the ways in which callers feed a walk.
var readers = map[string]func(*Walk) iter.Seq2[*Step, error]{
	"chunks": (*Walk).Steps,
	"single batches": func(w *Walk) iter.Seq2[*Step, error] {
		return func(yield func(*Step, error) bool) {
			for b, err := range recordbatch.NewScanner(w.log.Reader, w.log.Size, recordbatch.Options{From: w.log.From}).Batches() {
				damage, _ := errors.AsType[*recordbatch.CorruptError](err)
				if !yield(w.Step(b, damage, nil), nil) {
					return
				}
			}
		}
	},
}

// walkOver returns the findings of a log, and fails if they depend on how it is read.
func walkOver(t *testing.T, s Segment, data []byte, from int64) (w *Walk, found []finding.Finding) {
	t.Helper()
	for name, steps := range readers {
		var now []finding.Finding
		isFirst := w == nil
		w = NewWalk(t.Context(), Log{Segment: s, Reader: bytes.NewReader(data), Size: int64(len(data)), From: from, MayBeCompacted: never})
		for step, err := range steps(w) {
			if err != nil {
				t.Fatal(err)
			}
			if step.Finding != nil {
				now = append(now, *step.Finding)
			}
		}
		if !isFirst && !reflect.DeepEqual(now, found) {
			t.Errorf("%s: %+v, otherwise %+v", name, now, found)
		}
		found = now
	}
	return w, found
}

// summary describes findings by the number of their batch, their offsets, and where the log goes on.
func summary(found []finding.Finding, batchSize int64) string {
	var parts []string
	for _, f := range found {
		part := fmt.Sprintf("#%d %d-%d", f.Position/batchSize, f.Offset, f.LastOffset)
		if f.Offset < 0 {
			part = fmt.Sprintf("#%d", f.Position/batchSize)
		}
		if other := f.Detail.OtherPosition; other != nil {
			part += fmt.Sprintf(" or #%d", *other/batchSize)
		}
		if next := f.Detail.ContinueOffset; next != nil {
			part += fmt.Sprintf(" then %d", *next)
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ")
}

// Each bit of each header but those of the leader epoch, which is no matter of the walk.
func TestWalkBlamesTheBatchWithTheFlippedBit(t *testing.T) {
	s := Segment{Base: 100, Next: 108}
	intact, size := logOf(100, 102, 104, 106)
	for batch := range int64(4) {
		for bit := range int64(recordbatch.HeaderSize * 8) {
			if isEpoch := bit/8 >= 12 && bit/8 < 16; isEpoch {
				continue
			}
			data := bytes.Clone(intact)
			data[batch*size+bit/8] ^= 1 << (bit % 8)
			_, found := walkOver(t, s, data, 0)
			first := 100 + 2*batch
			if got, want := summary(found, size), fmt.Sprintf("#%d %d-%d then %d", batch, first, first+1, first+2); got != want {
				t.Errorf("byte %d, bit %d: %s, want %s", bit/8, bit%8, got, want)
			}
		}
	}
}

// In a log with gaps, a wrong base offset may go unnoticed, or the walk may name two batches. It must never blame
// only an intact one.
func TestWalkNeverMissesTheChangedBatchOfACompactedLog(t *testing.T) {
	for seed := range fixture.Seeds(t, 1500) {
		random := rand.New(rand.NewPCG(seed, 1))
		firsts, next := make([]int64, 12), int64(0)
		for i := range firsts {
			firsts[i] = next + random.Int64N(3)*random.Int64N(12)
			next = firsts[i] + 2
		}
		firsts = append([]int64{-20, -10}, firsts...) // the gaps are known before the changed batch
		for i := range firsts {
			firsts[i] += 120
		}
		changed := 2 + random.IntN(12)
		first := firsts[changed]
		data, size := logOf(firsts...)
		position := int64(changed) * size
		firsts[changed] ^= 1 << random.IntN(9)
		binary.BigEndian.PutUint64(data[position:], uint64(firsts[changed]))
		_, found := walkOver(t, Segment{Base: 100, Next: next + 120}, data, 0)
		if len(found) == 0 && slices.IsSorted(firsts) {
			continue
		}
		isRight := func(f finding.Finding) bool {
			names := f.Position == position || f.Detail.OtherPosition != nil && *f.Detail.OtherPosition == position
			return names && f.Offset <= first && f.LastOffset > first
		}
		if len(found) != 1 || !isRight(found[0]) {
			t.Errorf("seed %d: batch %d of %v was at %d: %s", seed, changed, firsts, first, summary(found, size))
		}
	}
}

func TestWalkTakesOffsetsFromTheNeighbours(t *testing.T) {
	_, size := logOf(0)
	spoiled := func(offset int64) []byte { data := logBytes(offset); data[len(data)-2] ^= 1; return data }
	zeroed := func(data []byte, from, to int64) []byte { clear(data[from:to]); return data }
	for _, c := range []struct {
		name string
		data []byte
		from int64
		want string
	}{
		{name: "zeros over three batches", data: zeroed(logBytes(0, 2, 4, 6, 8), size+24, 3*size+30), want: "#1 2-7 then 8"},
		{name: "two wrong checksums", data: slices.Concat(logBytes(0), spoiled(2), spoiled(4), logBytes(6)), want: "#1 2-3 then 6, #2 4-5 then 6"},
		{name: "inserted bytes", data: slices.Concat(logBytes(0), bytes.Repeat([]byte{0xee}, int(size)), logBytes(2)), want: "#1 then 2"},
		{name: "the last batch", data: slices.Concat(logBytes(0), spoiled(2)), want: "#1 2-3"},
		{name: "a walk that begins at the damage", data: slices.Concat(logBytes(0), spoiled(2), logBytes(4)), from: size, want: "#1 2-3 then 4"},
		{name: "a walk that begins at zeros", data: zeroed(logBytes(0, 2, 4), size, 2*size), from: size, want: "#1 then 4"},
		{name: "a batch twice", data: logBytes(0, 2, 2, 4), want: "#2 then 4"},
		{name: "the last two batches twice", data: logBytes(0, 2, 4, 2, 4), want: "#3"},
		{name: "two swapped batches", data: logBytes(0, 4, 2, 6), want: "#2 2-3 then 6"},
		{name: "two shifted batches", data: logBytes(0, 102, 104, 6, 8), want: "#1 2-5 then 6"},
		{name: "either of two batches", data: logBytes(0, 10, 25, 20, 40, 50), want: "#3 12-39 or #2 then 40"},
	} {
		if _, found := walkOver(t, Segment{Next: -1}, c.data, c.from); summary(found, size) != c.want {
			t.Errorf("%s: %s, want %s", c.name, summary(found, size), c.want)
		}
	}
}

// A walk over headers must report the same as one over whole batches, if it notices the damage.
func TestHeadersBlameNoIntactBatch(t *testing.T) {
	intact, size := logOf(0, 2, 4, 6)
	for bit := range int64(recordbatch.HeaderSize * 8) {
		data := bytes.Clone(intact)
		data[size+bit/8] ^= 1 << (bit % 8)
		var found []finding.Finding
		for step := range NewWalk(t.Context(), Log{Next: 8, Reader: bytes.NewReader(data), Size: int64(len(data))}).Headers() {
			if step.Finding != nil {
				found = append(found, *step.Finding)
			}
		}
		movesBatches := bit/8 < 12 || bit/8 >= 23 && bit/8 < 27 // the base offset, the length, and the last offset
		if got := summary(found, size); got != "#1 2-3 then 4" && (movesBatches || got != "") {
			t.Errorf("byte %d, bit %d: %s", bit/8, bit%8, got)
		}
	}
}

func TestWalkGapsAndDamage(t *testing.T) {
	_, size := logOf(0)
	spoiled := func(offset int64) []byte { data := logBytes(offset); data[len(data)-2] ^= 1; return data }
	const none = -1
	for _, c := range []struct {
		name  string
		data  []byte
		from  int64
		gap   int64
		codes []finding.Code
	}{
		{name: "no gap", data: logBytes(0, 2, 4), gap: none},
		{name: "two gaps", data: logBytes(0, 2, 8, 10, 20, 22), gap: size},
		{name: "a gap at the start", data: logBytes(6, 8), gap: 0},
		{name: "a walk from the middle", data: logBytes(0, 2, 4), from: size, gap: none},
		{name: "damage explains the gap", data: slices.Concat(logBytes(0), spoiled(2), logBytes(4, 6)), gap: none, codes: []finding.Code{finding.BatchCRCMismatch}},
		{name: "a damaged batch contradicts nothing", data: slices.Concat(logBytes(0, 9), spoiled(4), logBytes(20)), gap: 0, codes: []finding.Code{finding.BatchCRCMismatch}},
		{name: "a torn end", data: logBytes(0, 2)[:2*size-3], gap: none, codes: []finding.Code{finding.LogTornTail}},
	} {
		w, found := walkOver(t, Segment{Next: -1}, c.data, c.from)
		var codes []finding.Code
		for _, f := range found {
			if f.Severity == finding.Error {
				codes = append(codes, f.Code)
			}
		}
		gap := int64(none)
		if gaps := w.Map().Gaps; gaps != nil {
			gap = gaps[0].After
		}
		if !slices.Equal(codes, c.codes) || gap != c.gap {
			t.Errorf("%s: errors %v, gap %d; want %v, %d", c.name, codes, gap, c.codes, c.gap)
		}
	}
}
