package ui

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
)

// ExplanationList writes one line for each finding code.
func (p *Printer) ExplanationList(all []finding.Explanation) {
	if p.Format != Text {
		p.Explanations(all)
		return
	}
	width := 0
	for _, e := range all {
		width = max(width, len(e.Code))
	}
	for _, e := range all {
		p.Line("%-*s  %-7s  %s", width, e.Code, e.Severity, e.Title)
	}
}

// Explanations writes a page for each finding code.
func (p *Printer) Explanations(all []finding.Explanation) {
	var rows [][]string
	for i, e := range all {
		switch p.Format {
		case JSON:
			p.Object(explanationObject(&e))
		case Table:
			rows = append(rows, []string{string(e.Code), e.Severity.String(), e.Title})
		default:
			if i > 0 {
				p.Line("")
			}
			p.explanationPage(&e)
		}
	}
	if rows != nil {
		p.Table([]string{"code", "severity", "title"}, rows)
	}
}

func (p *Printer) explanationPage(e *finding.Explanation) {
	const width = 79
	p.Line("%s: %s", e.Code, e.Title)
	rule := e.Severity.String()
	if e.Rule != "" {
		rule += "; " + e.Rule
	}
	for _, part := range []struct{ title, text string }{
		{"Severity", rule},
		{"Meaning", e.Meaning},
		{"Cause", e.Cause},
		{"What the broker does", e.Broker},
		{"When it is not a problem", e.Legal},
	} {
		p.Lines("", part.title)
		p.Lines(text.Wrap("  ", "  ", part.text, width)...)
	}
	p.Lines("", "Next")
	for _, s := range e.Next {
		p.Lines(text.Wrap("  - ", "    ", s.Do, width)...)
		if s.Command != "" {
			p.Line("      %s", s.Command)
		}
	}
}

type explanationJSON struct {
	Type      string            `json:"type"`
	Code      finding.Code      `json:"code"`
	Severity  string            `json:"severity"`
	Unchecked bool              `json:"unchecked"`
	Title     string            `json:"title"`
	Meaning   string            `json:"meaning"`
	Cause     string            `json:"cause"`
	Broker    string            `json:"broker"`
	Legal     string            `json:"legal"`
	Rule      string            `json:"severityRule"`
	Next      []explainStepJSON `json:"next"`
}

type explainStepJSON struct {
	Do      string  `json:"do"`
	Command *string `json:"command"`
}

func explanationObject(e *finding.Explanation) explanationJSON {
	var steps []explainStepJSON
	for _, s := range e.Next {
		steps = append(steps, explainStepJSON{s.Do, jsonvalue.OrNull(s.Command)})
	}
	return explanationJSON{
		"explanation", e.Code, e.Severity.String(), e.Code.Unchecked(),
		e.Title, e.Meaning, e.Cause, e.Broker, e.Legal, e.Rule, steps,
	}
}
