package render

import (
	"io"
	"strings"
	"unicode"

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
	EndUnit(path string) error
	// Close ends the document. It is called once, also after an interrupt, so that
	// the output is always well-formed.
	Close(o Outcome) error
}

// Outcome is the overall result of a check.
type Outcome struct {
	sanity.Summary
	Exit int // the exit code of the process
}

// exits explains the exit codes of a check.
var exits = map[int]string{
	0:   "the check passed",
	1:   "a part could not be checked",
	3:   "damage was found",
	130: "interrupted: not everything was checked",
}

// verdict returns the meaning of the exit code.
func (o *Outcome) verdict() string {
	if s, ok := exits[o.Exit]; ok {
		return s
	}
	return "the check did not end as it should"
}

// Fails reports whether a finding counts as a failure. Something that could not be
// checked always does.
type Fails func(*finding.Finding) bool

// place describes where in its file a finding is.
func place(f *finding.Finding) string {
	var b strings.Builder
	for _, p := range []struct {
		name     string
		from, to int64
	}{
		{"position", f.Position, f.EndPosition},
		{"offset", f.Offset, f.LastOffset},
		{"slot", f.Slot, -1},
	} {
		if p.from < 0 {
			continue
		}
		if b.Len() > 0 {
			b.WriteString(", ")
		}
		b.WriteString(p.name + " ")
		writeInt(&b, p.from)
		if p.to > p.from {
			b.WriteString("-")
			writeInt(&b, p.to)
		}
	}
	return b.String()
}

// text describes a finding in one or two sentences, on one line.
func text(f *finding.Finding) string {
	s := f.Message
	if at := place(f); at != "" {
		s = at + ": " + s
	}
	if f.Broker != "" {
		s += "; broker: " + f.Broker
	}
	return visible(s)
}

// visible escapes everything that a terminal, a log viewer or a reader could
// misinterpret: control characters, invisible and bidirectional ones, and invalid
// UTF-8.
func visible(s string) string {
	clean := strings.IndexFunc(s, func(r rune) bool {
		return r == unicode.ReplacementChar || !unicode.IsPrint(r)
	}) < 0
	if clean {
		return s
	}
	return quoteRunes(s)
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
