package ui

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/text"
)

func TestALongCellUsesTheRoomOfItsRowBeforeItWraps(t *testing.T) {
	rows := [][]string{{"name", "fault", "effect"}, {"a-0", "torn", "loses some records"}, {"longer-0", "wrong sum", "none"}, {"longer-1", "wrong sum", "loses all records"}}
	for width, want := range map[int][]string{
		0: {
			"  name      fault      effect",
			"  a-0       torn       loses some records",
			"  longer-0  wrong sum  none",
			"  longer-1  wrong sum  loses all records",
		},
		36: {
			"  name      fault      effect",
			"  a-0       torn  loses some records",
			"  longer-0  wrong sum  none",
			"  longer-1  wrong sum  loses all",
			"                       records",
		},
	} {
		if diff := cmp.Diff(want, slices.Concat(FlowedTable(rows, width)...)); diff != "" {
			t.Errorf("width %d: %s", width, diff)
		}
	}
}

func TestAFlowedTableKeepsEveryWordWithinTheWidth(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 300 {
		rows := [][]string{{"a", "b", "c"}}
		for range 1 + random.IntN(5) {
			row := make([]string, 3)
			for i := range row {
				row[i] = strings.TrimSpace(strings.Repeat(strings.Repeat("x", 1+random.IntN(8))+" ", random.IntN(4)))
			}
			rows = append(rows, row)
		}
		width := 30 + random.IntN(40)
		for i, lines := range FlowedTable(rows, width) {
			isTooWide := func(line string) bool { return text.Width(line) > width }
			words := len(strings.Fields(strings.Join(lines, " ")))
			if slices.ContainsFunc(lines, isTooWide) || words != len(strings.Fields(strings.Join(rows[i], " "))) {
				t.Fatalf("%q in %d columns: %q", rows[i], width, lines)
			}
		}
	}
}
