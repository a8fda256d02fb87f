package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

func TestADuplicateThatIsSetAsideOnlyLosesCountedRecords(t *testing.T) {
	for name, c := range map[string]struct {
		lost    offsets.Spans
		records int64
		want    Problem
	}{
		"an equal copy":     {},
		"an unreadable log": {lost: offsets.Between(4, 9)},
		"a single record":   {offsets.Between(4, 5), 1, Problem{Lost: true, Records: 1, FirstOffset: 4, LastOffset: 4}},
	} {
		r := &Replica{worstProblem: new(Problem), reported: make([]Problem, 1)}
		r.LoseWithDuplicate(c.lost, c.records)
		for _, got := range []Problem{*r.worstProblem, r.reported[0]} {
			if got.Lost != c.want.Lost || got.Records != c.want.Records || got.FirstOffset != c.want.FirstOffset || got.LastOffset != c.want.LastOffset {
				t.Errorf("%s: got %+v", name, got)
			}
		}
	}
}
