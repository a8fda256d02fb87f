package decision

import (
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
)

// Group are decisions about different partitions whose choices differ only in their commands, so that the operator can
// make them all at once. It has at least one member.
type Group []*Decision

// fewestInGroup is the number of partitions from which one list of choices is easier to read than several.
const fewestInGroup = 3

// Groups sorts decisions into groups, in the order of their first members. Only decisions about missing records are
// joined, because for the other kinds the operator must look at each case.
func Groups(decisions []*Decision) (groups []Group) {
	alike := make(map[string]Group)
	keys := make([]string, len(decisions))
	for i, d := range decisions {
		if aboutMissing := d.Kind == Vanished || d.Kind == Lost || d.Kind == Unseen; aboutMissing && !d.Warning {
			keys[i] = d.wording()
			alike[keys[i]] = append(alike[keys[i]], d)
		}
	}
	for i, d := range decisions {
		switch group := alike[keys[i]]; {
		case len(group) < fewestInGroup:
			groups = append(groups, Group{d})
		case group[0] == d:
			groups = append(groups, group)
		}
	}
	return groups
}

// wording is the same for two decisions whose choices read the same, apart from the arguments of their commands.
func (d *Decision) wording() string {
	parts := []string{string(d.Kind), d.Advice}
	for _, choice := range d.Choices {
		parts = append(parts, choice.Instruction, strconv.Itoa(len(choice.Commands)))
	}
	return strings.Join(parts, "\n")
}

// Combined returns the first decision, with choices whose commands cover all members.
func (g Group) Combined() *Decision {
	if len(g) == 1 {
		return g[0]
	}
	combined := *g[0]
	combined.Choices = nil
	for i, choice := range g[0].Choices {
		var all [][]advice.Command
		for _, d := range g {
			all = append(all, d.Choices[i].Commands)
		}
		choice.Commands = advice.Combine(all)
		combined.Choices = append(combined.Choices, choice)
	}
	return &combined
}
