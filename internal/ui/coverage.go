package ui

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/triage"
)

// Conclude ends the output of a command that prints data. It reports the files that weren't
// checked, and suggests the same next step as sanity-check.
func (p *Printer) Conclude(s *store.Store) {
	p.LeftOut(s)
	if p.JSON() || p.FromArchive || p.Quiet {
		return
	}
	if step := triage.Next(s, p.faults); len(step.Commands) > 0 {
		p.asideWrapped("", stepSentences(step))
		p.asideLines(p.CommandLines(nextLabel, step))
	}
}

// ConcludeDump is like Conclude, but suggests a step only for damaged indexes, because people dump
// damaged logs on purpose.
func (p *Printer) ConcludeDump(s *store.Store) {
	if slices.ContainsFunc(p.faults, func(f *finding.Finding) bool { return f.Code.Area() != finding.AreaIndex }) {
		p.faults = nil
	}
	p.Conclude(s)
}

// LeftOut reports on stderr which files weren't read, and sets the exit code accordingly. It is
// called after every command, and does nothing if the output has already reported them.
func (p *Printer) LeftOut(s *store.Store) {
	if !p.reportedCoverage {
		coverage := s.Coverage()
		p.exitByCoverage(coverage)
		p.noteLeftOut(coverage)
	}
}

// exitByCoverage fails the run if it left out files that it should have read. It must be called
// after all findings were counted.
func (p *Printer) exitByCoverage(c store.Coverage) {
	if c.Fails(p.code == ExitDamage) {
		p.Exit(ExitFailed)
	}
}

// noteLeftOut writes a line for each reason why files were left out, unless the user chose
// that. --quiet keeps only those that fail the run.
func (p *Printer) noteLeftOut(c store.Coverage) {
	p.reportedCoverage = true
	for _, t := range c.ForPeople() {
		switch weight := t.Reading.Weight(); {
		case weight == store.Asked: // the user excluded these files
		case weight == store.Unproven, !p.Quiet: // Unproven files fail the run
			p.asideWrapped("kafsck: ", leftOutText(t))
		}
	}
}

// leftOutText returns words such as "not checked: 2 indexes without a .log, such as PATH".
func leftOutText(t store.Tally) string {
	example := t.First
	if t.Cause != "" {
		example += " (" + t.Cause + ")"
	}
	switch {
	case t.Reading.Weight() < store.Incomplete: // a minor omission needs no example
		return t.String()
	case t.Count == 1:
		return t.String() + ": " + example
	}
	return t.String() + ", such as " + example
}

// leftOutClauses describes the unchecked files, in clauses to append to the summary line.
func leftOutClauses(c store.Coverage) (clauses string) {
	for _, t := range c.ForPeople() {
		clauses += "; " + t.String()
	}
	return clauses
}
