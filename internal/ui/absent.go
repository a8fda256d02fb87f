package ui

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file reports what a run lacks although no log shows it. A view only chooses the place for that. If it doesn't, the
// findings come at the end of the run.

// WatchAbsence makes the run fail for what the function returns. It is called once, after the command has read what it needs.
func (p *Printer) WatchAbsence(find func() assess.Absence) { p.findAbsence = find }

// unreportedAbsence returns the part of the absence that is still to be reported.
func (p *Printer) unreportedAbsence() *assess.Absence {
	if p.findAbsence != nil {
		p.absence, p.findAbsence = p.findAbsence(), nil
	}
	return &p.absence
}

// TakeMissingPartitions returns the partitions without a directory or a log, for a caller that reports them itself.
func (p *Printer) TakeMissingPartitions() (lost []finding.Finding, unproven []store.Omission) {
	absence := p.unreportedAbsence()
	lost, unproven = absence.Lost, absence.Unproven
	absence.Lost, absence.Unproven = nil, nil
	return lost, unproven
}

// ReportMissingPartitions reports those partitions, unless that has happened already.
func (p *Printer) ReportMissingPartitions() {
	lost, unproven := p.TakeMissingPartitions()
	p.reportNewLosses(lost)
	p.ReportOmissions(unproven...)
}

// TakeLastCopies is like TakeMissingPartitions, for the deleted logs that only a running broker still has.
func (p *Printer) TakeLastCopies() (lastCopies []finding.Finding) {
	absence := p.unreportedAbsence()
	lastCopies, absence.LastCopies = absence.LastCopies, nil
	return lastCopies
}

// reportNewLosses leaves out a partition for which the command has reported a loss by itself.
func (p *Printer) reportNewLosses(losses []finding.Finding) {
	losses = slices.DeleteFunc(losses, func(f finding.Finding) bool {
		return slices.ContainsFunc(p.faults, func(shown *finding.Finding) bool { return IsSameLoss(shown, &f) })
	})
	if len(losses) > 0 {
		p.Findings(losses...)
	}
}

// IsSameLoss reports whether two findings have the same code and partition.
func IsSameLoss(a, b *finding.Finding) bool {
	return a.Code == b.Code && a.Dir() == b.Dir()
}
