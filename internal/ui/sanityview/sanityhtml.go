package sanityview

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/diagnostic"
	"github.com/kafsck/kafsck/internal/ui/page"
	"github.com/kafsck/kafsck/internal/ui/render"
	"github.com/kafsck/kafsck/sanity"
)

// sanityHTML writes the HTML report. To limit its memory, it keeps many findings only for the current unit, and just
// the worst few of each earlier unit.
type sanityHTML struct {
	*View
	incident page.Incident
	findings []*finding.Finding // of the current unit; the worst if there are many
	more     int                // number of findings of the unit that were dropped at the limit
	worst    []*finding.Finding // up to maxWorst of each unit; they decide the advice for the whole run
}

const (
	maxUnitFindings = 4096 // held for the current unit
	maxWorst        = 8    // held for each unit until the end
)

// finding holds a finding of the current unit. At the limit, it drops the milder half.
func (r *sanityHTML) finding(f *finding.Finding) {
	if len(r.findings) == maxUnitFindings {
		slices.SortStableFunc(r.findings, faults.WorstFirst)
		r.findings = r.findings[:maxUnitFindings/2]
		r.more += maxUnitFindings / 2
	}
	r.findings = append(r.findings, f)
}

// unit adds a finished unit to the page. Its part gets the worst state among its findings, and the largest number
// of records at stake among the findings with that state. That number orders the parts of the same state.
func (r *sanityHTML) unit(u *sanity.Unit) {
	p := page.Part{Path: u.Path, More: r.more}
	for _, f := range r.findings {
		n := findingNote(f)
		if n.State > p.State {
			p.State, p.Records = n.State, 0
		}
		if n.State == p.State {
			p.Records = max(p.Records, f.Records())
		}
		p.Notes = append(p.Notes, n)
	}
	p.Logs = diagnostic.MarkRanges(logsOf(r.store, u), r.findings)
	if u.IsPartition {
		p.Name = filepath.Base(u.Path)
		p.Verdict = fmt.Sprintf("%s, %s, %s", text.Count(u.Segments, "segment"), text.Count(u.Summary.Batches, "intact batch"), text.Count(u.Summary.Records, "record"))
		if u.FirstOffset >= 0 && u.LastOffset >= u.FirstOffset {
			p.Verdict += fmt.Sprintf(", offsets %d to %d", u.FirstOffset, u.LastOffset)
		}
	}
	p.Do, p.Command = r.advice(r.findings, store.Coverage{})
	r.incident.Add(p)
	slices.SortStableFunc(r.findings, faults.WorstFirst)
	for _, f := range r.findings[:min(maxWorst, len(r.findings))] {
		if f.Severity > finding.Info {
			r.worst = append(r.worst, f)
		}
	}
	r.findings, r.more = nil, 0
}

// end adds the overall result, and writes the page.
func (r *sanityHTML) end(result *triage.Result) {
	i, s, exit := &r.incident, &result.Summary, r.p.Outcome()
	i.Title, i.Path = "kafsck sanity-check", strings.Join(r.p.Paths, " ")
	verdict, totals := r.shown.summary(result, exit)
	i.Verdict = verdict
	if totals != "" {
		i.Facts = []string{totals}
	}
	switch {
	case exit == outcome.Interrupted || r.p.HasFailed():
		i.State = page.Unknown
		if s.Errors > s.Unchecked { // some errors are damage, and not just files that couldn't be checked
			i.State = page.Damaged
		}
	case s.Errors+s.AtRisk > 0:
		i.State = page.Damaged
	case s.Warnings > 0:
		i.State = page.Warned
	}
	i.Do, i.Command = r.advice(r.worst, s.Coverage)
	i.Legend = page.Legend{Intact: "intact", Damaged: "damaged", Lost: "intact, but lost if a broker recovers the log", Cut: "truncated by a recovery, nothing intact in it"}
	r.p.WriteIncident(i)
}

// advice returns the next step for the operator, in words and as a command line. leftOut says what the run didn't
// read, and is empty in the advice for a single unit.
func (r *sanityHTML) advice(findings []*finding.Finding, leftOut store.Coverage) (do, command string) {
	step := r.next(findings, leftOut)
	return ui.StepPhrase(step), step.Line(r.p.Paths...)
}

// findingNote returns a finding as a note on the page.
func findingNote(f *finding.Finding) page.Note {
	n := page.Note{Word: f.Severity.String(), Code: string(f.Code), File: finding.ShownPath(f), Place: render.Place(f), Text: f.Message, Consequence: f.Broker, State: page.Noted}
	switch {
	case f.Code.Unchecked():
		n.State, n.Word = page.Unknown, "not checked"
	case f.Severity == finding.Error:
		n.State = page.Damaged
	case f.Severity == finding.Warning:
		n.State = page.Warned
	}
	n.Command = "kafsck explain " + string(f.Code)
	if e, ok := finding.Explain(f.Code); ok {
		n.Title = e.Title
		if n.Consequence == "" && n.State > page.Noted {
			n.Consequence = e.Broker
		}
	}
	return n
}
