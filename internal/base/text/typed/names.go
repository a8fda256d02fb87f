package typed

import (
	"path"
	"slices"
	"strings"
)

// This file handles the names and patterns by which the user selects topics or groups, as in --topic 'orders,logs-*'.

// Split returns the items of a comma-separated list, without the spaces around them. It doesn't split within the
// brackets of a pattern, so "a,b[1,2]" has two items.
func Split(list string) (items []string) {
	from, inBrackets := 0, false
	for i, r := range list {
		switch {
		case r == '[' || r == ']':
			inBrackets = r == '['
		case r == ',' && !inBrackets:
			items, from = append(items, strings.TrimSpace(list[from:i])), i+1
		}
	}
	return append(items, strings.TrimSpace(list[from:]))
}

// Match reports whether a name is the pattern or matches it. Patterns have *, ?, [a-z], and its
// opposite [!a-z] or [^a-z]; a slash is a character like any other.
func Match(pattern, name string) bool {
	// Hide the slashes, because the wildcards of path.Match don't match them.
	noSlash := func(s string) string { return strings.ReplaceAll(s, "/", "\x00") }
	ok, _ := path.Match(noSlash(negateWithCaret(pattern)), noSlash(name)) // a malformed pattern can still match literally
	return ok || pattern == name
}

// negateWithCaret rewrites the shell's [!a] as [^a], because path.Match takes the ! for a member of the class.
func negateWithCaret(pattern string) string {
	rewritten := []byte(pattern)
	inBrackets := false
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case c == '\\':
			i++
		case c == ']':
			inBrackets = false
		case c == '[' && !inBrackets:
			inBrackets = true
			if strings.HasPrefix(pattern[i:], "[!") {
				rewritten[i+1] = '^'
			}
		}
	}
	return string(rewritten)
}

// Choose returns the items that any selector chooses, in their order, and the selectors
// that choose nothing. A selector is a pattern unless an item has exactly that name.
// Without selectors, all items are chosen.
func Choose[T any](selectors []string, items []T, name func(T) string) (chosen []T, unmatched []string) {
	if len(selectors) == 0 {
		return items, nil
	}
	picked := make([]bool, len(items))
	for _, selector := range selectors {
		exact := slices.ContainsFunc(items, func(item T) bool { return name(item) == selector })
		found := false
		for i, item := range items {
			if name(item) == selector || !exact && Match(selector, name(item)) {
				picked[i], found = true, true
			}
		}
		if !found {
			unmatched = append(unmatched, selector)
		}
	}
	for i, item := range items {
		if picked[i] {
			chosen = append(chosen, item)
		}
	}
	return chosen, unmatched
}
