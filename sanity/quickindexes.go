package sanity

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/indexcheck"
	"github.com/kafsck/kafsck/internal/logdir"
)

// quickIndexes reports what is wrong with the indexes, as far as their sizes and their
// first and last entries show. It reads the log of a segment only if one of these looks
// wrong, and then reports its damage too.
func (p *partitionCheck) quickIndexes() {
	uncounted := newIndexCheck(p.ctx, p.c.store, p.p, Options{})
	for _, segment := range p.p.Segments {
		if segment.Log == nil || uncounted.screen(&segment) {
			continue
		}
		x, err := CheckSegment(p.ctx, p.c.store, p.p, &segment, p.inner)
		if err != nil {
			return // interrupted
		}
		for _, f := range append(x.Faults(), x.Damage...) {
			p.addOnce(f)
		}
	}
}

// screen reports whether the indexes of a segment pass indexcheck.Screen. Files
// that can't be opened are left to the checks that need them.
func (p *partitionCheck) screen(segment *logdir.Segment) bool {
	base := segment.BaseOffset
	s := indexcheck.Screen{Next: p.p.Next(base), Growing: p.growing()}
	if f := p.openEntry(segment.Index); f != nil {
		defer f.close()
		s.Offsets = indexfile.NewOffsetReader(f, f.size, base)
	}
	if f := p.openEntry(segment.TimeIndex); f != nil {
		defer f.close()
		s.Times = indexfile.NewTimeReader(f, f.size, base)
	}
	if f := p.openEntry(segment.TxnIndex); f != nil {
		defer f.close()
		s.Txns = indexfile.NewTxnReader(f, f.size, base)
	}
	log := p.openEntry(segment.Log)
	if log == nil {
		return true
	}
	defer log.close()
	s.Log, s.LogSize = log, log.size
	return s.Passes()
}
