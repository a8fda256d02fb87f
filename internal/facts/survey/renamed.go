package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/store/packed"
)

// This file is about the finding segment-renamed, which the check of one replica reports for a loss that it can't prove.

// RenamedSegments returns the files that such a finding of the replica is about.
func (r *Replica) RenamedSegments(f *finding.Finding) (found []PossibleCopy) {
	for _, log := range r.State.LogsInGaps {
		if !slices.ContainsFunc(f.Detail.Evidence, func(c finding.Claim) bool { return c.File == log.Path }) {
			continue
		}
		c := PossibleCopy{Entry: log.Entry, Kind: RenamedSegment, Offsets: offsets.Spans{log.Offsets}}
		c.Compression = packed.Compression(log.FS(), log.Path)
		if log.IsMarkedDeleted() {
			c.Kind = ReplacedLog
		}
		found = append(found, c)
	}
	return found
}

// withdrawProvedRenamings drops the finding where the comparison has proved that each of its files fills a hole. The
// replica then gets a problem about those holes, so the same loss would be listed twice.
func (p *Partition) withdrawProvedRenamings() {
	isRenaming := func(f *finding.Finding) bool { return f.Code == finding.SegmentRenamed }
	for _, r := range p.Local() {
		i := slices.IndexFunc(r.Findings, isRenaming)
		if i < 0 {
			continue
		}
		holes := p.Verdict.Holes(&r.Copy)
		isUnproved := func(c PossibleCopy) bool { return c.Offsets.Intersect(holes) == nil }
		if !slices.ContainsFunc(r.RenamedSegments(r.Findings[i]), isUnproved) {
			r.withdraw(i)
		}
	}
}
