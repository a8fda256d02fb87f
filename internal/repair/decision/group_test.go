package decision

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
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
