package ui

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/triage"
)

// Conclude ends the output of a command that prints data. It says on stderr what the run
// didn't check, sets the exit code by that, and advises what sanity-check would.
func (p *Printer) Conclude(s *store.Store) {
	p.settle(s.Account())
	p.noteLeftOut(s.Account())
	if p.JSON() || p.Packed || p.Quiet {
		return
	}
	if step := triage.Next(s, p.faults); len(step.Commands) > 0 {
		p.asideWrapped("", stepReason(step)+":")
		p.asideLines(p.CommandLines("next: ", step))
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

// settle adds the account to the exit code, after all findings were counted.
func (p *Printer) settle(a *store.Account) {
	if a.Fails(p.code == ExitDamage) {
		p.Exit(ExitFailed)
	}
}

// unreported returns what was left out, except where an error or a finding has said so.
func unreported(a *store.Account) []store.Tally {
	return slices.DeleteFunc(a.LeftOut(), func(t store.Tally) bool { return t.Reading.Weight() == store.Failed })
}

// noteLeftOut writes a line for each reason why files were left out, unless the user chose
// that. --quiet keeps only those that fail the run.
func (p *Printer) noteLeftOut(a *store.Account) {
	for _, t := range unreported(a) {
		switch weight := t.Reading.Weight(); {
		case weight == store.Asked:
		case weight == store.Unproven, !p.Quiet:
			p.asideWrapped("kafsck: ", leftOutText(t))
		}
	}
}

// leftOutText returns words such as "not checked: 2 indexes without a .log, such as PATH".
func leftOutText(t store.Tally) string {
	words := t.Reading.Extent().String() + ": " + t.String()
	switch {
	case t.Reading.Weight() < store.Incomplete:
		return words
	case t.Count == 1:
		return words + ": " + t.First
	}
	return words + ", such as " + t.First
}

// leftOutClauses returns what a verdict leaves out, to be appended to its line.
func leftOutClauses(a *store.Account) (clauses string) {
	for _, t := range unreported(a) {
		clauses += "; " + t.Reading.Extent().String() + ": " + t.String()
	}
	return clauses
}

// leftOutJSON is a tally of the account.
type leftOutJSON struct {
	Reason  string `json:"reason"`
	InPart  bool   `json:"inPart"`
	Count   int64  `json:"count"`
	Example string `json:"example"`
}

func leftOutObjects(a *store.Account) (objects []leftOutJSON) {
	for _, t := range unreported(a) {
		objects = append(objects, leftOutJSON{t.Reading.String(), t.Reading.Extent() == store.CheckedInPart, t.Count, t.First})
	}
	return objects
}
