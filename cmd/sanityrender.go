package cmd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/finding/triage"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/sanity"
)

// sanityRenderer shows the results of a check.
type sanityRenderer interface {
	finding(*finding.Finding) error
	unit(*sanity.Unit) error // called when all findings of a partition, or of another path, are known
	end(context.Context, *sanity.Summary, int) error
}

// sanityJSON writes each finding at once, as one object per line.
type sanityJSON struct {
	noUnits
	out  io.Writer
	line []byte
}

func (r *sanityJSON) finding(f *finding.Finding) error {
	r.line = append(f.AppendJSON(r.line[:0]), '\n')
	_, err := r.out.Write(r.line)
	return err
}

func (r *sanityJSON) end(_ context.Context, s *sanity.Summary, exit int) error {
	return json.NewEncoder(r.out).Encode(checkSummaryObject{"summary", *s, exit})
}

type checkSummaryObject struct {
	Type string `json:"type"`
	sanity.Summary
	Exit int `json:"exit"`
}

// sanityText is for people: one line per finding, grouped by file, then the verdict
// and the next step. The files with the worst findings come first; on a terminal
// they come last, where people look. Similar notes are only counted.
type sanityText struct {
	noUnits
	global   *globalOptions
	tally    *triage.Tally
	paths    []string
	notes    bool // list all notes
	findings []*finding.Finding
	folded   map[finding.Code]*folded
}

// folded are the notes with the same code.
type folded struct {
	first *finding.Finding
	count int64
}

func (r *sanityText) finding(f *finding.Finding) error {
	if f.Severity > finding.Info || r.notes {
		r.findings = append(r.findings, f)
		return nil
	}
	if r.folded == nil {
		r.folded = make(map[finding.Code]*folded)
	}
	if n := r.folded[f.Code]; n != nil {
		n.count++
	} else {
		r.folded[f.Code] = &folded{f, 1}
	}
	return nil
}

func (r *sanityText) end(ctx context.Context, s *sanity.Summary, exit int) error {
	stdout := r.global.streams.Out
	out := textWriter{out: bufio.NewWriter(stdout), width: terminalWidth(stdout, 0)}
	groups := byFile(r.findings)
	notes := r.noteLines()
	if isTerminal(stdout) {
		slices.Reverse(groups)
		out.block(notes)
		notes = nil
	}
	for _, group := range groups {
		lines := []string{quoted(group[0].File)}
		for _, f := range group {
			lines = append(lines, "  "+quoted(findingLine(f)))
		}
		out.block(lines)
	}
	out.block(notes)
	out.block([]string{verdictLine(s, exit, r.tally)})
	if r.global.packed {
		return out.out.Flush()
	}
	if what, command := nextStep(r.findings, problemsOf(ctx, r.findings), r.paths); what != "" {
		width := out.width
		if width == 0 {
			width = math.MaxInt
		}
		for _, line := range wrapped("next: "+quoted(stepText(what, command)), width) {
			_, _ = out.out.WriteString(line + "\n")
		}
	}
	return out.out.Flush()
}

// noteLines returns a line for each code among the notes that aren't listed. A
// single note is shown as it is.
func (r *sanityText) noteLines() (lines []string) {
	if r.global.quiet {
		return nil
	}
	var counts []string
	for _, code := range slices.Sorted(maps.Keys(r.folded)) {
		n := r.folded[code]
		if n.count == 1 {
			lines = append(lines, quoted(n.first.File), "  "+quoted(findingLine(n.first)))
			continue
		}
		e, _ := finding.Explain(code)
		counts = append(counts, fmt.Sprintf("%s notes %s: %s", status.Grouped(n.count), code, e.Title))
	}
	if len(counts) > 0 {
		counts = append(counts, "--notes lists them")
	}
	return append(lines, counts...)
}

