package decision

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestOnlyDecisionsWithTheSameChoicesAreGrouped(t *testing.T) {
	with := func(kind Kind, instruction string) *Decision {
		return &Decision{Kind: kind, Choices: []advice.Step{advice.Do(instruction)}}
	}
	lost := func() *Decision { return with(Lost, "accept") }
	conflict := func() *Decision { return with(Conflict, "prefer") }
	cautioned := with(Lost, "accept, with a caution")
	repairtest.Rows[[]*Decision, string]{
		"two":                    {[]*Decision{lost(), lost()}, "[2]"},
		"three, and another one": {[]*Decision{lost(), cautioned, lost(), lost()}, "[3 1]"},
		"conflicts":              {[]*Decision{conflict(), conflict(), conflict()}, "[1 1 1]"},
	}.Check(t, func(decisions []*Decision) string {
		var sizes []int
		for _, group := range Groups(decisions) {
			sizes = append(sizes, len(group))
		}
		return fmt.Sprint(sizes)
	})
}

func TestMembersShareASituationWhateverTheirNamesAndOffsets(t *testing.T) {
	lacking := func(first int64, clause string) *Decision {
		d := new(Decision)
		d.DescribeMissing(offsets.Spans{{First: first, Last: first}}, func(offsets string) string { return "no replica has " + offsets })
		d.AddToSituation(clause)
		return d
	}
	gone := func(name string) *Decision {
		d := new(Decision)
		d.DescribePartition(name, func(partition string) string { return "startup creates " + partition })
		return d
	}
	group := Group{lacking(4, ""), gone("a-0"), lacking(9, "; no broker leads"), lacking(7, ""), gone("b-0"), {Situation: "other"}}
	var got []string
	for _, alike := range group.BySituation() {
		got = append(got, fmt.Sprint(len(alike.Members), " ", alike.Situation))
	}
	want := []string{"2 no replica has the offsets below", "2 startup creates each of these", "1 no replica has the offsets below; no broker leads", "1 other"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	repairtest.Equal(t, "the situation of one", group[2].Situation, "no replica has offset 9; no broker leads")
}
