package isolation

import (
	"math"

	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// Snapshot has the transactions that a producer snapshot lists as open at its offset. The zero
// value means that there is no snapshot.
type Snapshot struct {
	offset   int64
	earliest int64           // of the open transactions
	open     map[int64]int64 // the first offsets, by producer
}

// NewSnapshot returns the snapshot at an offset with the entries of its producers.
func NewSnapshot(offset int64, producers []statefile.ProducerEntry) Snapshot {
	s := Snapshot{offset: offset, earliest: math.MaxInt64, open: map[int64]int64{}}
	for _, e := range producers {
		if e.InTransaction() {
			s.open[e.ProducerID] = e.CurrentTxnFirstOffset
			s.earliest = min(s.earliest, e.CurrentTxnFirstOffset)
		}
	}
	return s
}

// Opens reports whether a transactional batch of data opens a transaction, if its producer
// has none. An empty one does so only for a broker that has fetched or replays it.
func (s Snapshot) Opens(b *recordbatch.Batch) bool {
	if b.Count != 0 {
		return true
	}
	first, open := s.open[b.ProducerID]
	fetched := open && first == b.BaseOffset()
	replayed := s.open != nil && b.BaseOffset() >= s.offset
	return fetched || replayed
}

// holdsBack reports whether a transaction is open from an offset on, or earlier.
func (s Snapshot) holdsBack(offset int64) bool { return len(s.open) > 0 && s.earliest <= offset }
