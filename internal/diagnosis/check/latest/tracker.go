package latest

import (
	"errors"
	"hash/maphash"
	"iter"
	"maps"

	"github.com/kafsck/kafsck/recordbatch"
)

// MostKeys is how many keys a caller should keep in memory at a time.
const MostKeys = 4 << 20

// ErrTooManyKeys means that there are more.
var ErrTooManyKeys = errors.New("too many keys")

// Key is the hash of a record's key, as in the log cleaner's offset map. A collision can hide a
// loss, but can't cause a false report of one.
type Key uint64

var keySeed = maphash.MakeSeed()

// KeyOf hashes the key of a record.
func KeyOf(r *recordbatch.Record) Key { return Key(maphash.Bytes(keySeed, r.Key)) }

// Write is one record of a key: its offset, and a note that the caller has attached. The caller
// attaches a note to the records that it wants to follow, and the zero value to all others.
type Write[Note comparable] struct {
	Offset int64
	Note   Note
}

// HasNote reports whether the caller has attached a note.
func (w *Write[Note]) HasNote() bool {
	var none Note
	return w.Note != none
}

type pendingWrite[Note comparable] struct {
	key Key
	Write[Note]
}

// Tracker is given the records of a log in order, and tracks which of the followed ones are
// still the latest committed record of their key. Compaction never removes such a value.
type Tracker[Note comparable] struct {
	latest       map[Key]Write[Note]
	pending      map[int64][]pendingWrite[Note] // the open transaction of each producer id
	pendingCount int                            // the number of writes in pending
	onReplace    func(old, later Write[Note]) Note
}

// NewTracker returns an empty tracker. It calls onReplace when a later write replaces a followed one, to get the note for the
// later write. If the followed write was aborted instead, later is the zero value.
func NewTracker[Note comparable](onReplace func(old, later Write[Note]) Note) *Tracker[Note] {
	return &Tracker[Note]{latest: map[Key]Write[Note]{}, pending: map[int64][]pendingWrite[Note]{}, onReplace: onReplace}
}

// Size returns how many writes are in memory. While it is 0, a write without a note changes
// nothing.
func (f *Tracker[Note]) Size() int { return len(f.latest) + f.pendingCount }

// Latest yields the latest committed write of each key that is in memory. Not all of them have a note.
func (f *Tracker[Note]) Latest() iter.Seq2[Key, Write[Note]] { return maps.All(f.latest) }

// Producers yields the producers that have an open transaction.
func (f *Tracker[Note]) Producers() iter.Seq[int64] { return maps.Keys(f.pending) }

// Pending yields the writes of a producer's open transaction, whose notes the caller may change.
func (f *Tracker[Note]) Pending(producer int64) iter.Seq[*Write[Note]] {
	return func(yield func(*Write[Note]) bool) {
		writes := f.pending[producer]
		for i := range writes {
			if !yield(&writes[i].Write) {
				return
			}
		}
	}
}

// Add adds a record of a batch.
func (f *Tracker[Note]) Add(b *recordbatch.Batch, k Key, w Write[Note]) {
	if b.IsTransactional() {
		f.pending[b.ProducerID] = append(f.pending[b.ProducerID], pendingWrite[Note]{k, w})
		f.pendingCount++
	} else {
		f.apply(k, w)
	}
}

// End ends the transaction of a producer.
func (f *Tracker[Note]) End(producer int64, committed bool) {
	writes := f.pending[producer]
	delete(f.pending, producer)
	for _, w := range writes {
		f.pendingCount--
		if committed {
			f.apply(w.key, w.Write)
		} else if w.HasNote() {
			f.onReplace(w.Write, Write[Note]{})
		}
	}
}

// apply records a committed write. The higher offset wins, even if its transaction ended first.
func (f *Tracker[Note]) apply(k Key, w Write[Note]) {
	// A write is overtaken if one with a higher offset was committed first. Its transaction may
	// have more writes of this key, so the winner must be remembered.
	overtaken := false
	// From here on, old is the write with the lower offset, and w the winner.
	if old, known := f.latest[k]; known {
		overtaken = old.Offset > w.Offset
		if overtaken {
			old, w = w, old
		}
		if old.HasNote() {
			w.Note = f.onReplace(old, w)
		}
	}
	// An open transaction may still commit a lower offset of this key, which must not win over w.
	mayOvertake := len(f.pending) > 0 || overtaken
	if mayOvertake || w.HasNote() {
		f.latest[k] = w
	} else {
		delete(f.latest, k)
	}
}

// Commits reports whether a control batch is a commit marker. It is false for a marker whose record
// compaction has removed.
func Commits(b *recordbatch.Batch, decoder *recordbatch.Decoder) bool {
	if decoder.Reset(b); !decoder.Next() {
		return false
	}
	marker, err := recordbatch.ParseControl(decoder.Record())
	return err == nil && marker.Type == recordbatch.ControlCommit
}
