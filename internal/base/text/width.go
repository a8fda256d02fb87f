package text

import (
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"
)

// This file measures, pads and shortens text in the columns of a terminal. For all functions that shorten, the width 0 means no limit.

const ellipsis = "…"

// Width returns how many columns of a terminal a text takes. A Japanese letter or an emoji takes two, and a combining accent none.
func Width(s string) int { return displaywidth.String(s) }

// Pad appends spaces to a text until it takes width columns.
func Pad(s string, width int) string { return s + strings.Repeat(" ", max(0, width-Width(s))) }

// head returns the longest beginning of a text that fits into width columns. It never splits a letter from its accents. An invisible
// character counts as a column, so that a text that isn't quoted yet gets short too.
func head(s string, width int) string {
	if len(s) <= width {
		return s
	}
	end := 0
	for letters := displaywidth.StringGraphemes(s); letters.Next(); end += len(letters.Value()) {
		if width -= max(1, letters.Width()); width < 0 {
			break
		}
	}
	return s[:end]
}

// tail is head for the end of a text.
func tail(s string, width int) string {
	excess := -width
	for letters := displaywidth.StringGraphemes(s); letters.Next(); {
		excess += max(1, letters.Width())
	}
	start := 0
	for letters := displaywidth.StringGraphemes(s); excess > 0 && letters.Next(); start += len(letters.Value()) {
		excess -= max(1, letters.Width())
	}
	return s[start:]
}

func fits(s string, width int) bool { return width <= 0 || len(head(s, width)) == len(s) }

// Truncate ends a text with an ellipsis at width columns.
func Truncate(s string, width int) string {
	if fits(s, width) {
		return s
	}
	return head(s, width-1) + ellipsis
}

// Cut is Truncate for a sentence or a list, which it ends between words if it can.
func Cut(line string, width int) string {
	if fits(line, width) {
		return line
	}
	kept := head(line, width-1)
	if at := strings.LastIndexByte(kept, ' '); at >= 0 && Width(kept[:at]) > width/2 {
		kept = kept[:at+1]
	}
	return kept + ellipsis
}

// Shorten leaves out the middle of a name that has more than width columns.
func Shorten(name string, width int) string {
	if fits(name, width) {
		return name
	}
	return withGapAt(name, width/2, width)
}

// withGapAt shortens a name to width columns, with the ellipsis after the given column.
func withGapAt(name string, column, width int) string {
	return head(name, column) + ellipsis + tail(name, width-1-column)
}

// ShortenAll is Shorten for names that must not be confused. If a name differs from another only in its middle, the gap moves
// to one side until the difference shows. A name for which no place works stays whole.
func ShortenAll(names []string, width int) []string {
	short := slices.Clone(names)
	shortened := make(map[string]string) // the latest attempt for each name that is too long
	for _, name := range names {
		if !fits(name, width) {
			shortened[name] = ""
		}
	}
	isWhole := func(name string) bool {
		_, isTooLong := shortened[name]
		return isTooLong
	}
	const shortestEnd = 5 // it has the number of a partition
	gaps := []int{width / 2}
	for distance := 1; distance < width/2-shortestEnd; distance++ {
		gaps = append(gaps, width/2+distance, width/2-distance)
	}
	for _, gap := range gaps {
		if !slices.ContainsFunc(short, isWhole) {
			break
		}
		uses := make(map[string]int)
		for name := range shortened {
			shortened[name] = withGapAt(name, gap, width)
			uses[shortened[name]]++
		}
		for i, name := range short {
			if isWhole(name) && uses[shortened[name]] == 1 {
				short[i] = shortened[name]
			}
		}
	}
	return short
}

// ShortenPath leaves out the beginning of a path that has more than width columns, up to a separator if it can.
func ShortenPath(path string, width int) string {
	if fits(path, width) {
		return path
	}
	end := tail(path, width-1)
	if at := strings.IndexAny(end, `/\`); at >= 0 {
		end = end[at:]
	}
	return ellipsis + end
}
