package advice

import "slices"

// Combine returns one list of commands that does the work of several lists of the same length. The first commands of
// all lists come before the second ones, and so on. Commands that differ only in a repeatable argument become one:
//
//	scp -rp HOST:a-0 DIR      scp -rp HOST:b-0 DIR      →  scp -rp HOST:a-0 HOST:b-0 DIR
func Combine(lists [][]Command) (combined []Command) {
	var groups []*repeating
	byRest := make(map[string]*repeating)
	for position := range lists[0] {
		for _, list := range lists {
			parts := splitRepeatable(list[position])
			rest := slices.Concat(parts.before, parts.after).Line()
			if byRest[rest] == nil {
				byRest[rest] = &repeating{before: parts.before, after: parts.after}
				groups = append(groups, byRest[rest])
			}
			byRest[rest].add(parts.arguments)
		}
	}
	for _, g := range groups {
		combined = append(combined, slices.Concat(g.before, slices.Concat(g.arguments...), g.after))
	}
	return combined
}

// repeating is a command with arguments of which it can take any number. Each is a path, or a flag with its value.
type repeating struct {
	before, after Command
	arguments     []Command
}

func (r *repeating) add(arguments []Command) {
	for _, argument := range arguments {
		if !slices.ContainsFunc(r.arguments, func(known Command) bool { return slices.Equal(known, argument) }) {
			r.arguments = append(r.arguments, argument)
		}
	}
}

// splitRepeatable finds the repeatable arguments of a command. They are the directories of mkdir, the sources of
// scp -rp and of a mv to OUT, and the last --accept-loss of kafsck.
func splitRepeatable(c Command) repeating {
	begins := func(words ...string) bool { return len(c) > len(words) && slices.Equal(c[:len(words)], Run(words...)) }
	each := func(words Command) []Command { return slices.Collect(slices.Chunk(words, 1)) }
	switch {
	case begins("mkdir", "-p"):
		return repeating{before: c[:2], arguments: each(c[2:])}
	case begins("mkdir"):
		return repeating{before: c[:1], arguments: each(c[1:])}
	case begins("scp", "-rp"):
		return repeating{before: c[:2], arguments: each(c[2 : len(c)-1]), after: c[len(c)-1:]}
	case begins("mv") && c[len(c)-1] == Out:
		return repeating{before: c[:1], arguments: each(c[1 : len(c)-1]), after: c[len(c)-1:]}
	case begins("kafsck"):
		for last, word := range slices.Backward(c) {
			if word.givesUp.Kind == OfMissingRecords {
				first := slices.IndexFunc(c, func(other Word) bool { return other.givesUp == word.givesUp })
				return repeating{before: c[:first], arguments: []Command{c[first : last+1]}, after: c[last+1:]}
			}
		}
	}
	return repeating{before: c}
}
