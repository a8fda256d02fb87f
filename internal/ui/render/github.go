package render

import (
	"fmt"
	"io"
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// GitHub writes annotations as workflow commands of GitHub Actions, one line per
// finding, and a last line with the outcome. GitHub only shows the first ten
// errors, warnings and notices of a step; the log of the step has them all.
type GitHub struct {
	lines
	outcomeOf OutcomeOf
	hasError  bool // some annotation is an error
}

// NewGitHub returns a GitHub that writes to w.
func NewGitHub(w io.Writer, outcomeOf OutcomeOf) *GitHub {
	return &GitHub{w: w, outcomeOf: outcomeOf}
}

// Finding writes an annotation. A finding that fails the check is an error, and one that is already
// known from an earlier check (the baseline) is only a notice.
func (g *GitHub) Finding(f *finding.Finding) error {
	command := "notice"
	switch {
	case f.Detail.Baseline:
	case g.outcomeOf(f) != outcome.Fine:
		command = "error"
		g.hasError = true
	case f.Severity == finding.Warning:
		command = "warning"
	}
	title := string(f.Code)
	if e, ok := finding.Explain(f.Code); ok {
		title += ": " + e.Title
	}
	message := sentence(f) + " (kafsck explain " + string(f.Code) + ")"
	g.write("::", command, " file=", githubProperty(finding.ShownPath(f)), ",title=", githubProperty(title), "::", githubData(message), "\n")
	return g.err
}

// EndUnit writes nothing.
func (g *GitHub) EndUnit(string, []sanity.LeftOut) error { return g.err }

// Close writes the outcome as a line of the log. That line is an annotation too if no other one shows why the run fails.
func (g *GitHub) Close(r Result) error {
	if r.Outcome != outcome.Fine && !g.hasError {
		g.write("::error::")
	}
	g.write(fmt.Sprintf("kafsck: %s, %s, %s, %s, %d unchecked: %s\n",
		text.Count(r.Files, "file"), text.Count(r.Errors, "error"), text.Count(r.Warnings, "warning"), text.Count(r.Infos, "note"),
		r.Unchecked, r.meaning()))
	return g.err
}

// githubData escapes the text after the second pair of colons.
func githubData(s string) string { return githubEscapes.Replace(text.Quote(s)) }

// githubProperty escapes the value of a property, which ends at a comma or colon.
func githubProperty(s string) string {
	return strings.NewReplacer(":", "%3A", ",", "%2C").Replace(githubData(s))
}

var githubEscapes = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
