package main

import (
	"fmt"
	"slices"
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
what to do next. ` + "`kafsck explain CODE`" + ` prints the same text. What several codes
have in common is at the beginning of their chapter.

An **error** means that data is lost or unreadable, or that a broker will delete
data or return wrong answers. A **warning** is suspicious, costs something, or
will be rebuilt. An **info** is legal and worth knowing. A finding doesn't always
mean that something has damaged a file: Kafka itself can cause some, such as
` + "`transaction-ghost` and `timeindex-last-entry-missing`" + `.

With ` + "`--kafka-version`" + `, the findings are about the release that will read the files:
an error if it can't read a file, a warning if it rebuilds the file, an info if it
doesn't use the file ([details](releases.md#which-release-is-going-to-read-the-files)).

In commands, ` + "`FILE`" + ` is the file of the finding, ` + "`DIR`" + ` its partition directory,
` + "`LOGDIR`" + ` the log dir of the partition, and ` + "`OUT`" + ` a new directory on another disk.

| code | severity | |
|---|---|---|
`)
	for _, e := range finding.Explanations() {
		fmt.Fprintf(&w, "| [`%s`](#%s) | %s | %s |\n", e.Code, e.Code, e.Code.Severity(), e.Title)
	}
	w.WriteString(offsetsOfFindings)
	for _, chapter := range finding.Chapters() {
		writeChapter(&w, chapter)
	}
	return []byte(w.String())
}

// offsetsOfFindings is the section that applies to all codes about a damaged log.
const offsetsOfFindings = `
## Which offsets a finding covers

The header of a damaged batch can't be believed, so kafsck takes the offsets of a finding from the intact batches around
it. If the batch before the damage ends at offset 199 and the next intact one begins at 250, the finding has the offsets
200 to 249, and says that a consumer can continue at 250. In a compacted topic, some of these offsets may have had no
record. Bytes that were inserted between two batches, or a batch that is there twice, affect no offsets. If a closed
segment ends inside a batch, the finding covers all offsets up to the next segment.

A broker finds an offset by following the batch lengths from the nearest index entry. If the damage has destroyed a
length or raised a base offset, the broker can't reach the batches before the next index entry until the log is repaired.
The finding then also gives the first offset that the broker finds.

In a compacted topic, two neighbouring batches can contradict each other although either of them would fit. Unless an
entry of the ` + "`.index`" + ` shows which one is wrong, the finding names both positions, and its offsets cover both batches.
Likewise, if an index entry would be right with a batch elsewhere in a gap, the finding about the entry also names that batch.
`

// common is what the explanations of a chapter repeat, and the page prints once.
type common struct {
	anchor string   // of the chapter
	broker []string // sentences about the broker that most of the explanations have
	steps  []string // steps that more than one explanation has
}

func commonOf(chapter finding.Chapter) common {
	var sentences, steps []string
	for _, e := range chapter.Explanations {
		sentences = append(sentences, sentencesOf(e.Broker)...)
		for _, s := range e.Next {
			steps = append(steps, stepText(s))
		}
	}
	// In a small chapter, the code that lacks a sentence may be an exception to it.
	majority := max(5, len(chapter.Explanations)/2+1)
	return common{
		anchor: strings.NewReplacer(",", "", " ", "-").Replace(strings.ToLower(chapter.Title)),
		broker: repeated(sentences, majority),
		steps:  repeated(steps, 2),
	}
}

// repeated returns the texts that occur at least this many times, in the order of their first occurrence.
func repeated(texts []string, times int) (found []string) {
	count := map[string]int{}
	for _, t := range texts {
		count[t]++
	}
	for _, t := range texts {
		if count[t] >= times && !slices.Contains(found, t) {
			found = append(found, t)
		}
	}
	return found
}

func sentencesOf(paragraph string) []string {
	return strings.Split(strings.ReplaceAll(strings.TrimSpace(paragraph), ". ", ".\n"), "\n")
}

func stepText(s finding.Step) string {
	if s.Command == "" {
		return s.Do
	}
	return fmt.Sprintf("%s: `%s`", s.Do, s.Command)
}

func writeChapter(w *strings.Builder, chapter finding.Chapter) {
	shared := commonOf(chapter)
	fmt.Fprintf(w, "\n## %s\n", chapter.Title)
	writeParagraph(w, "What the broker does", strings.Join(shared.broker, " "))
	if len(shared.steps) > 0 {
		w.WriteString("\nThe codes below refer to these common steps. Take only those that your code names:\n\n")
		for i, step := range shared.steps {
			fmt.Fprintf(w, "- **%s**: %s\n", letter(i), step)
		}
	}
	for _, e := range chapter.Explanations {
		writeExplanation(w, e, shared)
	}
}

func letter(i int) string { return string(rune('A' + i)) }

func writeParagraph(w *strings.Builder, title, paragraph string) {
	if paragraph != "" {
		fmt.Fprintf(w, "\n*%s.* %s\n", title, paragraph)
	}
}

func writeExplanation(w *strings.Builder, e finding.Explanation, shared common) {
	fmt.Fprintf(w, "\n### %s\n\n**%s**", e.Code, e.Code.Severity())
	if e.Rule != "" {
		fmt.Fprintf(w, " (%s)", e.Rule)
	}
	fmt.Fprintf(w, ": %s.\n\n%s\n", e.Title, e.Meaning)
	writeParagraph(w, "Cause", e.Cause)
	own := slices.DeleteFunc(sentencesOf(e.Broker), func(s string) bool { return slices.Contains(shared.broker, s) })
	writeParagraph(w, "What the broker does", strings.Join(own, " "))
	switch e.Legal {
	case "Never.":
	case "Always.":
		w.WriteString("\nThis is not a problem.\n")
	default:
		writeParagraph(w, "When it is not a problem", e.Legal)
	}
	steps := shared.abbreviate(e.Next)
	if len(steps) == 1 {
		fmt.Fprintf(w, "\nNext: %s\n", steps[0])
		return
	}
	w.WriteString("\nNext:\n\n")
	for i, step := range steps {
		fmt.Fprintf(w, "%d. %s\n", i+1, step)
	}
}

// abbreviate returns the texts of the steps, with one link in place of each series of common ones.
func (c common) abbreviate(steps []finding.Step) (texts []string) {
	var letters []string
	endSeries := func() {
		switch len(letters) {
		case 0:
		case 1:
			texts = append(texts, fmt.Sprintf("[common step](#%s) %s", c.anchor, letters[0]))
		default:
			texts = append(texts, fmt.Sprintf("[common steps](#%s) %s", c.anchor, strings.Join(letters, ", ")))
		}
		letters = nil
	}
	for _, s := range steps {
		if i := slices.Index(c.steps, stepText(s)); i >= 0 {
			letters = append(letters, letter(i))
			continue
		}
		endSeries()
		texts = append(texts, stepText(s))
	}
	endSeries()
	return texts
}
