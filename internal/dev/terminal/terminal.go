// Package terminal changes the output of a tool as terminals, mail programs and people do.
package terminal

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Parts yields the output cut at each byte, without each line, and wrapped at each width from 20
// columns on, together with what was done to it.
func Parts(output string) iter.Seq2[string, string] {
	type part struct{ how, text string }
	var parts []part
	for size := range len(output) {
		parts = append(parts, part{fmt.Sprintf("cut to %d bytes", size), output[:size]})
	}
	lines := slices.Collect(strings.Lines(output))
	widest := 0
	for i, line := range lines {
		widest = max(widest, len(expand(line)))
		parts = append(parts, part{fmt.Sprintf("without line %d", i+1), strings.Join(slices.Concat(lines[:i], lines[i+1:]), "")})
	}
	for width := 20; width < widest; width++ {
		parts = append(parts,
			part{fmt.Sprintf("folded at %d columns", width), Fold(output, width)},
			part{fmt.Sprintf("wrapped at %d columns", width), WrapWords(output, width)})
	}
	return func(yield func(string, string) bool) {
		for _, p := range parts {
			if !yield(p.how, p.text) {
				return
			}
		}
	}
}

// Fold breaks each line after width columns, also within a word.
func Fold(output string, width int) string {
	var folded strings.Builder
	for line := range strings.Lines(output) {
		for piece := range slices.Chunk([]byte(expand(line)), width) {
			folded.Write(piece)
			folded.WriteByte('\n')
		}
	}
	return folded.String()
}

// WrapWords breaks each line between words, and leaves one space between the others.
func WrapWords(output string, width int) string {
	var wrapped strings.Builder
	for line := range strings.Lines(output) {
		column := 0
		for word := range strings.FieldsSeq(line) {
			switch {
			case column == 0:
			case column+1+len(word) > width:
				wrapped.WriteByte('\n')
				column = 0
			default:
				wrapped.WriteByte(' ')
				column++
			}
			wrapped.WriteString(word)
			column += len(word)
		}
		wrapped.WriteByte('\n')
	}
	return wrapped.String()
}

// Prefix puts a prefix before each line.
func Prefix(prefix, output string) string {
	var prefixed strings.Builder
	for line := range strings.Lines(output) {
		prefixed.WriteString(prefix + line)
	}
	return prefixed.String()
}

// expand returns a line without its line break, and with spaces for tabs.
func expand(line string) string {
	var expanded []byte
	for _, c := range []byte(strings.TrimSuffix(line, "\n")) {
		if c == '\t' {
			expanded = append(expanded, strings.Repeat(" ", 8-len(expanded)%8)...)
		} else {
			expanded = append(expanded, c)
		}
	}
	return string(expanded)
}
