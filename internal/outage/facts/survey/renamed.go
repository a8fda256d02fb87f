package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file is about the finding segment-renamed, which the check of one replica reports for a loss that it can't prove.

// RenamedSegments returns the files that the replica's Renaming is about.
func (r *Replica) RenamedSegments() (found []PossibleCopy) {
	f := r.Renaming()
	if f == nil {
		return nil
	}
	for _, log := range r.State.LogsInGaps {
		if !slices.ContainsFunc(f.Detail.Evidence, func(c finding.Claim) bool { return c.File == log.Path }) {
			continue
		}
		c := possibleCopy(log.Entry, RenamedSegment)
		c.Offsets = offsets.Spans{log.Offsets}
		if log.IsMarkedDeleted() {
			c.Kind = ReplacedLog
		}
		found = append(found, c)
	}
	return found
}

// Renaming returns the replica's finding segment-renamed, or nil.
func (r *Replica) Renaming() *finding.Finding {
	if i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool { return f.Code == finding.SegmentRenamed }); i >= 0 {
		return r.Findings[i]
	}
	return nil
}

// withdrawProvedRenamings drops the finding if another copy is complete, and proves that each of the files fills a hole. The
// replica then gets a problem about those holes, which a repair fixes without the files.
func (p *Partition) withdrawProvedRenamings() {
	isComplete := func(r *Replica) bool {
		return r.Renaming() == nil && !p.Verdict.Damaged(&r.Copy) && r.PresentOffsets() != nil
	}
	for _, r := range p.Local() {
		f := r.Renaming()
		isUnproved := func(c PossibleCopy) bool { return c.Offsets.Intersect(p.Verdict.Holes(&r.Copy)) == nil }
		if f != nil && slices.ContainsFunc(p.Replicas, isComplete) && !slices.ContainsFunc(r.RenamedSegments(), isUnproved) {
			r.withdraw(f)
		}
	}
}
