package salvage

import (
	"path/filepath"
	"testing"
)

func TestTheOffsetsOfUnchosenLogsAreNotLost(t *testing.T) {
	for _, c := range []struct {
		name, log      string
		chosen         []int // the numbers of the logs
		want           string
		exit           int
		lost, unchosen int64
		open           int64 // the records whose transaction has no marker in the result
		asks           bool
	}{
		{name: "a commit in the next log", log: "a=1 B=1 | + c=1 | d=1", chosen: []int{0}, want: "0:a=1 1:b=1", unchosen: 1},
		{name: "a commit in the log after the next", log: "A=1 | B=1 | c=1 + d=1", chosen: []int{0}, want: "0:a=1", unchosen: 3},
		{name: "open in the partition too", log: "a=1 B=1 | c=1 | d=1", chosen: []int{0}, want: "0:a=1", open: 1},
		{name: "damage after the marker", log: "A=1 | + b=1! | c=1", chosen: []int{0}, want: "0:a=1", unchosen: 1},
		{name: "a damaged marker in a later log", log: "A=1 | +! b=1 | C=1 - d=1", chosen: []int{0}, exit: 3, unchosen: 4, asks: true},
		{name: "an abort in the next log", log: "a=1 B=1 | - c=1 | d=1", chosen: []int{0}, want: "0:a=1", unchosen: 1},
		{name: "after a gap from compaction", log: "a=1 . B=1 . | + | d=1", chosen: []int{0}, want: "0:a=1 2:b=1", unchosen: 1},
		{name: "a commit between the logs", log: "A=1 | + B=1 | C=1 - d=1", chosen: []int{0, 2}, want: "0:a=1 5:d=1", unchosen: 2},
		{name: "an abort between the logs", log: "A=1 | B=1 | - | C=1 +", chosen: []int{0, 3}, want: "3:c=1", unchosen: 2},
		{name: "open across the other log", log: "A=1 | B=1 | C=1 +", chosen: []int{0, 2}, want: "0:a=1 2:c=1", unchosen: 1},
		{name: "a damaged marker of its own", log: "A=1 b=1 -! | C=1 + | d=1", chosen: []int{0}, want: "1:b=1", exit: 3},
		{name: "damage before the other log", log: "A=1 b=1! | - | C=1 +", chosen: []int{0, 2}, want: "3:c=1", exit: 3, lost: 1, unchosen: 1},
		{name: "a damaged marker in the other log", log: "A=1 | +! b=1 | C=1 - d=1", chosen: []int{0, 2}, want: "5:d=1", exit: 3, unchosen: 2, asks: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			logs, err := filepath.Glob(filepath.Join(replicaOf(t, c.log), "*.log"))
			if err != nil {
				t.Fatal(err)
			}
			var paths []string
			for _, number := range c.chosen {
				paths = append(paths, logs[number])
			}
			r := salvage(t, call{Paths: paths})
			got, s := consumed(t, r.dir), r.summaries[0]
			if open := s.Undecided - s.Assumed; open != c.open {
				t.Errorf("%d records stay open, want %d", open, c.open)
			}
			if got != c.want || s.Outcome.ExitCode() != c.exit || s.LostOffsets != c.lost || s.UnchosenOffsets != c.unchosen || (r.asked != nil) != c.asks {
				t.Errorf("%q, want %q; asked: %v; %+v", got, c.want, r.asked, s)
			}
		})
	}
}
