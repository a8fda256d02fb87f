package render

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// Renderer writes the results of a check. Findings are grouped by unit: all
// findings of one partition directory, or of one other file or directory, come
// before the EndUnit for it. Errors come from the underlying writer.
type Renderer interface {
	// Finding writes one finding, or keeps it until EndUnit.
	Finding(f *finding.Finding) error
	// EndUnit reports that the check of path is complete, with or without findings.
	// leftOut are the files of the unit that were not read completely.
	EndUnit(path string, leftOut []sanity.LeftOut) error
	// Close ends the document. It is called once, also after an interrupt, so that
	// the output is always well-formed.
	Close(r Result) error
}

// Result is the overall result of a check.
type Result struct {
	sanity.Summary
	Outcome outcome.Outcome
}

var meanings = map[outcome.Outcome]string{
	outcome.Fine:        "the check passed",
	outcome.Incomplete:  "records may be missing",
	outcome.Failed:      "some files could not be checked",
	outcome.Damage:      "damage was found",
	outcome.Interrupted: "interrupted: not everything was checked",
}

// meaning explains the exit code.
func (r *Result) meaning() string { return cmp.Or(meanings[r.Outcome], "the check ended unexpectedly") }

// isComplete reports whether the check has come to a result for all its files.
func (r *Result) isComplete() bool {
	if r.Outcome == outcome.Incomplete { // either a finding, such as a gap, or a file that was left out
		return r.Doubts > 0 && r.Coverage.Outcome() == outcome.Fine
	}
	return r.Outcome == outcome.Fine || r.Outcome == outcome.Damage
}

// OutcomeOf returns what a finding means for the exit code. Every format shows a finding as a failure unless that is Fine.
type OutcomeOf func(*finding.Finding) outcome.Outcome

// Place describes where in its file a finding is.
func Place(f *finding.Finding) string {
	var parts []string
	span := func(name string, from, to int64) {
		switch {
		case from < 0:
		case to > from:
			parts = append(parts, fmt.Sprintf("%s %d-%d", name, from, to))
		default:
			parts = append(parts, fmt.Sprintf("%s %d", name, from))
		}
	}
	span("position", f.Position, f.EndPosition)
	span("offset", f.Offset, f.LastOffset)
	span("entry", f.Slot, f.Detail.LastSlot)
	return strings.Join(parts, ", ")
}

// sentence describes a finding in one or two sentences. Line breaks and control characters are escaped, but no
// quotation marks are added.
func sentence(f *finding.Finding) string {
	s := f.Message
	if at := Place(f); at != "" {
		s = at + ": " + s
	}
	if f.Broker != "" { // what a broker does about the problem
		s += "; effect: " + f.Broker
	}
	return text.Quote(s)
}

// lines writes to w and keeps the first error, so that renderers needn't check
// every write.
type lines struct {
	w   io.Writer
	err error
}

func (l *lines) write(parts ...string) {
	for _, p := range parts {
		if l.err != nil {
			return
		}
		_, l.err = io.WriteString(l.w, p)
	}
}
