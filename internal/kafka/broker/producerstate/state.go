package producerstate

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// State is what is known about the producers of a partition after all batches
// below an end offset. It models a broker's ProducerStateManager, whose methods are
// named in parentheses below. It must not be used by several goroutines at a time.
type State struct {
	version kafkaversion.Version // the Kafka release whose behaviour is modelled
	// Partition is the topic and partition ("t-0") used in Kafka's messages.
	Partition string
	// IgnoresEmptied keeps a batch without records from opening a transaction. The log cleaner
	// empties only batches of transactions that have ended, and may have removed their markers.
	// If it is false, the state behaves like a broker, which opens a transaction at such a batch
	// and then waits for the marker forever.
	IgnoresEmptied bool

	producers table                     // one entry for each producer; access it through loadedTable
	loaded    []statefile.ProducerEntry // the entries given to Load, until loadedTable moves them to producers
	saved     *Saved                    // the last state saved or restored, or nil; Save stores only later changes
	open      openTxns                  // the first offsets of the transactions that have no marker yet
	end       int64                     // see EndOffset
	decoder   recordbatch.Decoder
}

func emptyTable() table {
	return newTable(0)
}

// New returns the state without producers at an offset.
func New(version kafkaversion.Version, offset int64) *State {
	return &State{
		version:   version,
		producers: emptyTable(),
		open:      newOpenTxns(),
		end:       offset,
	}
}

// Load replaces the state with the content of a producer snapshot, which
// includes all batches below offset (ProducerStateManager.loadFromSnapshot).
// The caller must have checked that the snapshot is valid: a broker deletes an
// invalid one and uses the next older one. Unlike in a broker, producers that
// were idle for too long don't expire. The open transactions are the same either
// way, because a broker never expires a producer in a transaction. The state keeps
// the slice entries, so the caller must not change it afterwards.
func (s *State) Load(entries []statefile.ProducerEntry, offset int64) {
	s.Reset(offset)
	s.loaded = entries
	for i := range entries {
		if e := &entries[i]; e.InTransaction() {
			s.open.start(e.CurrentTxnFirstOffset, e.ProducerID)
		}
	}
}

// loadedTable returns the producers. The entries of a loaded snapshot are only added to the table
// here, because most callers never look at them: after a clean shutdown, no batch follows the snapshot.
func (s *State) loadedTable() *table {
	if s.loaded != nil {
		s.producers = tableOf(s.loaded)
		s.loaded = nil
	}
	return &s.producers
}

// Reset drops all producers and moves to an offset.
func (s *State) Reset(offset int64) {
	s.producers = emptyTable()
	s.loaded = nil
	s.saved = nil
	s.open = newOpenTxns()
	s.end = offset
}

// EndOffset returns the offset after the last batch that was applied
// (ProducerStateManager.mapEndOffset).
func (s *State) EndOffset() int64 { return s.end }

// SetEndOffset moves the end without a batch, as a broker does after replaying
// up to the log end offset.
func (s *State) SetEndOffset(offset int64) { s.end = offset }

// Len returns the number of known producers.
func (s *State) Len() int { return len(s.loadedTable().entries) }

// Producer returns what is known about one producer before the next batch.
func (s *State) Producer(id int64) (statefile.ProducerEntry, bool) {
	if e := s.loadedTable().get(id); e != nil {
		return *e, true
	}
	return statefile.ProducerEntry{}, false
}

// HighestProducer returns the highest known producer id, −1 if there is none.
func (s *State) HighestProducer() int64 {
	highest := int64(-1)
	for _, e := range s.loadedTable().entries {
		highest = max(highest, e.ProducerID)
	}
	return highest
}

// Snapshot returns the state as entries of a producer snapshot, by producer id.
// A broker writes the same entries in the order of a hash map: compare entries,
// not bytes.
func (s *State) Snapshot() []statefile.ProducerEntry {
	return slices.AppendSeq(make([]statefile.ProducerEntry, 0, s.Len()), s.All())
}

// File returns the state as the content of a producer snapshot.
func (s *State) File() []byte { return statefile.AppendProducers(nil, s.Len(), s.All()) }

// All yields the entries of Snapshot without a copy of all of them.
func (s *State) All() iter.Seq[statefile.ProducerEntry] {
	return func(yield func(statefile.ProducerEntry) bool) {
		entries := slices.Clone(s.loadedTable().entries)
		slices.SortFunc(entries, func(a, b *statefile.ProducerEntry) int { return cmp.Compare(a.ProducerID, b.ProducerID) })
		for _, e := range entries {
			if !yield(*e) {
				return
			}
		}
	}
}

// FirstUndecidedOffset returns the first offset of the oldest open transaction.
// That is the last stable offset if all markers are replicated
// (ProducerStateManager.firstUndecidedOffset).
func (s *State) FirstUndecidedOffset() (offset int64, ok bool) {
	first, _, ok := s.open.first()
	return first, ok
}

// OpenTransactions returns the producers that are in a transaction, the oldest transaction first.
func (s *State) OpenTransactions() (open []statefile.ProducerEntry) {
	if _, some := s.FirstUndecidedOffset(); !some {
		return nil
	}
	// A loaded snapshot and the table are never in use together; see loadedTable.
	for _, e := range s.loaded {
		if e.InTransaction() {
			open = append(open, e)
		}
	}
	for _, e := range s.producers.entries {
		if e.InTransaction() {
			open = append(open, *e)
		}
	}
	slices.SortFunc(open, func(a, b statefile.ProducerEntry) int {
		return cmp.Or(cmp.Compare(a.CurrentTxnFirstOffset, b.CurrentTxnFirstOffset), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return open
}

// CompletedTxn is a transaction that a marker ended.
type CompletedTxn struct {
	ProducerID       int64
	FirstOffset      int64 // of its first batch, which may be in an earlier segment
	LastOffset       int64 // of the marker
	LastStableOffset int64 // after this transaction is complete
	Aborted          bool
}

// IndexEntry returns what a broker appends to the transaction index for an
// aborted transaction (AbortedTxn).
func (c CompletedTxn) IndexEntry() indexfile.TxnEntry {
	return indexfile.TxnEntry{
		Version: indexfile.TxnVersion, ProducerID: c.ProducerID, FirstOffset: c.FirstOffset,
		LastOffset: c.LastOffset, LastStableOffset: c.LastStableOffset,
	}
}

// String returns the transaction as in Kafka's messages.
func (c CompletedTxn) String() string {
	return fmt.Sprintf("CompletedTxn(producerId=%d, firstOffset=%d, lastOffset=%d, isAborted=%v)",
		c.ProducerID, c.FirstOffset, c.LastOffset, c.Aborted)
}

// ForgetIdle drops all producers and moves to offset, if there are many and none is in a transaction.
// It bounds the memory of callers that are only interested in transactions.
func (s *State) ForgetIdle(offset int64) {
	const mostIdle = 4096
	if _, open := s.FirstUndecidedOffset(); !open && s.Len() > mostIdle {
		s.Reset(offset)
	}
}
