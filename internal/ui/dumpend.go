package ui

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui/diagnostic"
)

// A dump reports damage where it meets it, so the report has usually scrolled away by the end. This file repeats it.

// ConcludeDump is Conclude for kafsck dump. ifUndamaged may be the zero Step.
func (p *Printer) ConcludeDump(s *store.Store, ifUndamaged advice.Step) {
	if p.SharesTerminal() && !p.Quiet {
		p.repeatWorstFault()
	}
	p.conclude(s, func() advice.Step {
		end := triage.DumpEnd{Findings: p.faults, HasFailed: p.HasFailed(), PrintedError: p.printedError, IfUndamaged: ifUndamaged}
		return p.namingDamage(end.Next(s))
	})
}

// SharesTerminal reports whether the data and the findings go to a terminal.
func (p *Printer) SharesTerminal() bool { return p.width > 0 && p.NotesOnTerminal() }

// countRows keeps track of how far the first fault has scrolled up.
func (p *Printer) countRows(written []byte) {
	if len(p.faults) > 0 && p.SharesTerminal() {
		p.rowsSinceFault += max(bytes.Count(written, []byte("\n")), len(written)/p.width)
	}
}

// repeatWorstFault shows the worst fault again, unless all faults are still on the screen. Damage in a log comes before
// that of an index, which may only follow from it.
func (p *Printer) repeatWorstFault() {
	const rowsOfAdvice = 8
	problems := slices.DeleteFunc(slices.Clone(p.faults), func(f *finding.Finding) bool { return f.Severity == finding.Info })
	if len(problems) == 0 || p.rowsSinceFault+rowsOfAdvice < p.height {
		return
	}
	worst := slices.MinFunc(problems, func(a, b *finding.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), order.TrueFirst(!faults.OfIndex(a), !faults.OfIndex(b)))
	})
	if p.Format == Table { // a whole block would push the table off the screen
		place := finding.ShownPath(worst)
		if part := diagnostic.PartOfFile(worst); part != "" {
			place += ", " + part
		}
		p.Note("%s: %s; the details are further up", place, diagnostic.Title(worst))
		return
	}
	var repeated []finding.Finding
	for _, f := range problems {
		sharesBlock := faults.OfIndex(worst) && f.File == worst.File // the faults of an index share one block
		if f == worst || sharesBlock {
			repeated = append(repeated, *f)
		}
	}
	p.showBlocks(repeated)
	if len(problems) > len(repeated) {
		p.Note("there are more problems above; kafsck sanity-check lists all of them")
	}
}

// namingDamage begins the reason for a step with the damaged files, unless a terminal shows the damage just above.
func (p *Printer) namingDamage(step advice.Step) advice.Step {
	errs := slices.DeleteFunc(slices.Clone(p.faults), func(f *finding.Finding) bool { return f.Severity < finding.Error || f.Code.Unchecked() })
	if len(errs) == 0 || step.IsZero() || p.SharesTerminal() {
		return step
	}
	damage := fmt.Sprintf("there is damage in %s (%s)", finding.ShownPath(errs[0]), errs[0].Code)
	files := map[string]bool{}
	for _, f := range errs {
		files[f.File] = true
	}
	if len(files) > 1 {
		damage += " and in " + text.Count(len(files)-1, "more file")
	}
	if step.Why != "" {
		damage += ". " + text.Capitalized(step.Why)
	}
	step.Why = damage
	return step
}
