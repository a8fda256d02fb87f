package producerstate

import "github.com/kafsck/kafsck/internal/disk/statefile"

// table holds the state of each producer of a partition. There may be millions, so it is copy-on-write: an entry
// is shared with the producer snapshots that were loaded or saved, and set replaces it with a private one before
// the first change. A slot is an index in entries and own.
type table struct {
	slots   map[int64]int32 // each producer id's index in entries
	entries []*statefile.ProducerEntry
	own     []bool  // whether the entry is private, and so may be changed
	changed []int32 // the slots of those entries
	// recent caches the slots of recently used producers, which saves most lookups in the map.
	recent [16]int32
}

func newTable(producers int) table {
	return table{
		slots:   make(map[int64]int32, producers),
		entries: make([]*statefile.ProducerEntry, 0, producers),
		own:     make([]bool, 0, producers),
	}
}

// tableOf returns the producers of a snapshot as a broker has them after Kafka's loadProducerEntry: the fields
// for the last batch and the open transaction are reset if the producer has none. If an id is there twice, the
// later entry counts.
func tableOf(entries []statefile.ProducerEntry) table {
	t := newTable(len(entries))
	for i := range entries {
		e := entries[i]
		if !e.HasBatch() {
			e.FirstSequence = noSequence
			e.LastSequence = noSequence
			e.LastOffset = -1
			e.OffsetDelta = 0
		}
		if !e.InTransaction() {
			e.CurrentTxnFirstOffset = -1
		}
		// Only an entry that was changed above needs a copy.
		if e == entries[i] {
			t.share(&entries[i])
		} else {
			t.share(new(e))
		}
	}
	return t
}

// get returns nil for an unknown producer. The caller must not change the entry.
func (t *table) get(id int64) *statefile.ProducerEntry {
	if slot, ok := t.find(id); ok {
		return t.entries[slot]
	}
	return nil
}

func (t *table) find(id int64) (slot int32, ok bool) {
	recent := &t.recent[uint64(id)%uint64(len(t.recent))]
	if int(*recent) < len(t.entries) && t.entries[*recent].ProducerID == id {
		return *recent, true
	}
	*recent, ok = t.slots[id]
	return *recent, ok
}

// slot returns the slot of a producer. For a new one it adds a slot, which the caller must fill.
func (t *table) slot(id int64) int32 {
	slot, ok := t.find(id)
	if !ok {
		slot = int32(len(t.entries))
		t.slots[id] = slot
		t.entries = append(t.entries, nil)
		t.own = append(t.own, false)
	}
	return slot
}

// share fills a new table with an entry that will never be changed.
func (t *table) share(e *statefile.ProducerEntry) {
	slot := t.slot(e.ProducerID)
	t.entries[slot] = e
}

func (t *table) set(e statefile.ProducerEntry) {
	slot := t.slot(e.ProducerID)
	if !t.own[slot] {
		t.entries[slot] = new(statefile.ProducerEntry)
		t.own[slot] = true
		t.changed = append(t.changed, slot)
	}
	*t.entries[slot] = e
}

// release returns the entries that were set since the last call, for a snapshot that is being saved. They are
// shared with that snapshot from now on, so the next set allocates a new entry.
func (t *table) release() []*statefile.ProducerEntry {
	entries := make([]*statefile.ProducerEntry, len(t.changed))
	for i, slot := range t.changed {
		entries[i] = t.entries[slot]
		t.own[slot] = false
	}
	t.changed = nil
	return entries
}
