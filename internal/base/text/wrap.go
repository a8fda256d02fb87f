package text

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Width returns how many columns a text takes.
func Width(s string) int { return utf8.RuneCountInString(s) }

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

// Cut ends a line with an ellipsis at width columns, between words if it can; 0 means
// no limit.
func Cut(line string, width int) string {
	if width <= 0 || Width(line) <= width {
		return line
	}
	cut := string([]rune(line)[:width-1])
	if at := strings.LastIndexByte(cut, ' '); at > width/2 {
		cut = cut[:at+1]
	}
	return cut + "…"
}

// Shorten leaves out the middle of a name that has more than width columns.
func Shorten(name string, width int) string {
	letters := []rune(name)
	if width <= 0 || len(letters) <= width {
		return name
	}
	tail := (width - 1) / 2
	return string(letters[:width-1-tail]) + "…" + string(letters[len(letters)-tail:])
}

// ShortenAll is Shorten for names that must not be confused. If a name differs from another only in its middle, the gap moves
// to one side until the difference shows. A name for which no place works stays whole.
func ShortenAll(names []string, width int) []string {
	short := slices.Clone(names)
	tooLong := make(map[string][]rune)
	for _, name := range names {
		if width > 0 && Width(name) > width {
			tooLong[name] = []rune(name)
		}
	}
	const shortestEnd = 5 // it has the number of a partition
	heads := []int{width / 2}
	for distance := 1; distance < width/2-shortestEnd; distance++ {
		heads = append(heads, width/2+distance, width/2-distance)
	}
	for _, head := range heads {
		cut := func(letters []rune) string {
			return string(letters[:head]) + "…" + string(letters[len(letters)-(width-1-head):])
		}
		isWhole := func(name string) bool { return tooLong[name] != nil }
		if !slices.ContainsFunc(short, isWhole) {
			break
		}
		uses := make(map[string]int)
		for _, letters := range tooLong {
			uses[cut(letters)]++
		}
		for i, name := range short {
			if isWhole(name) && uses[cut(tooLong[name])] == 1 {
				short[i] = cut(tooLong[name])
			}
		}
	}
	return short
}

// ShortenPath leaves out the beginning of a path that has more than width columns, up to a separator if it can.
func ShortenPath(path string, width int) string {
	letters := []rune(path)
	if width <= 0 || len(letters) <= width {
		return path
	}
	end := string(letters[len(letters)-(width-1):])
	if at := strings.IndexAny(end, `/\`); at >= 0 {
		end = end[at:]
	}
	return "…" + end
}
