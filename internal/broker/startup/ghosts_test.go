package startup

import (
	"cmp"
	"errors"
	"io"
	"iter"
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// drawnLog yields one batch for each character. Producer 1 has written d (transactional data),
// e (such a batch, emptied), m (a marker), n (an emptied marker) and p (plain data). o is of another
// producer, and a dot is a compacted offset. x is damage, ! a read error, and # must not be read.
func drawnLog(t *testing.T, picture string) func(int64) iter.Seq2[*recordbatch.Batch, error] {
	return func(int64) iter.Seq2[*recordbatch.Batch, error] {
		return func(yield func(*recordbatch.Batch, error) bool) {
			for i, c := range picture {
				drawn := batchtest.NewBatch(int64(i), 0, batchtest.KV("k", "v")).WithProducer(1, 0, 0)
				if strings.ContainsRune("en", c) {
					drawn.Records = nil
				}
				if strings.ContainsRune("mn", c) {
					drawn = drawn.WithAttributes(batchtest.AttrControl)
				}
				if c != 'p' {
					drawn = drawn.WithAttributes(batchtest.AttrTransactional)
				}
				b := new(recordbatch.Batch)
				recordbatch.ParseHeader(b, drawn.Encode(), 0)
				var err error
				switch c {
				case '.':
					continue
				case 'o':
					b.ProducerID = 2
				case 'x':
					b, err = nil, &recordbatch.CorruptError{}
				case '!':
					b, err = nil, io.ErrUnexpectedEOF
				case '#':
					t.Errorf("%s: offset %d was read", picture, i)
				}
				if !yield(b, err) {
					return
				}
			}
		}
	}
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
		{"it is really open", "oodoo#", ghostSearch{snapshotOffset: 5}, false},
		{"the cleaner has removed it", "oo.oo#", ghostSearch{snapshotOffset: 5}, true},
		{"a later batch of it is left", "oo.od#", ghostSearch{snapshotOffset: 5}, false},
		{"only a later empty batch is left", "oo.eo#", ghostSearch{snapshotOffset: 5}, true},
		{"its first batch is empty, which opens it in any replay", "ooeno#", ghostSearch{snapshotOffset: 5}, false},
		{"the snapshot is older than its name", "oodom#", ghostSearch{snapshotOffset: 5}, true},
		{"a marker is followed by an emptied one", "oodmn#", ghostSearch{snapshotOffset: 5}, true},
		{"the marker is of an earlier transaction", "omdoo#", ghostSearch{snapshotOffset: 5}, false},
		{"the batch is of an earlier transaction", "dn.oo#", ghostSearch{snapshotOffset: 5}, true},
		{"the batch is of a later transaction", "oo.o.d#", ghostSearch{snapshotOffset: 5}, true},
		{"the batch isn't transactional", "oopoo#", ghostSearch{snapshotOffset: 5}, true},
		{"damage may hide its batches", "ooxoo", ghostSearch{snapshotOffset: 5}, false},
		{"it began before the log", "...##", ghostSearch{snapshotOffset: 5, logBegin: 3}, false},
		{"it began with the log", "...oo", ghostSearch{snapshotOffset: 5, logBegin: 2}, true},
		{"the broker replays its beginning", "#####", ghostSearch{snapshotOffset: 2}, false},
		{"the limit comes before its next batch", "oo.o#", ghostSearch{snapshotOffset: 5, maxBytes: 3 * batchSize}, false},
		{"the limit comes after its marker", "oodm#", ghostSearch{snapshotOffset: 5, maxBytes: 4 * batchSize}, true},
	} {
		c.search.open = open
		c.search.maxBytes = cmp.Or(c.search.maxBytes, math.MaxInt64)
		if ghosts, err := c.search.find(drawnLog(t, c.log)); err != nil || (len(ghosts) == 1) != c.want {
			t.Errorf("%s: %v, %v", c.name, ghosts, err)
		} else if c.want && ghosts[0].WrongSnapshot != strings.Contains(c.log, "m") {
			t.Errorf("%s: %+v", c.name, ghosts[0])
		}
	}
	if _, err := (ghostSearch{open: open, snapshotOffset: 5, maxBytes: math.MaxInt64}).find(drawnLog(t, "oo!oo")); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a read error gives %v", err)
	}
}
