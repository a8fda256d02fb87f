package main

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
)

// findingsPage returns docs/findings.md, which explains every code, from the table
// that "kafsck explain" prints.
func findingsPage() []byte {
	var w strings.Builder
	w.WriteString(`<!-- Generated from internal/finding/explain_*.go: go generate ./internal/finding -->

# Findings

What each code of ` + "`kafsck sanity-check`" + ` means, what a broker does about it, and
what to do next. ` + "`kafsck explain CODE`" + ` prints the same text.

An **error** means that data is lost or unreadable, or that a broker will delete
data or return wrong answers. A **warning** is suspicious, costs something, or
will be rebuilt. An **info** is legal and worth knowing. Files that a real broker
wrote, and that nothing has damaged since, cause no errors and no warnings.

With ` + "`--kafka-version`" + `, the findings are about the release that will read the files:
an error if it can't read a file, a warning if it rebuilds the file, an info if it
doesn't use the file ([details](releases.md#which-release-is-going-to-read-the-files)).

In commands, ` + "`FILE`" + ` is the file of the finding, ` + "`DIR`" + ` its partition directory,
` + "`LOGDIR`" + ` the log dir of the partition, and ` + "`OUT`" + ` a new directory on another disk.
Of these commands, only ` + "`salvage`" + `, ` + "`rebuild-index`" + ` and ` + "`rebuild-metadata`" + `
write files.

| code | severity | |
|---|---|---|
`)
	for _, e := range finding.Explanations() {
		fmt.Fprintf(&w, "| [`%s`](#%s) | %s | %s |\n", e.Code, e.Code, e.Code.Severity(), e.Title)
	}
	for _, chapter := range finding.Chapters() {
		fmt.Fprintf(&w, "\n## %s\n", chapter.Title)
		for _, e := range chapter.Explanations {
			writeExplanation(&w, e)
		}
	}
	return []byte(w.String())
}

func writeExplanation(w *strings.Builder, e finding.Explanation) {
	fmt.Fprintf(w, "\n### %s\n\n**%s**", e.Code, e.Code.Severity())
	if e.Rule != "" {
		fmt.Fprintf(w, " (%s)", e.Rule)
	}
	fmt.Fprintf(w, ": %s.\n\n%s\n", e.Title, e.Meaning)
	for _, p := range []struct{ title, text string }{
		{"Cause", e.Cause},
		{"What the broker does", e.Broker},
		{"When it is not a problem", e.Legal},
	} {
		fmt.Fprintf(w, "\n*%s.* %s\n", p.title, p.text)
	}
	w.WriteString("\nNext:\n\n")
	for i, s := range e.Next {
		fmt.Fprintf(w, "%d. %s", i+1, s.Do)
		if s.Command != "" {
			fmt.Fprintf(w, ": `%s`", s.Command)
		}
		w.WriteString("\n")
	}
}
