package pattern

import (
	"regexp/syntax"
	"slices"
)

// A table shows the words of a JSON text in another layout: {"topic":"orders","offset":5} becomes orders offset=5. This file
// saves the search of that second text wherever the first shows its result.

// separators are between the words of such a layout.
var separators = []rune{' ', '='}

// words is what a pattern needs from the words of a text.
type words struct {
	// seesLayout means that the pattern has ^ or $, or may match a separator. Any other pattern only matches within a word.
	seesLayout bool
	required   []*finder // as in a Pattern, but for the literals between separators
}

func wordsOf(tree *syntax.Regexp, a analysis) words {
	a.separators = separators
	return words{seesLayout: seesLayout(tree), required: a.findersOf(tree)}
}

func seesLayout(re *syntax.Regexp) bool {
	switch re.Op {
	case syntax.OpBeginLine, syntax.OpEndLine, syntax.OpBeginText, syntax.OpEndText, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return true
	case syntax.OpLiteral:
		return slices.ContainsFunc(separators, func(r rune) bool { return slices.Contains(re.Rune, r) })
	case syntax.OpCharClass:
		for bounds := range slices.Chunk(re.Rune, 2) {
			if slices.ContainsFunc(separators, func(r rune) bool { return bounds[0] <= r && r <= bounds[1] }) {
				return true
			}
		}
	}
	return slices.ContainsFunc(re.Sub, seesLayout)
}

// MayMatchRearranged reports whether a pattern that doesn't match a text may still match words of that text between spaces and
// equals signs.
func (p *Pattern) MayMatchRearranged(text []byte) bool {
	return p.words.seesLayout && allAreIn(p.words.required, text)
}
