package salvage

import (
	"cmp"
	"hash/maphash"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/recordbatch"
)

// compaction keeps a merge from undoing the work of the cleaner. Each broker cleans its
// own replica, so one may still have what another has removed. That is left out.
//
// Where the cleaner replica is damaged, older records fill in. The tombstones and markers
// that end these must then stay too, or deleted keys and aborted records come back.
type compaction struct {
	decoder recordbatch.Decoder
	filled  map[key]bool // keys whose last kept value some replica may have removed
	// open are the producers with kept records that await a marker, each with the stream
	// from which some of them filled in, or nil.
	open map[int64]*stream
}

// key stands for the key of a record. Like the cleaner's offset map, it is a hash.
type key uint64

var keySeed = maphash.MakeSeed()

func keyOf(r *recordbatch.Record) key { return key(maphash.Bytes(keySeed, r.Key)) }

// compact returns the version of c to keep, or nil if compaction has removed all of it.
func (p *pass) compact(c *candidate) (*candidate, error) {
	kept := c
	for _, s := range p.streams {
		t := &s.stance
		removed, err := p.removedByCleaner(s, c)
		if err != nil {
			return nil, err
		}
		if removed && kept != nil && (t.thinned == nil || t.records < kept.records) {
			kept = t.thinned
		}
	}
	if kept != c && p.compaction.needs(c, kept) {
		kept = c
	}
	if kept != nil {
		p.compaction.keep(kept, p.fills(c, kept))
	}
	return kept, nil
}

// cleaned reports whether the cleaner may have worked on a replica at an offset. A
// follower also gets the gaps of its leader, beyond its own checkpoint.
func (p *pass) cleaned(s *stream, offset int64) bool {
	return p.job.Policy == evidence.PolicyCompact && (offset < s.cleanedTo || offset < s.gapsBelow)
}

// needs reports whether c ends something that was kept, while its thinner version, which
// may be nil, does not.
func (k *compaction) needs(c, thinner *candidate) bool {
	if c.batch.IsControl() {
		_, open := k.open[c.batch.ProducerID]
		return open
	}
	return k.deletes(c) > k.deletes(thinner)
}

// missesMarker reports whether the offsets before the merged batch may have ended a
// transaction that filled in: the cleaned replicas no longer need its marker.
func (k *compaction) missesMarker() bool {
	for _, from := range k.open {
		if from != nil && from.blind() {
			return true
		}
	}
	return false
}

// deletes counts the tombstones of c for keys that filled in.
func (k *compaction) deletes(c *candidate) (n int) {
	if c == nil || len(k.filled) == 0 {
		return 0
	}
	for k.decoder.Reset(&c.batch); k.decoder.Next(); {
		if r := k.decoder.Record(); !r.HasValue && k.filled[keyOf(r)] {
			n++
		}
	}
	return n
}

// keep notes a batch of the result. fills means that a cleaned replica may have removed records of it.
func (k *compaction) keep(c *candidate, fills bool) {
	if c.batch.IsControl() {
		delete(k.open, c.batch.ProducerID)
		return
	}
	if c.batch.IsTransactional() && c.records > 0 {
		from := k.open[c.batch.ProducerID]
		if fills {
			from = c.stream
		}
		k.open[c.batch.ProducerID] = from
	}
	if !fills {
		return
	}
	for k.decoder.Reset(&c.batch); k.decoder.Next(); {
		if r := k.decoder.Record(); r.HasKey && r.HasValue {
			k.filled[keyOf(r)] = true
		}
	}
}

// fills reports whether a cleaned replica is without a record of kept, a version of c.
func (p *pass) fills(c, kept *candidate) bool {
	for _, s := range p.streams {
		if own := cmp.Or(s.stance.thinned, c); p.cleaned(s, c.last) && (s.stance.kind != holds || own != kept && !p.compaction.contains(own, kept)) {
			return true
		}
	}
	return false
}

// contains reports whether one version of a batch has all records of another.
func (k *compaction) contains(whole, part *candidate) bool {
	var offsets []int64
	for k.decoder.Reset(&part.batch); k.decoder.Next(); {
		offsets = append(offsets, k.decoder.Record().Offset)
	}
	for k.decoder.Reset(&whole.batch); len(offsets) > 0 && k.decoder.Next(); {
		if k.decoder.Record().Offset == offsets[0] {
			offsets = offsets[1:]
		}
	}
	return len(offsets) == 0
}
