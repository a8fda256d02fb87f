package align

import (
	"hash/maphash"

	"github.com/kafsck/kafsck/recordbatch"
)

// To compare compacted replicas, kafsck must tell a record that compaction removed from one that was lost.
// Compaction only removes a value after a later record of the same key. This file follows chosen records through a
// log, to find out whether such a later record exists.

// key is the hash of a record's key, as in the log cleaner's offset map. A collision can hide a
// loss, but can't cause a false report of one.
type key uint64

var keySeed = maphash.MakeSeed()

func keyOf(r *recordbatch.Record) key { return key(maphash.Bytes(keySeed, r.Key)) }

// write is one record of a key: its offset, and a note that the caller has attached. The caller
// attaches a note to the records that it wants to follow, and the zero value to all others.
type write[Note comparable] struct {
	offset int64
	note   Note
}

// hasNote reports whether the caller has attached a note.
func (w *write[Note]) hasNote() bool {
	var none Note
	return w.note != none
}

type pendingWrite[Note comparable] struct {
	key key
	write[Note]
}

// keyTracker is given the records of a log in order, and tracks which of the followed ones are
// still the latest committed record of their key. Compaction never removes such a value.
type keyTracker[Note comparable] struct {
	latest       map[key]write[Note]
	pending      map[int64][]pendingWrite[Note] // the open transaction of each producer id
	pendingCount int                            // the number of writes in pending
	// onReplace is called when a later write replaces a followed one, and returns the note for the
	// later write. If the followed write was aborted instead, later is the zero value.
	onReplace func(old, later write[Note]) Note
}

func newKeyTracker[Note comparable](onReplace func(old, later write[Note]) Note) *keyTracker[Note] {
	return &keyTracker[Note]{latest: map[key]write[Note]{}, pending: map[int64][]pendingWrite[Note]{}, onReplace: onReplace}
}

// size returns how many writes are in memory. While it is 0, a write without a note changes
// nothing.
func (f *keyTracker[Note]) size() int { return len(f.latest) + f.pendingCount }

// add adds a record of a batch.
func (f *keyTracker[Note]) add(b *recordbatch.Batch, k key, w write[Note]) {
	if b.IsTransactional() {
		f.pending[b.ProducerID] = append(f.pending[b.ProducerID], pendingWrite[Note]{k, w})
		f.pendingCount++
	} else {
		f.apply(k, w)
	}
}

// end ends the transaction of a producer.
func (f *keyTracker[Note]) end(producer int64, committed bool) {
	writes := f.pending[producer]
	delete(f.pending, producer)
	for _, w := range writes {
		f.pendingCount--
		if committed {
			f.apply(w.key, w.write)
		} else if w.hasNote() {
			f.onReplace(w.write, write[Note]{})
		}
	}
}

// apply records a committed write. The higher offset wins, even if its transaction ended first.
func (f *keyTracker[Note]) apply(k key, w write[Note]) {
	// A write is overtaken if one with a higher offset was committed first. Its transaction may
	// have more writes of this key, so the winner must be remembered.
	overtaken := false
	// From here on, old is the write with the lower offset, and w the winner.
	if old, known := f.latest[k]; known {
		overtaken = old.offset > w.offset
		if overtaken {
			old, w = w, old
		}
		if old.hasNote() {
			w.note = f.onReplace(old, w)
		}
	}
	// An open transaction may still commit a lower offset of this key, which must not win over w.
	mayOvertake := len(f.pending) > 0 || overtaken
	if mayOvertake || w.hasNote() {
		f.latest[k] = w
	} else {
		delete(f.latest, k)
	}
}

// commits reports whether a control batch is a commit marker. It is false for a marker whose record
// compaction has removed.
func commits(b *recordbatch.Batch, decoder *recordbatch.Decoder) bool {
	if decoder.Reset(b); !decoder.Next() {
		return false
	}
	marker, err := recordbatch.ParseControl(decoder.Record())
	return err == nil && marker.Type == recordbatch.ControlCommit
}
