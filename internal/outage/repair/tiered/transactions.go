package tiered

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// Earlier returns the state of the producers for a log that begins at an offset, as far as a copy has it.
func (r Remote) Earlier(offset int64) salvage.Earlier {
	if !r.Tiered() || offset <= r.p.Verdict.LogStart {
		return salvage.Earlier{}
	}
	var copies []*logdir.Partition
	for _, c := range r.p.Replicas {
		if files := cmp.Or(c.Listing, c.FetchedFiles); files != nil && c.DivergesAt >= offset {
			copies = append(copies, files)
		}
	}
	return salvage.EarlierAt(offset, copies)
}

// MayMissMarkers reports whether the offsets after the remote ones are lost, and no file shows which transactions were
// open there. A broker serves their records as committed, whatever their lost markers said.
func (r Remote) MayMissMarkers() bool {
	if !r.Tiered() || r.Begin <= r.p.Verdict.LogStart {
		return false
	}
	continues := func(c *survey.Replica) bool {
		return c.PresentOffsets().Touches(offsets.Span{First: r.Begin, Last: r.Begin})
	}
	return !slices.ContainsFunc(r.p.Replicas, continues) && !r.Earlier(r.Begin).Known()
}
