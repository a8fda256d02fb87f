package lookup

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// settle enters what a lookup has read into the account of the run. named means that the
// user named one log.
func (p *Partition) settle(r *Result, named bool) {
	sheet := store.Sheet{}
	for i := range r.Walks {
		segment := r.Walks[i].Segment
		sheet[segment.Log.Path] = store.Whole
		if r.Truthful != nil && segment.Index != nil {
			sheet[segment.Index.Path] = store.IndexReading(segment.Index, segment.Log, about(segment.Log, r))
		}
	}
	if named {
		p.store.Account().Settle(nil, sheet, store.NotNeeded)
		return
	}
	for i := range p.listing.Segments {
		segment := &p.listing.Segments[i]
		if segment.Log != nil || !p.mayHaveHeld(segment, r) {
			continue
		}
		for _, e := range segment.Indexes() {
			sheet[e.Path] = store.OrphanReading(p.listing, segment)
		}
	}
	p.store.Settle(p.listing, sheet, store.NotNeeded)
}

// mayHaveHeld reports whether the answer may have been in a segment whose log is absent.
func (p *Partition) mayHaveHeld(absent *logdir.Segment, r *Result) bool {
	switch r.Target.Special {
	case MaxTimestamp:
		return true
	case Latest:
		return p.listing.Next(absent.BaseOffset) < 0
	}
	if r.Found != nil && r.Found.BatchBaseOffset < absent.BaseOffset {
		return false
	}
	if r.Target.ByTime {
		return true
	}
	next := p.listing.Next(absent.BaseOffset)
	return absent.BaseOffset <= r.Target.Offset && (next < 0 || r.Target.Offset < next)
}

// about returns the findings of a lookup about one file.
func about(file *logdir.Entry, r *Result) []finding.Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f finding.Finding) bool { return f.File != file.Path })
}
