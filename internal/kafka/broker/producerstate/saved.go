package producerstate

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// A State has a table with one entry for each producer. There may be millions, so the table and the Saved values share
// entries, and the table copies an entry before it changes it.

// Saved is the producer state at one moment, as in a producer snapshot. It stores
// only the changes since the state was last saved: a broker that recovers many
// segments writes as many snapshots, each with all producers.
type Saved struct {
	before  *Saved                     // the previous save, or nil
	changed []*statefile.ProducerEntry // the entries that were set since then; all entries if before is nil
	len     int
}

// Len returns the number of producers in it.
func (v *Saved) Len() int { return v.len }

// Save returns the content of a snapshot of the state.
func (s *State) Save() *Saved {
	// loadedTable first fills the table from s.loaded, the entries of a snapshot file that weren't needed so far.
	producers := s.loadedTable()
	if s.saved != nil && len(producers.changed) == 0 {
		return s.saved
	}
	// release returns the entries that were set since its last call. They are shared with v from now on, and never
	// change again.
	v := &Saved{before: s.saved, changed: producers.release(), len: s.Len()}
	if s.saved == nil {
		v.changed = slices.Clone(producers.entries)
	}
	s.saved = v
	return v
}

// Holds reports whether the producers are unchanged since v was saved or restored. Restore(v) then
// needn't rebuild their table.
func (s *State) Holds(v *Saved) bool { return s.saved == v && len(s.producers.changed) == 0 }

// Restore replaces the state with a saved one. offset is the snapshot's offset: v is the state after all batches
// below it. The list of open transactions isn't saved, so it is rebuilt from the entries.
func (s *State) Restore(v *Saved, offset int64) {
	if !s.Holds(v) {
		s.producers = newTable(v.len)
		s.loaded = nil
		// Go from the newest changes to the oldest, and keep the first entry of each producer.
		for part := v; part != nil; part = part.before {
			for _, e := range part.changed {
				if newer := s.producers.get(e.ProducerID); newer == nil {
					s.producers.share(e)
				}
			}
		}
		s.saved = v
	}
	s.open = newOpenTxns()
	s.end = offset
	for _, e := range s.producers.entries {
		if e.InTransaction() {
			s.open.start(e.CurrentTxnFirstOffset, e.ProducerID)
		}
	}
}
