package logcheck

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The log is several times as long as what one scan reads ahead, so that faults are also at the ends of these scans.
func TestEveryFaultOfALongLogIsLocated(t *testing.T) {
	const batches = 40_000
	firsts := make([]int64, batches)
	for i := range firsts {
		firsts[i] = 2 * int64(i)
	}
	intact, size := logOf(firsts...)
	for seed := range fixture.Seeds(t, 1) {
		random := rand.New(rand.NewPCG(seed, 4))
		data := bytes.Clone(intact)
		var want []string
		for i := int64(1); i < batches-3; i += 3 + random.Int64N(150) {
			batch := data[i*size : (i+1)*size]
			switch random.IntN(3) {
			case 0:
				batch[size-2]++
			case 1:
				binary.BigEndian.PutUint64(batch, uint64(2*i+1<<20))
			default:
				binary.BigEndian.PutUint64(batch, uint64(2*i-1))
			}
			want = append(want, fmt.Sprintf("#%d %d-%d then %d", i, 2*i, 2*i+1, 2*i+2))
		}
		_, found := walkOver(t, Segment{Next: 2 * batches}, data, 0)
		if got := summary(found, size); got != strings.Join(want, ", ") {
			t.Errorf("seed %d: %d findings differ from the %d faults", seed, len(found), len(want))
		}
	}
}

func TestReadingAheadEndsWithItsBudget(t *testing.T) {
	ahead := newLookahead(t.Context(), bytes.NewReader(make([]byte, 100)), 100)
	ahead.log.limit = 150
	for i, want := range []error{nil, nil, nil, errBudget} {
		if _, err := ahead.log.ReadAt(make([]byte, 50), 0); !errors.Is(err, want) {
			t.Errorf("read %d: %v, want %v", i, err, want)
		}
	}
}

// A window ends after some megabytes, but has at least two batches, because it takes two to outvote a wrong one.
func TestAWindowOfLargeBatches(t *testing.T) {
	const batchBytes = windowBytes / 8
	batch := batchtest.NewBatch(0, 1000, batchtest.Record{Value: make([]byte, batchBytes)}).Encode()
	data := bytes.Repeat(batch, 20)
	ahead := newLookahead(t.Context(), bytes.NewReader(data), int64(len(data)))
	for _, c := range []struct {
		from, batches int
		complete      bool
	}{
		{0, 16, false}, // two windows, so that the next faults can use the scan too
		{8, 8, false},  // it still covers one
		{9, 11, true},  // it no longer does
		{19, 1, true},  // nothing more can be read
		{2, 16, false}, // an earlier place needs a new scan
	} {
		position := int64(c.from * len(batch))
		ahead.moveTo(position, 0)
		var w Window
		if ahead.fill(&w, position); len(w.Ahead) != c.batches || w.Complete != c.complete {
			t.Errorf("from batch %d: %d batches, complete: %v", c.from, len(w.Ahead), w.Complete)
		}
	}
	huge := lookahead{batches: make([]Batch, 1), end: 2 * windowBytes}
	if huge.hasWindows(1, 0) {
		t.Error("one batch fills a window")
	}
}

func TestAWindowOfSmallBatches(t *testing.T) {
	for batches, isComplete := range map[int]bool{WindowBatches: true, WindowBatches + 1: false} {
		data, _ := logOf(make([]int64, batches)...)
		ahead := newLookahead(t.Context(), bytes.NewReader(data), int64(len(data)))
		ahead.moveTo(0, 0)
		var w Window
		if ahead.fill(&w, 0); len(w.Ahead) != WindowBatches || w.Complete != isComplete || ahead.hasWindows(1, 0) == isComplete {
			t.Errorf("%d batches: the window has %d, complete: %v", batches, len(w.Ahead), w.Complete)
		}
	}
}
