package ui

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/advice/serverlog"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
)

// Diagnosis writes the causes that a broker's log shows. source is "" for a pasted message.
func (p *Printer) Diagnosis(source string, d *serverlog.Diagnosis) {
	if len(d.Causes) == 0 {
		p.Exit(ExitNotFound)
		p.Note("%s: no error, and no message that kafsck knows, in %s; kafsck status LOGDIR checks the broker's files", source, text.Count(d.Lines, "line"))
		return
	}
	first, others := d.Causes[0], d.Causes[1:]
	if first.Kind == serverlog.Unknown {
		p.Exit(ExitNotFound)
	}
	if p.Format != Text {
		p.causeRows("cause", source, d.Causes)
		return
	}
	p.firstCause(source, first)
	const mostOthers = 5
	for _, c := range others[:min(len(others), mostOthers)] {
		p.causeField("also", fmt.Sprintf("%s: %s", causeLine(c), causeTitle(c)))
	}
	if len(others) > mostOthers {
		p.causeField("also", fmt.Sprintf("%d more; --format table lists them", len(others)-mostOthers))
	}
	if first.Code != "" {
		p.causeField("more", advice.Explain(string(first.Code)).Line())
	}
	p.causeNext(first)
}

func (p *Printer) firstCause(source string, c *serverlog.Cause) {
	p.Wrap("", "  ", causeTitle(c))
	if source != "" {
		p.causeField("in", source+", "+causeLine(c))
		p.causeField("message", c.Message)
	}
	p.causeField("partition", c.Partition)
	if c.File != "" {
		p.causeField("file", c.File)
	} else {
		p.causeField("log dir", c.LogDir)
	}
	p.causeField("why", c.Why)
	for _, remedy := range c.Remedies() {
		p.causeField("remedy", remedy)
	}
	if c.Restarted {
		p.causeField("since", "The broker was started again, and came up.")
	}
}

func (p *Printer) causeNext(c *serverlog.Cause) {
	p.Line("")
	if next := c.Next(); next.IsZero() {
		p.Line("The cause isn't in the broker's files.")
	} else {
		p.Next(next)
	}
}

// Candidates writes what an exception can mean.
func (p *Printer) Candidates(name string, causes []*serverlog.Cause) {
	switch {
	case p.Format != Text:
		p.causeRows("possible-cause", "", causes)
	case len(causes) == 1:
		p.Diagnosis("", &serverlog.Diagnosis{Causes: causes})
	default:
		p.Wrap("", "  ", name+" can mean:")
		for _, c := range causes {
			p.Wrap("  - ", "    ", causeTitle(c))
		}
		p.Line("The whole message says which: kafsck explain server.log")
		p.causeNext(causes[max(0, slices.IndexFunc(causes, func(c *serverlog.Cause) bool { return c.Code != "" }))])
	}
}

func (p *Printer) causeField(label, value string) {
	if value != "" {
		p.Wrap(fmt.Sprintf("  %-11s", label), fmt.Sprintf("%13s", ""), value)
	}
}

func causeTitle(c *serverlog.Cause) string {
	if c.Code == "" {
		return c.Title
	}
	return string(c.Code) + ": " + c.Title
}

func causeLine(c *serverlog.Cause) string {
	if c.Count > 1 {
		return fmt.Sprintf("line %d and %s more", c.Line, text.Number(c.Count-1))
	}
	return fmt.Sprint("line ", c.Line)
}

type causeJSON struct {
	Type      string         `json:"type"`
	Kind      serverlog.Kind `json:"kind"`
	Code      *string        `json:"code"`
	Title     string         `json:"title"`
	Why       string         `json:"why"`
	Source    *string        `json:"source"`
	Line      int64          `json:"line"`
	Count     int64          `json:"count"`
	Message   string         `json:"message"`
	LogDir    *string        `json:"logDir"`
	Partition *string        `json:"partition"`
	File      *string        `json:"file"`
	Restarted bool           `json:"restarted"`
	Command   *string        `json:"command"`
}

// causeRows writes causes as objects of a type, or as a table.
func (p *Printer) causeRows(objectType, source string, causes []*serverlog.Cause) {
	var rows [][]string
	for _, c := range causes {
		if !p.JSON() {
			rows = append(rows, []string{text.Int(c.Line), text.Int(c.Count), string(c.Kind), causeTitle(c), cmp.Or(c.File, c.Partition, c.LogDir, "-")})
			continue
		}
		p.Object(causeJSON{
			objectType, c.Kind, jsonvalue.OrNull(string(c.Code)), c.Title, c.Why, jsonvalue.OrNull(source), c.Line, c.Count, c.Message,
			jsonvalue.OrNull(c.LogDir), jsonvalue.OrNull(c.Partition), jsonvalue.OrNull(c.File), c.Restarted, jsonvalue.OrNull(c.Next().Line()),
		})
	}
	if rows != nil {
		p.Table([]string{"line", "count", "kind", "cause", "where"}, rows)
	}
}
