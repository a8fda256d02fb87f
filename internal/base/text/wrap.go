package text

import "strings"

// Rows counts the rows that lines take on a terminal, which breaks those that exceed its width; 0 means no limit.
func Rows(lines []string, width int) (rows int) {
	if width == 0 {
		return len(lines)
	}
	for _, line := range lines {
		rows += max(1, (Width(line)+width-1)/width)
	}
	return rows
}

// Wrap breaks a text between words into lines of at most width columns; 0 means no
// limit. The first line begins with first, the others with indent. A word that is too
// long, such as a path, stays whole.
func Wrap(first, indent, s string, width int) []string {
	return Fill(first, indent, strings.Split(s, " "), width)
}

// Fill is Wrap for words that may contain spaces, such as the quoted words of a
// command.
func Fill(first, indent string, words []string, width int) []string {
	var lines []string
	var line strings.Builder
	columns := 0
	write := func(s string) {
		line.WriteString(s)
		columns += Width(s)
	}
	write(first)
	for i, word := range words {
		isFull := width > 0 && word != "" && columns+1+Width(word) > width
		switch {
		case i == 0:
		case isFull:
			lines = append(lines, strings.TrimRight(line.String(), " "))
			line.Reset()
			columns = 0
			write(indent)
		default:
			write(" ")
		}
		write(word)
	}
	return append(lines, line.String())
}
