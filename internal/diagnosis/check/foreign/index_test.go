package foreign

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
)

func TestWhichEntriesBelongToASegment(t *testing.T) {
	const base, logSize, newest = 1000, 9000, -1
	for name, c := range map[string]struct {
		next     int64
		entries  [][2]int32 // relative offset and position
		excluded bool
	}{
		"inside":                 {1100, [][2]int32{{40, 4200}, {99, 8400}}, false},
		"compacted":              {base + 1<<28, [][2]int32{{1 << 27, 4200}}, false},
		"the log has been cut":   {newest, [][2]int32{{40, 4200}, {60000, 2_000_000}, {120000, 4_000_000}}, false},
		"in the next segment":    {1100, [][2]int32{{100, 4200}}, true},
		"far past the log":       {1100, [][2]int32{{0, 119563105}}, true},
		"far past the last step": {newest, [][2]int32{{40, 4200}, {26870016, 3147}}, true},
		"negative":               {newest, [][2]int32{{-5, 4200}}, true},
	} {
		extent := NewExtent(base, c.next, logSize)
		excluded := slices.ContainsFunc(c.entries, func(e [2]int32) bool {
			return extent.ExcludesOffsetEntry(indexfile.OffsetEntry{RelativeOffset: e[0], Position: e[1]})
		})
		if excluded != c.excluded {
			t.Errorf("%s: excluded is %v", name, excluded)
		}
	}
}
