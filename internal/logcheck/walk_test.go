package logcheck

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// logOf returns a log with a batch of two records at each offset, and the size of one batch.
func logOf(offsets ...int64) (data []byte, size int64) {
	for _, offset := range offsets {
		batch := batchtest.NewBatch(offset, 1000, batchtest.Record{Value: []byte("a")}, batchtest.Record{Value: []byte("b")}).Encode()
		data, size = append(data, batch...), int64(len(batch))
	}
	return data, size
}

// walkOver passes a log to a walk. With lookAhead, it passes the following item too.
func walkOver(t *testing.T, s Segment, data []byte, from int64, lookAhead bool) (*Walk, []finding.Finding) {
	log, size := bytes.NewReader(data), int64(len(data))
	w := NewWalk(s, log, size, from, func() bool { return false })
	var found []finding.Finding
	for chunk, err := range recordbatch.NewScanner(log, size, recordbatch.Options{From: from}).Chunks() {
		if err != nil {
			t.Fatal(err)
		}
		for i := range chunk.Items {
			var next *recordbatch.Item
			if lookAhead && i+1 < len(chunk.Items) {
				next = &chunk.Items[i+1]
			}
			if item := &chunk.Items[i]; item.Err != nil {
				found = append(found, w.Damage(item.Err))
			} else if f := w.Batch(&item.Batch, next); f != nil {
				found = append(found, *f)
			}
		}
		chunk.Release()
	}
	return w, found
}

func TestWalkBlamesTheBatchWithTheFlippedBit(t *testing.T) {
	s := Segment{Base: 100, Next: -1, Partition: &logdir.Partition{Path: t.TempDir()}}
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 1))
		data, size := logOf(100, 102, 104, 106, 108, 110)
		position := size * random.Int64N(6)
		binary.BigEndian.PutUint64(data[position:], binary.BigEndian.Uint64(data[position:])^1<<random.IntN(40))
		for _, lookAhead := range []bool{true, false} {
			_, found := walkOver(t, s, data, 0, lookAhead)
			if len(found) != 1 || found[0].Position != position {
				t.Errorf("seed %d: the batch at %d was changed, but the findings are %+v", seed, position, found)
			}
		}
	}
}

func TestWalkGapsAndDamage(t *testing.T) {
	_, size := logOf(0)
	of := func(offsets ...int64) []byte { data, _ := logOf(offsets...); return data }
	spoiled := func(offset int64) []byte { data := of(offset); data[len(data)-2] ^= 1; return data }
	const none = -1
	for _, c := range []struct {
		name  string
		data  []byte
		from  int64
		gap   int64
		codes []finding.Code
	}{
		{name: "no gap", data: of(0, 2, 4), gap: none},
		{name: "two gaps", data: of(0, 2, 8, 10, 20, 22), gap: size},
		{name: "a gap at the start", data: of(6, 8), gap: 0},
		{name: "a walk from the middle", data: of(0, 2, 4), from: size, gap: none},
		{name: "an old format", data: slices.Concat(batchtest.NewSegment(0, batchtest.V0(0, nil, []byte("v"))).Data, of(7, 9)), gap: none},
		{name: "damage explains the gap", data: slices.Concat(of(0), spoiled(2), of(4, 6)), gap: none, codes: []finding.Code{finding.BatchCRCMismatch}},
		{name: "a damaged batch contradicts nothing", data: slices.Concat(of(0, 9), spoiled(4), of(20)), gap: 0, codes: []finding.Code{finding.BatchCRCMismatch}},
		{name: "a torn end", data: of(0, 2)[:2*size-3], gap: none, codes: []finding.Code{finding.LogTornTail}},
	} {
		for _, lookAhead := range []bool{true, false} {
			w, found := walkOver(t, Segment{Next: -1}, c.data, c.from, lookAhead)
			var codes []finding.Code
			for _, f := range found {
				if f.Severity == finding.Error {
					codes = append(codes, f.Code)
				}
			}
			gap, ok := w.Gap()
			if !slices.Equal(codes, c.codes) || ok != (c.gap != none) || ok && gap != c.gap {
				t.Errorf("%s: errors %v, gap %d (%v); want %v, %d", c.name, codes, gap, ok, c.codes, c.gap)
			}
		}
	}
}
