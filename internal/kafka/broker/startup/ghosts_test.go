package startup

import (
	"cmp"
	"errors"
	"io"
	"iter"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// drawnLog yields the headers of the batches in a picture, and then calls atEnd.
func drawnLog(picture string, atEnd func() error) func(int64) iter.Seq2[logcheck.Step, error] {
	return func(int64) iter.Seq2[logcheck.Step, error] {
		return func(yield func(logcheck.Step, error) bool) {
			for _, drawn := range notation.Parse(picture).Batches() {
				if !yield(stepOf(drawn), nil) {
					return
				}
			}
			if err := atEnd(); err != nil {
				yield(logcheck.Step{}, err)
			}
		}
	}
}

func stepOf(drawn notation.Batch) logcheck.Step {
	if drawn.Kind == notation.Damage {
		return logcheck.Step{Damaged: true}
	}
	b := new(recordbatch.Batch)
	recordbatch.ParseHeader(b, drawn.Build(0, batchtest.KV("k", "v")).Encode(), 0)
	return logcheck.Step{Batch: b}
}

// Producer 1 is in a transaction from offset 2, according to the snapshot.
func TestWhichOpenTransactionsAreGhosts(t *testing.T) {
	open := []statefile.ProducerEntry{{ProducerID: 1, CurrentTxnFirstOffset: 2}}
	batchSize := int64(len(batchtest.NewBatch(0, 0, batchtest.KV("k", "v")).Encode()))
	for _, c := range []struct {
		name, log string
		search    ghostSearch
		want      bool
	}{
		{"it is really open", "B' B' A B' B'", ghostSearch{snapshotOffset: 5}, false},
		{"the cleaner has removed it", "B' B' . B' B'", ghostSearch{snapshotOffset: 5}, true},
		{"a later batch of it is left", "B' B' . B' A", ghostSearch{snapshotOffset: 5}, false},
		{"only a later empty batch is left", "B' B' . (A) B'", ghostSearch{snapshotOffset: 5}, true},
		{"its first batch is empty, which opens it in any replay", "B' B' (A) (+) B'", ghostSearch{snapshotOffset: 5}, false},
		{"the snapshot is older than its name", "B' B' A B' +", ghostSearch{snapshotOffset: 5}, true},
		{"a marker is followed by an emptied one", "B' B' A + (+)", ghostSearch{snapshotOffset: 5}, true},
		{"the marker is of an earlier transaction", "B' + A B' B'", ghostSearch{snapshotOffset: 5}, false},
		{"the batch is of an earlier transaction", "A (+) . B' B'", ghostSearch{snapshotOffset: 5}, true},
		{"the batch is of a later transaction", "B' B' . B' . A", ghostSearch{snapshotOffset: 5}, true},
		{"the batch isn't transactional", "B' B' * B' B'", ghostSearch{snapshotOffset: 5}, true},
		{"damage may hide its batches", "B' B' ? B' B'", ghostSearch{snapshotOffset: 5}, false},
		{"it began before the log", ". . .", ghostSearch{snapshotOffset: 5, bases: []int64{3}}, false},
		{"it began with the log", ". . . B' B'", ghostSearch{snapshotOffset: 5, bases: []int64{2}}, true},
		{"it may have begun in a lost segment", "B' B' . B' B'", ghostSearch{snapshotOffset: 5, bases: []int64{0, 3}}, false},
		{"it may have begun in an emptied log", "B' B' . B' B'", ghostSearch{snapshotOffset: 5, bases: []int64{0, 2, 3}}, false},
		{"the cleaner has stopped at that gap", "(B)' B' . B' B'", ghostSearch{snapshotOffset: 5, bases: []int64{0, 3}, cleanedTo: 2}, false},
		{"the cleaner has passed that gap", "B' B' . B' B'", ghostSearch{snapshotOffset: 5, bases: []int64{0, 3}, cleanedTo: 3}, true},
		{"a batch after that gap is compacted", "B' B' . B' (B)'", ghostSearch{snapshotOffset: 5, bases: []int64{0, 3}}, true},
		{"the segment after that gap lacks a batch", "B' B' . B' . B'", ghostSearch{snapshotOffset: 6, bases: []int64{0, 3}}, true},
		{"its marker follows that gap", "B' B' . B' +", ghostSearch{snapshotOffset: 5, bases: []int64{0, 3}}, true},
		{"another batch has its offset", "B' B' B' . B'", ghostSearch{snapshotOffset: 5, bases: []int64{0, 4}}, true},
		{"the broker replays its beginning", "", ghostSearch{snapshotOffset: 2}, false},
		{"the limit comes before its next batch", "B' B' . B'", ghostSearch{snapshotOffset: 5, maxBytes: 3 * batchSize}, false},
		{"the limit comes after its marker", "B' B' A +", ghostSearch{snapshotOffset: 5, maxBytes: 4 * batchSize}, true},
	} {
		c.search.open = open
		if c.search.bases == nil {
			c.search.bases = []int64{0}
		}
		c.search.maxBytes = cmp.Or(c.search.maxBytes, math.MaxInt64)
		atEnd := func() error {
			t.Errorf("%s: the search reads more than is drawn", c.name)
			return nil
		}
		if ghosts, _, err := c.search.find(drawnLog(c.log, atEnd)); err != nil || (len(ghosts) == 1) != c.want {
			t.Errorf("%s: %v, %v", c.name, ghosts, err)
		} else if c.want && ghosts[0].WrongSnapshot != slices.Contains(strings.Fields(c.log), "+") {
			t.Errorf("%s: %+v", c.name, ghosts[0])
		}
	}
	unreadable := drawnLog("B' B'", func() error { return io.ErrUnexpectedEOF })
	if _, _, err := (ghostSearch{open: open, bases: []int64{0}, snapshotOffset: 5, maxBytes: math.MaxInt64}).find(unreadable); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a read error gives %v", err)
	}
}

func TestWhenTheLimitMayHideAGhost(t *testing.T) {
	batchSize := int64(len(batchtest.NewBatch(0, 0, batchtest.KV("k", "v")).Encode()))
	for _, c := range []struct {
		log     string
		batches int64
		want    bool
	}{
		{"A B' B'", 2, true},
		{"A B' B'", 3, false},
		{"A + B'", 2, false},
	} {
		search := ghostSearch{open: []statefile.ProducerEntry{{ProducerID: 1}}, bases: []int64{0}, snapshotOffset: 3, maxBytes: c.batches * batchSize}
		if _, got, err := search.find(drawnLog(c.log, func() error { return nil })); got != c.want || err != nil {
			t.Errorf("%+v: got %t, %v", c, got, err)
		}
	}
}
