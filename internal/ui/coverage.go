package ui

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/triage"
)

// Conclude ends the output of a command that prints data. It says what the run didn't check,
// and advises what sanity-check would.
func (p *Printer) Conclude(s *store.Store) {
	p.LeftOut(s)
	if p.JSON() || p.Packed || p.Quiet {
		return
	}
	if step := triage.Next(s, p.faults); len(step.Commands) > 0 {
		p.asideWrapped("", stepSentences(step))
		p.asideLines(p.CommandLines(nextLabel, step))
	}
}

// ConcludeDump is Conclude, but advises only about indexes. A damaged batch gets its one
// line, as people dump damaged logs on purpose.
func (p *Printer) ConcludeDump(s *store.Store) {
	if slices.ContainsFunc(p.faults, func(f *finding.Finding) bool { return f.Code.Area() != finding.AreaIndex }) {
		p.faults = nil
	}
	p.Conclude(s)
}

// LeftOut says on stderr which files the run didn't read, and sets the exit code by that. The
// frame calls it after every command. It does nothing if the output has already reported them.
func (p *Printer) LeftOut(s *store.Store) {
	if !p.reportedCoverage {
		coverage := s.Coverage()
		p.exitByCoverage(coverage)
		p.noteLeftOut(coverage)
	}
}

// exitByCoverage must be called after all findings were counted.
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
		case weight == store.Asked:
		case weight == store.Unproven, !p.Quiet:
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
	case t.Reading.Weight() < store.Incomplete:
		return t.String()
	case t.Count == 1:
		return t.String() + ": " + example
	}
	return t.String() + ", such as " + example
}

// leftOutClauses returns what a verdict leaves out, to be appended to its line.
func leftOutClauses(c store.Coverage) (clauses string) {
	for _, t := range c.ForPeople() {
		clauses += "; " + t.String()
	}
	return clauses
}