// textWriter writes blocks of lines, separated by empty lines. On a terminal, lines
// are broken between words.
type textWriter struct {
	out    *bufio.Writer
	width  int // 0 if there is no terminal
	blocks int
}

func (t *textWriter) block(lines []string) {
	if len(lines) == 0 {
		return
	}
	if t.blocks++; t.blocks > 1 {
		_ = t.out.WriteByte('\n')
	}
	for _, line := range lines {
		t.line(line)
	}
}

func (t *textWriter) line(line string) {
	const indent = "          "
	for t.width > 2*len(indent) && utf8.RuneCountInString(line) > t.width {
		letters := []rune(line)
		at := t.width
		for at > len(indent) && letters[at] != ' ' {
			at--
		}
		if at <= len(indent) {
			break // a single long word, such as a path
		}
		_, _ = t.out.WriteString(string(letters[:at]) + "\n")
		line = indent + string(letters[at+1:])
	}
	_, _ = t.out.WriteString(line + "\n")
}

// byFile groups findings by file, the file with the worst one first, and
// within a file the worst first.
func byFile(findings []*finding.Finding) [][]*finding.Finding {
	var groups [][]*finding.Finding
	at := map[string]int{}
	for _, f := range findings {
		i, ok := at[f.File]
		if !ok {
			i = len(groups)
			at[f.File] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	for _, g := range groups {
		slices.SortStableFunc(g, worstFirst)
	}
	slices.SortStableFunc(groups, func(a, b []*finding.Finding) int { return worstFirst(a[0], b[0]) })
	return groups
}

// worstFirst orders findings by severity, then by the records at stake.
func worstFirst(a, b *finding.Finding) int {
	return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(b.Records(), a.Records()))
}

// findingLine returns a finding on one line: what, where, why, and the consequence.
func findingLine(f *finding.Finding) string {
	line := fmt.Sprintf("%-7s %s", f.Severity, f.Code)
	switch {
	case f.Slot >= 0:
		line += " at slot " + strconv.FormatInt(f.Slot, 10)
		if last := f.Detail.LastSlot; last > f.Slot {
			line += "–" + strconv.FormatInt(last, 10)
		}
	case f.Position >= 0:
		line += " at " + strconv.FormatInt(f.Position, 10)
	}
	if f.Offset >= 0 {
		line += fmt.Sprintf(" (offset %d", f.Offset)
		if f.LastOffset > f.Offset {
			line += fmt.Sprintf("–%d", f.LastOffset)
		}
		line += ")"
	}
	line += ": " + f.Message
	if f.Broker != "" {
		line += " → " + f.Broker
	}
	if f.Detail.Baseline {
		line += " [known]"
	}
	return line
}

// verdictLine returns the verdict in one line. If --only or --ignore left out
// findings, the verdict is limited to the others.
func verdictLine(s *sanity.Summary, exit int, tally *triage.Tally) string {
	verdict := "healthy"
	switch {
	case exit == exitInterrupted:
		verdict = "interrupted; checked so far"
	case s.Unchecked > 0 || exit == exitFailed:
		verdict = "not fully checked"
	case s.Errors > 0 && exit == exitOK:
		verdict = "nothing new"
	case s.Errors > 0:
		verdict = "damaged"
	case s.Warnings > 0:
		verdict = "healthy, with warnings"
	case s.Files == 0:
		verdict = "nothing was checked"
	}
	left := ""
	if tally.Hidden > 0 {
		verdict = strings.Replace(verdict, "healthy", "healthy as far as asked", 1)
		left = "; " + counted(tally.Hidden, "finding") + " hidden by --only or --ignore"
	}
	return fmt.Sprintf("%s: %s, %s, %s; %s, %s, %s, %s%s", verdict,
		counted(s.Errors, "error"), counted(s.Warnings, "warning"), counted(s.Infos, "note"),
		counted(s.Files, "file"), sizeText(s.Bytes), counted(s.Batches, "intact batch"), counted(s.Records, "record"), left)
}
