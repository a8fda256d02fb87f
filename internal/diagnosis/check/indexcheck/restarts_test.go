package indexcheck

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// stretchWith returns a stretch with so many unpaired entries, which are so many milliseconds apart.
func stretchWith(unpaired int, pause int64) *stretch {
	s := &stretch{times: make([]indexfile.TimeEntry, unpaired+1)}
	for i := range s.times {
		s.times[i].Timestamp = int64(i) * pause
	}
	return s
}

func TestHowManyUnpairedEntriesRuleOutRestarts(t *testing.T) {
	const rapid, slow = 999, 1000
	for _, c := range []struct {
		name    string
		rhythm  rhythm
		stretch *stretch
		want    bool
	}{
		{"a thousand", rhythm{sameLeader: 64}, stretchWith(1000, slow), true},
		{"fewer than a thousand", rhythm{sameLeader: 64}, stretchWith(999, slow), false},
		{"too few were read", rhythm{sameLeader: 63}, stretchWith(1000, slow), false},
		{"the leader changes rarely", rhythm{sameLeader: 65, newLeader: 8}, stretchWith(1000, slow), true},
		{"the leader changes often", rhythm{sameLeader: 64, newLeader: 8}, stretchWith(1000, slow), false},
		{"64 rapid ones", rhythm{sameLeader: 64, notEarly: 64}, stretchWith(64, rapid), true},
		{"one of them is early", rhythm{sameLeader: 64, notEarly: 63}, stretchWith(64, rapid), false},
		{"a second apart", rhythm{sameLeader: 64, notEarly: 64}, stretchWith(64, slow), false},
		{"rapid, with many leaders", rhythm{sameLeader: 64, notEarly: 64, newLeader: 8}, stretchWith(72, rapid), false},
	} {
		if got := c.rhythm.hasTooManyEntries(c.stretch); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestOnlyAnEntryInStepRaisesTheOdds(t *testing.T) {
	for _, c := range []struct {
		name      string
		due, late bool
		odds      float64
		notEarly  int
	}{
		{"in step", true, false, 20, 1},
		{"early", false, false, 1, 0},
		{"late", true, true, 1, 1},
	} {
		r := rhythm{odds: 5, step: entryStep{choices: 3, late: c.late}}
		r.countEntry(c.due)
		if r.odds != c.odds || r.notEarly != c.notEarly {
			t.Errorf("%s: odds %v and %d not early, want %v and %d", c.name, r.odds, r.notEarly, c.odds, c.notEarly)
		}
	}
}

func TestOnlyAnUnbrokenSeriesToTheEndNeedsLowerOdds(t *testing.T) {
	s := stretchWith(3, 60_000)
	s.from, s.to = 100, 500
	for _, c := range []struct {
		name   string
		rhythm rhythm
		want   bool
	}{
		{"up to the end", rhythm{odds: oddsUpToEnd}, true},
		{"the odds are too low", rhythm{odds: oddsUpToEnd - 1}, false},
		{"entries follow", rhythm{odds: oddsUpToEnd, ahead: s.times}, false},
		{"interrupted", rhythm{odds: oddsUpToEnd, interrupted: true}, false},
		{"anywhere", rhythm{odds: oddsAnywhere, interrupted: true}, true},
	} {
		all := rhythms{configured: c.rhythm}
		if got := all.ruleOutRestarts(s, s.to); got != c.want {
			t.Errorf("%s: restarts are ruled out: %v", c.name, got)
		}
	}
}

// A broker adds an entry if more bytes than the interval precede the batch.
func TestABatchSplitsTheGuessedIntervals(t *testing.T) {
	for position, want := range map[int64][]Spacing{
		100: {{100, 200}},
		101: {{101, 200}, {100, 100}},
		200: {{200, 200}, {100, 199}},
		201: {{100, 200}},
	} {
		all := newRhythms(&stretch{}, 0, 150, Spacing{100, 200})
		all.batch(&recordbatch.Batch{Position: position})
		var got []Spacing
		for _, guess := range all.guesses {
			got = append(got, guess.intervals)
		}
		if !slices.Equal(got, want) {
			t.Errorf("a batch at position %d leaves the guesses %v, want %v", position, got, want)
		}
	}
}

func TestASeriesThatEndsBeforeTheLogDoesNeedsTheHighestOdds(t *testing.T) {
	s := stretchWith(3, 60_000)
	if got := new(rhythm).neededOdds(s, s.to+1); got != oddsAnywhere {
		t.Errorf("the odds are %v, want %v", got, oddsAnywhere)
	}
}
