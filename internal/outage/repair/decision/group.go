package decision

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Group are decisions about different partitions whose choices differ only in their commands, so that the operator can
// make them all at once. It has at least one member.
type Group []*Decision

// Groups sorts decisions into groups, in the order of their first members. Only decisions about missing records
// and about fixes by hand are joined, because for the other kinds the operator must compare the copies of each partition.
func Groups(decisions []*Decision) (groups []Group) {
	alike := make(map[string]Group)
	keys := make([]string, len(decisions))
	for i, d := range decisions {
		aboutMissing := (d.Kind == Vanished || d.Kind == Lost || d.Kind == Unseen) && !d.Warning
		byHand := d.Kind == Manual && d.Expiring == nil && !d.AwaitsMetadata
		if aboutMissing || byHand {
			keys[i] = d.wording()
			alike[keys[i]] = append(alike[keys[i]], d)
		}
	}
	for i, d := range decisions {
		switch group := alike[keys[i]]; {
		case group == nil:
			groups = append(groups, Group{d})
		case group[0] == d:
			groups = append(groups, group)
		}
	}
	return groups
}

// wording is the same for two decisions whose choices read the same, apart from the arguments of their commands.
func (d *Decision) wording() string {
	parts := []string{string(d.Kind), string(d.Code), d.Advice}
	for _, choice := range d.Choices {
		parts = append(parts, choice.Instruction, strconv.Itoa(len(choice.Commands)))
	}
	return strings.Join(parts, "\n")
}

// Subgroup are the members of a Group that are in the same situation.
type Subgroup struct {
	Situation string
	Members   []*Decision
}

// BySituation divides the group, in the order of the first members.
func (g Group) BySituation() (all []Subgroup) {
	indexOf := make(map[string]int)
	for _, d := range g {
		situation := cmp.Or(d.SharedSituation, d.Situation)
		i, isKnown := indexOf[situation]
		if !isKnown {
			i = len(all)
			indexOf[situation] = i
			all = append(all, Subgroup{Situation: situation})
		}
		all[i].Members = append(all[i].Members, d)
	}
	return all
}

// IsByHand reports whether the members need separate commands, which could get in each other's way if they were pasted together.
func (g Group) IsByHand() bool { return g[0].Kind == Manual }

// Combined returns the first decision, with choices whose commands cover all members unless the group IsByHand.
func (g Group) Combined() *Decision {
	if len(g) == 1 || g.IsByHand() {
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
