package salvage

import (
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
	filled  map[key]bool   // keys whose last kept value some replica may have removed
	open    map[int64]bool // producers with kept records that await a marker
}

// key stands for the key of a record. Like the cleaner's offset map, it is a hash.
type key uint64

var keySeed = maphash.MakeSeed()

func keyOf(r *recordbatch.Record) key { return key(maphash.Bytes(keySeed, r.Key)) }

// compact returns the version of c to keep, or nil if compaction has removed all of it.
func (p *pass) compact(c *candidate) (*candidate, error) {
	kept, fills := c, false
	for _, s := range p.streams {
		t := &s.stance
		if !p.cleaned(s, c.last) || t.kind == holds && t.thinned == nil {
			continue
		}
		removed, err := p.removedByCleaner(s, c)
		if err != nil {
			return nil, err
		}
		if fills = true; removed && kept != nil && (t.thinned == nil || t.records < kept.records) {
			kept = t.thinned
		}
	}
	if kept != c && p.compaction.needs(c, kept) {
		kept = c
	}
	if kept != nil {
		p.compaction.keep(kept, fills)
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
		return k.open[c.batch.ProducerID]
	}
	return k.deletes(c) > k.deletes(thinner)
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

func (k *compaction) keep(c *candidate, fills bool) {
	if c.batch.IsControl() {
		delete(k.open, c.batch.ProducerID)
		return
	}
	if c.batch.IsTransactional() && c.records > 0 {
		k.open[c.batch.ProducerID] = true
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
