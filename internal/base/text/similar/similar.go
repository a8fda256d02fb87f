// Package similar suggests names for a mistyped one.
package similar

import (
	"cmp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
)

// To returns at most three names that are similar to name, the likeliest first. A name
// that contains the typed text counts as similar, however long it is. Case doesn't matter.
func To(name string, names []string) []string {
	name = strings.ToLower(strings.TrimSpace(name))
	if name == "" || len(name) > 100 { // a longer text is no mistyped name, and is slow to compare
		return nil
	}
	type candidate struct {
		name     string
		distance int
	}
	var near []candidate
	for _, n := range names {
		lower := strings.ToLower(n)
		d := levenshtein.ComputeDistance(name, lower)
		if strings.Contains(lower, name) {
			d = min(d, 2)
		}
		if d <= max(2, len(name)/3) {
			near = append(near, candidate{n, d})
		}
	}
	slices.SortStableFunc(near, func(a, b candidate) int { return cmp.Compare(a.distance, b.distance) })
	var found []string
	for _, c := range near[:min(3, len(near))] {
		found = append(found, c.name)
	}
	return found
}

// Question returns a hint to append to a message: "; did you mean a, b or c?". If found is empty,
// it returns the text in the parameter otherwise.
func Question[S ~string](found []S, otherwise string) string {
	if len(found) == 0 {
		return otherwise
	}
	var b strings.Builder
	for i, name := range found {
		switch {
		case i == 0:
			b.WriteString("; did you mean ")
		case i == len(found)-1:
			b.WriteString(" or ")
		default:
			b.WriteString(", ")
		}
		b.WriteString(string(name))
	}
	return b.String() + "?"
}
