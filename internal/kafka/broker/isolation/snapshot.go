package isolation

import (
	"math"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// Snapshot has the transactions that a producer snapshot lists as open at its offset. The zero
// value means that there is no snapshot.
type Snapshot struct {
	offset   int64
	earliest int64           // the lowest first offset of the open transactions
	open     map[int64]int64 // each open transaction's first offset, by producer id; nil without a snapshot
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

// SurvivesStart reports whether a broker with this log start offset loads the snapshot. It deletes the snapshots up to
// that offset (ProducerStateManager.truncateAndReload).
func (s Snapshot) SurvivesStart(logStart int64) bool { return s.offset > logStart }

// Opens reports whether the transactional data batch b begins a transaction, given that its
// producer has no open transaction.
//
// A batch with records always does. A batch that compaction has emptied is normally the remnant of
// a finished transaction. However, a broker that processes the empty batch treats it as a new
// transaction. That has happened if the snapshot lists a transaction that begins at b, as on a
// follower that fetched b. It also happens at startup if b comes after the snapshot.
func (s Snapshot) Opens(b *recordbatch.Batch) bool {
	if b.Count != 0 {
		return true
	}
	first, open := s.open[b.ProducerID]
	fetched := open && first == b.BaseOffset()
	replayed := s.open != nil && b.BaseOffset() >= s.offset
	return fetched || replayed
}

// holdsBack reports whether the snapshot has an open transaction that begins at or before offset.
func (s Snapshot) holdsBack(offset int64) bool { return len(s.open) > 0 && s.earliest <= offset }
