package sanity

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
)

// pendingGaps are held back until reportGaps, because the rest of the log may show that it is compacted.
type pendingGaps []pendingGap

type pendingGap struct {
	combiner *combiner // belongs to one file, and merges its faults with the same code into one finding
	finding  finding.Finding
}

// add adds a gap. The gaps of one file that have the same code become one finding.
func (gaps *pendingGaps) add(fileCombiner *combiner, f finding.Finding) {
	all := *gaps
	// The gaps of this file are at the end of the list.
	for i := len(all) - 1; i >= 0 && all[i].combiner == fileCombiner; i-- {
		if g := &all[i].finding; g.Code == f.Code {
			g.Extend(&f)
			return
		}
	}
	*gaps = append(all, pendingGap{fileCombiner, f})
}

// remove removes a gap whose offsets were found elsewhere in the file.
func (gaps *pendingGaps) remove(fileCombiner *combiner, first, last int64) {
	all := *gaps
	for i := len(all) - 1; i >= 0 && all[i].combiner == fileCombiner; i-- {
		g := &all[i].finding
		isSingleGap := g.Code == finding.OffsetGap && g.Count() == 1
		if isSingleGap && g.Offset >= first && g.LastOffset <= last {
			*gaps = slices.Delete(all, i, i+1)
			return
		}
	}
}

// reportGaps reports the gaps that this replica's cleaner doesn't explain.
func (p *partitionCheck) reportGaps() {
	gaps := p.gaps
	if p.distrust.partition.any(compacted) {
		gaps = p.uncleanedGaps
	}
	for _, g := range gaps {
		switch {
		case p.sawLegacy && g.finding.Code != finding.OffsetGap:
			continue // v0 and v1 messages have no sequence numbers, so they may explain a jump
		case p.sawLegacy:
			// These formats have no placeholder, so the gap may be a loss that was accepted. It stays a note.
		case g.finding.Code == finding.OffsetGap && p.listing.ParsedName.IsMetadata():
			g.finding.Recode(finding.MetadataGap)
		case p.rulesOutGaps():
			// A gap is normally just a note, because the topic may once have been compacted. Here the user has ruled
			// that out.
			g.finding.Severity = finding.Warning
		}
		g.combiner.once(g.finding) // reports it, or extends the file's earlier finding with this code
	}
}
